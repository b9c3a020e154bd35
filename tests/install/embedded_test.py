"""FetchContent and add_subdirectory give kvbus::kvbus, need only the client's libraries, and leak no compiler flags."""
import json
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]


class Embedded(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def sh(self, script):
        done = subprocess.run(["sh", "-ec", script], cwd=self.dir, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def configure(self, embedding):
        (self.dir / "main.cc").write_text(re.search(r"```cpp\n(.*?)```", (SOURCE / "README.md").read_text(), re.DOTALL)[1])
        (self.dir / "CMakeLists.txt").write_text(f"""
            cmake_minimum_required(VERSION 3.25)
            project(app LANGUAGES CXX)
            {embedding}
            link_libraries(kvbus::kvbus)
            add_executable(readme main.cc)
            add_executable(outside "{SOURCE}/tests/install/outside/main.cc")""")
        self.sh("cmake -B build -G Ninja -DCMAKE_EXPORT_COMPILE_COMMANDS=ON")

        cache = (self.dir / "build/CMakeCache.txt").read_text()
        self.assertEqual(re.findall(r"(?i)rocksdb|spdlog|protobuf|gtest|nlohmann|cli11|\bcpack_", cache), [])
        self.assertIn("\nCMAKE_BUILD_TYPE:STRING=\n", cache)
        commands = {entry["file"]: entry["command"] for entry in json.loads((self.dir / "build/compile_commands.json").read_text())}
        words = shlex.split(commands[f"{self.dir}/main.cc"])
        self.assertEqual([Path(word).name for word in words[1 : words.index("-o")]], ["include", "-std=gnu++20"])
        self.assertNotIn("-Werror", str(commands))

    def test_add_subdirectory(self):
        self.configure(f'add_subdirectory("{SOURCE}" kvbus)')
        self.sh("cmake --install build --prefix installed; test ! -e installed")

    def test_fetch_content(self):
        shutil.copytree(SOURCE, self.dir / "origin", ignore=lambda folder, names: [
            name for name in names if Path(folder) == SOURCE and name.startswith(("build", "."))])
        self.sh("cd origin; git init -b main; git add .; git -c user.name=test -c user.email=test@kvbus.invalid commit -m all")
        self.configure(f"""include(FetchContent)
            FetchContent_Declare(kvbus GIT_REPOSITORY file://{self.dir}/origin GIT_TAG main)
            FetchContent_MakeAvailable(kvbus)""")
        self.sh("cmake --build build")
        self.assertEqual(self.sh("build/outside"), "get: connection\nlock: connection\nwatch: timeout\n")


if __name__ == "__main__":
    unittest.main()
