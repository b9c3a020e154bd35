"""kvctl in a real terminal of 80 columns: tmux."""
import subprocess
import unicodedata
from pathlib import Path

from .fixture import KvctlCase
from harness.cluster import wait_for


def columns_of(line):
    return sum(2 if unicodedata.east_asian_width(letter) == "W" else 1 for letter in line)


class TerminalCase(KvctlCase):
    def setUp(self):
        super().setUp()
        self.tmux("new-session", "-d", "-x80", "-y200", "env PS1='$ ' HISTFILE= bash --norc")
        self.addCleanup(self.tmux, "kill-server")
        self.await_end("$")

    def tmux(self, *words):
        return subprocess.run(["tmux", "-u", "-f/dev/null", "-S", self.dir / self._testMethodName[:30], *words],
                              env=self.env, cwd=self.dir, check=True, stdout=subprocess.PIPE).stdout.decode()

    def press(self, *keys):
        self.tmux("send-keys", "--", *keys)

    def screen(self):
        """Lines that the terminal had to break are joined again."""
        return "\n".join(line.rstrip() for line in self.tmux("capture-pane", "-pJ").splitlines()).rstrip()

    def await_end(self, text):
        wait_for(lambda: self.screen().endswith(text), lambda: f"{text!r} at the end of\n{self.screen()}")

    def output_of(self, line):
        self.number = getattr(self, "number", 0) + 1
        self.press(f"printf '\\ec'; {line}; echo $? of {self.number}", "Enter")
        self.await_end(f" of {self.number}\n$")
        *lines, status, _ = self.screen().splitlines()
        self.assertEqual(status.split()[0], "0", lines)
        return "\n".join(lines)

    def assert_fits(self, output):
        self.assertEqual([line for line in output.splitlines() if columns_of(line) > 80], [])


class Outputs(TerminalCase):
    def test_common_lines(self):
        for line in (Path(__file__).parent / "common_lines.txt").read_text().splitlines():
            if not line.startswith("#"):
                with self.subTest(line):
                    output = self.output_of(line.removeprefix("~ "))
                    if not line.startswith("~"):
                        self.assert_fits(output)

    def test_status_shows_who_leads(self):
        output = self.output_of("kvctl endpoint status -w table")
        self.assert_fits(output)
        self.assertRegex(output, r"ENDPOINT .* NAME .* LEADER .* TERM .* APPLIED .* ALARMS")
        for whole in ["-w wide", "-w table | cat"]:
            self.assertIn("STATE HASH", self.output_of("kvctl endpoint status " + whole))

    def test_long_values_are_cut(self):
        self.sh(f"kvctl put p/a short; kvctl put p/b {'x' * 300}; kvctl put p/c {'東' * 100}")
        for line in ["kvctl get --prefix p/ -w table", "kvctl history --prefix p/"]:
            output = self.output_of(line)
            self.assert_fits(output)
            self.assertRegex(output, r'(?s)\| "short"   .*xx… .*東….*-w wide')
            self.assertIn(b"x" * 300, self.sh(line))

    def test_similar_names_look_different(self):
        self.sh(r"for key in trail 'trail ' '\xff' $'\xff'; do kvctl put odd/" + '"$key" v; done')
        self.assertRegex(self.output_of("kvctl ls odd/"), r'"odd/\\\\xff"\s+odd/trail\s+"odd/trail "\s+odd/\\xff')
        self.assertIn(b"\nodd/trail \n", self.sh("kvctl ls odd/"))

    def test_an_empty_import_warns(self):
        self.assertIn("the input has no keys", self.output_of("kvctl import /dev/null"))

    def test_help_is_wrapped(self):
        self.assert_fits(self.output_of("kvctl --help; kvctl help get"))
        narrow = self.output_of("stty cols 60; kvctl help watch")
        self.assertLessEqual(max(map(len, narrow.splitlines())), 60)
        self.assertCountEqual([word for word in narrow.split() if word != "\\"],
                              self.sh("kvctl help watch").decode().split())

    def test_tab_in_bash(self):
        self.output_of("source <(kvctl completion bash); mkdir tab; cd tab; touch only-file")
        for written, completed in [("member remove ", "n1 "), ("--endpoints ", ""), ("get ", ""),
                                   ("import ", "only-file "), ("put k --file ", "only-file "), ("get --order=D", "ESCEND ")]:
            self.press("C-u", "kvctl " + written, "Tab", ".")
            self.await_end(f"$ kvctl {written}{completed}.")


