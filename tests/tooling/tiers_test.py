"""The check that every test has a tier finds each kind of forgotten test."""
from fixture import ScriptCase

CASE = "class {}:\n def test_it(self): pass\n"


class Tiers(ScriptCase):
    def setUp(self):
        super().setUp()
        self.write("build/compile_commands.json", "[]")
        self.write("build/CTestTestfile.cmake", "add_test(one python3 part.a_test.A)\nset_tests_properties(one PROPERTIES LABELS quick)")
        self.write("tests/part/a_test.py", CASE.format("A"))
        self.write("build/bin/soak_test", "")
        self.check = f"python3 -B tools/testing/check_tiers.py {self.dir} {self.dir}/build"

    def test_labels_and_long_commands_give_a_tier(self):
        self.expect(f"{self.check} quick 'bin/soak_test --all'", 0, "every test belongs")
        self.expect(f"{self.check} other bin/soak_test", 1, "no shard runs the ctest test one")
        self.expect(f"{self.check} quick", 1, "nothing runs the program soak_test")

    def test_a_program_that_is_not_built_has_no_labels_yet(self):
        self.write("build/CTestTestfile.cmake", "add_test(two_NOT_BUILT two_NOT_BUILT)")
        self.expect(f"{self.check} quick bin/soak_test part.a_test", 0, "every test belongs")

    def test_forgotten_files(self):
        for name, text, complaint in (("a_test.py", CASE.format("A") + CASE.format("B"), "nothing runs B in"),
                                      ("b_test.py", "assert 1", "b_test.py"), ("c_test.sh", "", "c_test.sh"),
                                      ("d.cc", "TEST(A, B) {}", "d.cc is in no test program"),
                                      ("e.cc", "TEST(A, DISABLED_B) {}", "e.cc has a disabled test")):
            self.write(f"tests/part/{name}", text)
            self.expect(f"{self.check} quick bin/soak_test", 1, complaint)
