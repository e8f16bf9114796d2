# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check/lint.py on small repositories into which errors are planted."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK = Path(__file__).resolve().parents[2] / "tools/check"
NAMING_ERROR = "inline int BadName() {\n  return 1;\n}\n"
# For each linter: a file, a text that all linters accept, and one that only this linter refuses.
PLANTS = {
    "clang-format": ("node/spaces.cpp", "int spaces = 1;\n", "int   spaces = 1;\n"),
    "clang-tidy": ("node/names.hpp", "inline int good_name() {\n  return 1;\n}\n", NAMING_ERROR),
    "ruff": ("tools/imports.py", "import os\n\nprint(os.name)\n", "import os\n"),
    "mypy": ("tools/types_of", "#!/usr/bin/env python3\ncount: int = 1\n", '#!/usr/bin/env python3\ncount: int = ""\n'),
    "shellcheck": ("tools/script", '#!/bin/sh\nls "$1"\n', "#!/bin/sh\nls $1\n"),
    "eslint": ("node/page/unused.js", "export const used = document.title;\n", "const unused = 1;\nexport {};\n"),
    "tsc": ("node/page/types.js", "export const top = Math.max(1, 2);\n", "export const top = Math.most(1, 2);\n"),
}
ROUTES = """#include <functional>
#include <string>
#include <vector>

struct route {
  std::string path;
  std::function<std::string()> serve;
  std::string method = "GET";
};

std::function<std::string()> answer_with(const std::string& text) {
  return [text] { return text; };
}

std::vector<route> routes(const std::string& text) {
  return {{"/a", answer_with(text)}, {"/b", answer_with(text), "POST"}};
}
"""


class LintTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.build = Path(folder.name)
        self.root = self.build / "checkout"
        self.environment = dict(os.environ, XDG_CACHE_HOME=str(self.build / "cache"))
        self.configure("")
        self.write("README.md", "A project.\n")
        self.git("init")
        self.commit_baseline()

    def configure(self, flags: str) -> None:
        """Writes what CMake writes for a unity build with g++ and a precompiled header."""
        command = f"g++ -I{self.root} {flags} -std=c++23 -Wshadow=local -Werror -include cmake_pch.hxx -c unity.cxx"
        (self.build / "compile_commands.json").write_text(json.dumps([{"command": command}]))

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def git(self, *arguments: str) -> str:
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=self.root, text=True, stderr=subprocess.PIPE)

    def commit(self) -> None:
        self.git("add", ".")
        self.git("commit", "-m", "Add files")

    def commit_baseline(self) -> None:
        self.git("add", ".")
        self.write("tools/check/old_files.txt", self.git("ls-files"))
        self.commit()

    def lint(self, *options: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, str(CHECK / "lint.py"), "--root", str(self.root), "--build", str(self.build)]
        command += options
        return subprocess.run(
            command, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
        )

    def expect(self, failing: set[str], *options: str) -> str:
        """Checks that exactly these linters fail, and returns the output."""
        run = self.lint(*options)
        self.assertEqual(set(re.findall(r"^(\S+): FAILED", run.stdout, re.MULTILINE)), failing, run.stdout)
        self.assertEqual(run.returncode, 1 if failing else 0, run.stdout)
        return run.stdout

    def plant_all(self, folder: str = "") -> None:
        for path, _, wrong in PLANTS.values():
            self.write(folder + path, wrong)

    def test_each_error_fails_its_own_linter(self) -> None:
        for path, right, _ in PLANTS.values():
            self.write(path, right)
        self.assertNotIn(" 0 files,", self.expect(set()))
        self.plant_all()
        reports = re.split(r"^(\S+): FAILED.*", self.expect(set(PLANTS)), flags=re.MULTILINE)
        for report, linter in zip(reports[::2], reports[1::2], strict=False):
            self.assertEqual([name for name, (path, _, _) in PLANTS.items() if path in report], [linter], report)

    def test_committed_tests_are_linted_but_not_type_checked(self) -> None:
        self.plant_all("tests/")
        self.commit()
        self.expect(set(PLANTS) - {"mypy", "tsc"})

    def test_old_changed_and_frozen_files_are_left_alone(self) -> None:
        self.plant_all()
        self.commit_baseline()
        self.plant_all("tests/compat/releases/01d6d71/")
        self.write("tools/imports.py", "import os\nimport sys\n")
        self.expect(set())

    def test_changed_lints_only_what_the_change_can_affect(self) -> None:
        self.plant_all()
        self.commit()
        self.environment["TROUPE_BASE"] = "HEAD"
        self.write("README.md", "A project that has changed.\n")
        self.expect(set(), "--changed")
        self.write("node/spaces.hpp", "#pragma once\n")  # beside node/spaces.cpp
        self.expect({"clang-format"}, "--changed")
        self.write("tools/module.py", "")  # any module may import it
        self.expect({"clang-format", "mypy"}, "--changed")
        self.write(".clang-tidy", "")
        self.expect({"clang-format", "mypy", "clang-tidy"}, "--changed")
        self.environment["TROUPE_BASE"] = "none"
        self.expect(set(PLANTS), "--changed")

    def test_a_copy_of_an_old_file_is_new(self) -> None:
        path, _, wrong = PLANTS["shellcheck"]
        self.write(path, wrong)
        self.commit_baseline()
        self.write("tools/copy.sh", wrong)
        self.expect({"shellcheck"})

    def test_findings_in_old_files_that_new_ones_use_do_not_count(self) -> None:
        self.plant_all()
        self.write("tools/old.py", 'count: int = ""\n\n\ndef untyped(value):\n    return value\n')
        self.commit_baseline()
        self.write("node/user.cpp", '#include "node/names.hpp"\n')
        self.write("node/page/user.js", 'export {top} from "./types.js";\n')
        self.write("tools/user.py", "import old\n\nold.untyped(old.count)\n")
        self.expect(set())

    def test_tidy_cache_holds_until_a_header_or_flag_changes(self) -> None:
        self.write("node/old.hpp", "#define OLD 0\n")
        self.commit_baseline()
        self.write("node/user.cpp", f'#include "node/old.hpp"\n#if OLD || FLAG\n{NAMING_ERROR}#endif\n')
        self.assertIn("0 files have passed", self.expect(set()))
        self.assertIn("1 files have passed", self.expect(set()))
        self.configure("-DFLAG")
        self.expect({"clang-tidy"})
        self.configure("")
        self.write("node/old.hpp", "#define OLD 1\n")
        self.expect({"clang-tidy"})
        self.expect({"clang-tidy"})  # a failure is not kept as a pass

    def test_tidy_checks_files_that_do_not_compile_together(self) -> None:
        self.write("node/first.cpp", "int twice = 1;\n")
        self.write("node/second.cpp", "int twice = 2;\n")
        self.expect(set())
        self.write("node/first.cpp", "int twice = 3;\n")
        self.write("node/second.cpp", "int twice = 4;\n" + NAMING_ERROR)
        self.assertIn("BadName", self.expect({"clang-tidy"}))

    def test_tidy_fails_on_code_that_does_not_compile(self) -> None:
        self.write("node/user.cpp", '#include "node/missing.hpp"\n')
        self.assertIn("missing.hpp", self.expect({"clang-tidy"}))

    def test_tidy_accepts_foreign_names_that_are_only_declared(self) -> None:
        self.write("node/codec.hpp", "struct WireTable;\n")
        self.expect(set())
        self.write("node/codec.hpp", "struct OwnTable {};\n")
        self.expect({"clang-tidy"})

    def test_full_adds_the_analyzer(self) -> None:
        self.write("node/null.cpp", "int read_null() {\n  int* nothing = nullptr;\n  return *nothing;\n}\n")
        self.expect(set())
        self.assertIn("NullDereference", self.expect({"clang-tidy"}, "--full"))

    def test_a_leak_counts_unless_a_function_object_owns_the_memory(self) -> None:
        self.write("node/routes.cpp", ROUTES)
        self.expect(set(), "--full")
        self.write("node/routes.cpp", ROUTES + "\nint leak() {\n  return *new int{1};\n}\n")
        self.assertEqual(self.expect({"clang-tidy"}, "--full").count("NewDeleteLeaks"), 1)

    def test_a_missing_linter_fails(self) -> None:
        path, right, _ = PLANTS["shellcheck"]
        self.write(path, right)
        (self.build / "git").symlink_to(str(shutil.which("git")))
        self.environment["PATH"] = str(self.build)
        self.assertIn("shellcheck is not installed", self.expect({"shellcheck"}))

    def test_an_archive_is_linted_like_a_clone(self) -> None:
        path, _, wrong = PLANTS["shellcheck"]
        self.write(path, wrong)
        self.commit_baseline()
        shutil.rmtree(self.root / ".git")
        self.write(".gitignore", "/build/\n")
        self.write("build/script", wrong)
        self.expect(set())
        self.write("tools/new_script", wrong)
        self.expect({"shellcheck"})


if __name__ == "__main__":
    unittest.main()
