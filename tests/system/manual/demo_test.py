"""tools/demo, with this build's programs in place of its own build."""
import signal

from harness.cluster import BUILD, PATIENCE, ClusterCase, wait_for
from manual.pages import SOURCE


class Demo(ClusterCase):
    def start_demo(self, until):
        self.sh(f"mkdir tools scratch; cp '{SOURCE}'/tools/{{demo,lib.sh,packages.sh}} tools; ln -s '{BUILD}' build-demo;"
                "echo 'install_packages() { :; }; configure() { :; }; build() { :; }' >> tools/lib.sh")
        return self.spawn("demo", ["env", "--default-signal", "CDPATH=.", f"TMPDIR={self.dir}/scratch", "tools/demo"], until)

    def assert_clean_exit(self, demo, status):
        self.assertEqual(demo.wait(PATIENCE), status, self.log("demo"))
        self.assertEqual(list((self.dir / "scratch").iterdir()), [])
        self.assertEqual(self.attempt(f"pgrep -af '[-]-data-dir {self.dir}/'").stdout, b"")

    def test_it_passes_and_cleans_up(self):
        self.assert_clean_exit(self.start_demo("Reverted 8 keys"), 0)

    def test_repeated_hangups_do_not_interrupt_the_cleanup(self):
        demo = self.start_demo("leads.")
        wait_for(lambda: demo.send_signal(signal.SIGHUP) or demo.poll() is not None, self.logs)
        self.assert_clean_exit(demo, 128 + signal.SIGHUP)
