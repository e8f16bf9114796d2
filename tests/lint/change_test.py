# SPDX-License-Identifier: BSD-3-Clause
"""How tools/check/change.py finds the change in small repositories, and what the checks then choose."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools/check"))
import change  # noqa: E402
import headers  # noqa: E402
import syntax  # noqa: E402
from change import NoHistoryError  # noqa: E402


class WithRepository(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.enterContext(mock.patch.dict(os.environ, TROUPE_BASE=""))
        self.root = self.folder / "origin"
        self.root.mkdir()
        self.git("init")

    def git(self, *arguments, hour=0):
        date = f"{1_700_000_000 + int(hour * 3600)} +0000"
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false"]
        environment = dict(os.environ, GIT_AUTHOR_DATE=date, GIT_COMMITTER_DATE=date)
        subprocess.run(["git", *identity, *arguments], cwd=self.root, env=environment, capture_output=True, check=True)

    def write(self, path, text="text\n"):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def commit(self, hour, *paths):
        for path in paths:
            self.write(path)
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "Add files", hour=hour)


class Finding(WithRepository):
    def setUp(self):
        super().setUp()
        for hour, path in enumerate(("first", "old", "recent", "head")):
            self.commit(5 * hour, path)

    def clone(self, *options):
        self.git("clone", *options, self.root.as_uri(), str(self.folder / "clone"))
        self.root = self.folder / "clone"

    def changed(self):
        """None stands for all files."""
        found = change.find(self.root)
        self.assertEqual(found.touches("no such file"), found.base is None)
        return set(found.paths) if found.base else None

    def test_a_fresh_clone_has_the_commits_of_the_last_hours(self):
        self.clone()
        self.assertEqual(self.changed(), {"recent", "head"})
        self.assertIn("more than 6 hours older", str(change.find(self.root)))
        self.git("checkout", "--detach")
        self.assertEqual(self.changed(), {"recent", "head"})

    def test_head_counts_after_a_long_pause(self):
        self.commit(1000, "late")
        self.assertEqual(self.changed(), {"late"})

    def test_a_merge_brings_its_old_commits(self):
        self.git("checkout", "-b", "side", "HEAD~2")
        self.commit(20, "side")
        self.git("checkout", "-")
        self.git("merge", "--no-edit", "side", hour=100)
        self.assertEqual(self.changed(), {"side"})

    def test_a_branch_has_all_that_its_upstream_lacks(self):
        self.clone()
        self.commit(16, "mine")
        self.commit(100, "later")
        self.assertEqual(self.changed(), {"mine", "later"})

    def test_uncommitted_untracked_and_moved_files_count(self):
        self.write("first", "other text\n")
        self.write("new/untracked")
        self.git("mv", "old", "moved")
        self.assertEqual(self.changed(), {"recent", "head", "first", "new/untracked", "old", "moved"})

    def test_no_difference_means_all_files(self):
        self.commit(1000)
        self.assertIsNone(self.changed())

    def test_a_young_history_means_all_files(self):
        self.git("checkout", "HEAD~2")
        self.assertIsNone(self.changed())

    def test_a_shallow_clone_means_all_files(self):
        self.clone("--depth=3")
        self.assertIsNone(self.changed())

    def test_the_variable_comes_first(self):
        for base, paths in {"HEAD~3": {"old", "recent", "head"}, "HEAD": set(), "none": None}.items():
            os.environ["TROUPE_BASE"] = base
            self.assertEqual(self.changed(), paths)
        for base in ("1234567", 40 * "1", "--all"):
            os.environ["TROUPE_BASE"] = base
            self.assertRaisesRegex(NoHistoryError, "no such commit", self.changed)

    def test_an_archive_has_changed_where_it_was_edited(self):
        os.environ.pop("CI", None)
        for name in ("kept", "edited", "build/made"):
            self.write(f"archive/{name}")
        archive = self.root / "archive"
        (archive / ".gitignore").write_text("/build/\n")
        self.assertEqual(change.find(archive).paths, set())
        for name in ("kept", ".gitignore"):
            os.utime(archive / name, (0, 0))
        self.assertEqual(change.find(archive).paths, {"edited"})
        os.environ["CI"] = "true"
        self.assertTrue(change.find(archive).touches("kept"))


class Choosing(WithRepository):
    def setUp(self):
        super().setUp()
        self.write("node/inner.hpp", "#pragma once\ninline std::string name;\n")  # it lacks an include
        self.write("node/outer.hpp", '#pragma once\n#include "node/inner.hpp"\n')
        self.write("node/good.hpp", '#pragma once\ninline auto url = "http://a"; // why\n')
        self.write("node/user.cpp", '#include "node/outer.hpp"\n')
        self.commit(0, "node/other.cpp", "tests/unit/a_test.cpp")
        os.environ["TROUPE_BASE"] = "HEAD"

    def files(self):
        return syntax.changed_files(change.find(self.root))

    def test_a_comment_is_no_change_of_code(self):
        self.write("node/good.hpp", '/* new\n */\n#pragma once\n\ninline auto url = "http://a";\n')
        self.assertEqual(self.files(), [])
        self.write("node/good.hpp", '#pragma once\ninline auto url = "http://b"; // why\n')
        self.write("node/new.cpp", "// only a comment\n")
        (self.root / "node/other.cpp").unlink()
        self.assertEqual(self.files(), ["node/good.hpp", "node/new.cpp"])

    def test_the_header_for_catch_and_the_packages_bring_all_tests(self):
        for path in ("tests/support/catch3.hpp.in", "tools/packages.txt"):
            self.write(path)
            self.assertEqual(self.files(), ["tests/unit/a_test.cpp"])
            (self.root / path).unlink()

    def test_a_header_is_checked_through_a_source(self):
        user, other = self.root / "node/user.cpp", self.root / "node/other.cpp"
        self.assertEqual(syntax.sources_for(self.root, {self.root / "node/inner.hpp"}, {user, other}), {user})

    def test_the_sources_of_a_small_change_must_also_compile_alone(self):
        presets = [
            {"name": name, "generator": "Ninja", "cacheVariables": {"CMAKE_UNITY_BUILD": name == "ci"}}
            for name in ("ci", "dev")
        ]
        self.write("CMakePresets.json", json.dumps({"version": 6, "configurePresets": presets}))
        self.write(
            "CMakeLists.txt",
            "project(p CXX)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\nadd_library(p EXCLUDE_FROM_ALL a.cpp b.cpp)\n",
        )
        self.write("a.cpp", "#include <cstddef>\n")
        self.write("b.cpp", "std::size_t size;\n")
        files = {self.root / "a.cpp", self.root / "b.cpp"}
        with mock.patch.object(syntax, "ALONE_MAX", 1):
            self.assertTrue(syntax.compiles(self.root, files))
        self.assertFalse(syntax.compiles(self.root, files))
        self.write("b.cpp", "#include <cstddef>\nstd::size_t size;\n")
        self.assertTrue(syntax.compiles(self.root, files))

    def test_a_changed_header_is_compiled_even_if_an_unchanged_one_begins_with_it(self):
        for wanted, broken in {"node/inner.hpp": ["node/inner.hpp"], "node/good.hpp": []}.items():
            count, found = headers.findings(self.root, "c++", ["-std=c++23"], 1, wanted.__eq__)
            self.assertEqual((count, [finding.path for finding in found]), (1, broken))


if __name__ == "__main__":
    unittest.main()