class Shell(TerminalCase):
    def setUp(self):
        super().setUp()
        self.prompt = self.endpoint + ">"
        self.enter("kvctl", "kvctl")

    def enter(self, line, output):
        self.press(line, "Enter")
        self.await_end(f"{output}\n{self.prompt}")

    def assert_line(self, keys, line):
        """The cursor is shown by typing a ^."""
        self.press(*keys, "^")
        try:
            self.await_end(f"{self.prompt} {line}")
        finally:
            self.press("C-c")
            self.await_end("\n" + self.prompt)

    def test_editing_keys(self):
        for keys, line in [
                ("Left", "ab cd e^f"), ("C-b C-b C-f", "ab cd e^f"), ("Home Right", "a^b cd ef"), ("C-a", "^ab cd ef"),
                ("C-a End", "ab cd ef^"), ("C-a C-e", "ab cd ef^"), ("BSpace", "ab cd e^"), ("C-h", "ab cd e^"),
                ("C-a DC", "^b cd ef"), ("C-a C-d", "^b cd ef"), ("DC", "ab cd ef^"), ("C-u DC", "^"),
                ("M-b", "ab cd ^ef"), ("C-Left", "ab cd ^ef"), ("M-Left", "ab cd ^ef"), ("C-a M-f", "ab^ cd ef"),
                ("C-a C-Right", "ab^ cd ef"), ("C-w", "ab cd ^"), ("M-BSpace", "ab cd ^"), ("C-a M-d", "^ cd ef"),
                ("M-b C-k", "ab cd ^"), ("M-b C-u", "^ef"), ("C-w C-a C-y", "ef^ab cd"), ("C-t", "ab cd fe^"),
                ("C-l", "ab cd ef^"), ("PPage NPage", "ab cd ef^"), ("C-a IC", "^b cd ef")]:
            with self.subTest(keys):
                self.assert_line(["ab cd ef", *keys.split()], line)

    def test_history(self):
        self.enter("incr first 5", "5")
        self.enter("incr second", "1")
        for keys, line in [("Up", "second"), ("C-p C-p", "first 5"), ("Up Up Down", "second"), ("C-r fir C-e", "first 5")]:
            self.assert_line(keys.split(), f"incr {line}^")
        self.press("C-z")  # a second kvctl has the lines of one that has not ended
        self.await_end("$")
        self.enter("kvctl", "kvctl")
        self.enter("Up", "2")
        self.press("C-d")
        self.await_end("$")
        self.press("fg", "Enter")
        self.await_end(self.prompt)
        self.enter("Up", "3")

    def test_completion(self):
        self.sh("kvctl put planet/mars 1")
        self.assert_line(["kvctl ge", "Tab", "--pre", "Tab", "p", "Tab"], "kvctl get --prefix planet/mars ^")
        self.assert_line(["member remove ", "Tab"], "member remove n1 ^")

    def test_letters_without_a_locale(self):
        self.enter("put city Zürich→東京", "OK")
        self.assertEqual(self.value("city").decode(), "Zürich→東京")

    def test_pasted_lines(self):
        self.tmux("set-buffer", "kvctl put a 1\n  $ kvctl incr a  # more\nkvctl del a |wc\nkvctl incr \\\n a 40\n")
        self.tmux("paste-buffer", "-p")
        self.await_end("42\n" + self.prompt)
        self.assertIn("|wc: pipes and redirections need a shell", self.screen())

    def test_a_signal_ends_it(self):
        self.sh("kvctl put k v")
        self.press("watch k --rev 1 -- sh -c 'kill $PPID; cat'", "Enter")
        self.await_end("$")
