"""tools/test counts a test as passed only if the test ran."""
from fixture import ScriptCase


class Results(ScriptCase):
    def expect_counts(self, script, status, counts):
        self.expect(f"source tools/testing/results.sh; {script}; finish all", status, f"\n{counts}\n")

    def test_ctest(self):
        self.write("CTestTestfile.cmake", """add_test(passes true)\nadd_test(fails false)\nadd_test(unbuilt /none)
            add_test(skips sh -c "exit 77")\nset_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)""")
        self.expect_counts(f"run_ctest {self.dir}", 1, "1 passed, 2 failed, 1 skipped")
        self.expect_counts(f"run_ctest {self.dir} -R skips", 0, "0 passed, 0 failed, 1 skipped")
        self.expect_counts(f"KVBUS_TEST_NO_SKIPS=1; run_ctest {self.dir} -R skips", 1, "0 passed, 1 failed")
        self.expect_counts(f"run_ctest {self.dir} -R nothing", 1, "0 passed, 1 failed")

    def test_python(self):
        self.write("sample.py", "import unittest\nclass A(unittest.TestCase):\n def test_a(self): pass\n"
                                " def test_b(self): self.skipTest('why')\nunittest.main()")
        run = f"run_command python3 {self.dir}/sample.py"
        self.expect_counts(f"{run} -k test_a", 0, "1 passed, 0 failed")
        self.expect_counts(run, 0, "0 passed, 0 failed, 1 skipped")
        self.expect_counts(f"KVBUS_TEST_NO_SKIPS=1; {run}", 1, "0 passed, 1 failed")
        self.expect_counts(f"{run} -k nothing", 1, "0 passed, 1 failed")
