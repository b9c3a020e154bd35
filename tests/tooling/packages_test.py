"""The scripts install what they need. Without apt, they go on if the libraries are present, and otherwise name the missing ones."""
from fixture import SOURCE, ScriptCase

NO_APT = "has_apt() { false; }; proof_of[libnone-dev]='header none/none.h' proof_of[python3-none]='module none'; "


class WithoutApt(ScriptCase):
    def test_all_that_this_build_used_is_recognized(self):
        self.expect(NO_APT + 'install_packages "${packages_to_test[@]}"; echo went on', 0, "went on")

    def test_exactly_the_missing_ones_are_named(self):
        self.expect(NO_APT + "install_packages cmake libnone-dev libzmq3-dev python3-none no-tool", 1,
                    "manager:\n  header none/none.h (Debian package libnone-dev)\n  module none (Debian package python3-none)\n"
                    "  program no-tool (Debian package no-tool)\n")

    def test_a_library_in_another_prefix_counts(self):
        self.write("include/none/none.h", "")
        self.expect(NO_APT + f"CMAKE_PREFIX_PATH=/none:{self.dir} install_packages libnone-dev; echo went on", 0, "went on")


class OnABareSystem(ScriptCase):
    def test_the_linters_install_git_before_they_read_the_history(self):
        for name in ("tools/lint", "tools/packages.sh"):
            self.write(name, (SOURCE / name).read_text())
        self.write("tools/lib.sh", (SOURCE / "tools/lib.sh").read_text() + 'install_packages() { die "installs $*"; }\n')
        for arguments in ("", "--install"):
            self.expect(f"HOME=/none bash '{self.dir}/tools/lint' {arguments}", 1, "installs git\n")
