# SPDX-License-Identifier: BSD-3-Clause
"""flow_mistakes_test.py CMAKE COMPILER 'FOLDER;...': a mistake in a flow gets an error that says what to write. The
folders are the include path of examples/shop.

tests/unit/actors/durable/flows/await_forms_test.cpp runs the forms that are allowed."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from itertools import takewhile
from pathlib import Path

from durable_node import REPOSITORY, run

CMAKE, COMPILER, FOLDERS = sys.argv[1:4]
SCRIPTS = REPOSITORY / "tools/cmake"
PRELUDE = """#include "shop_generated.h"
#include <troupe/actor.hpp>
using namespace shop;
using troupe::waits;
struct order {
  static constexpr auto kind = "order";
  using takes = troupe::messages<BuyT>;
  using tasks = troupe::messages<ChargeT>;
  OrderT state;
  ReceiptT on(const BuyT&, troupe::turn&);
  static ReceiptT run(const ChargeT&, troupe::task&);
};
troupe::step<int> keep(auto) { throw 0; }
template <class T> troupe::step<T> get();
waits<> inner(troupe::flow<order>&);
void use(const BuyT&, unsigned);
"""


def in_flow(body: str) -> str:
    return f"waits<BuyT> NAME(troupe::flow<order>& flow, troupe::step<unsigned> s) {{ {body}; co_return {{}}; }}"


def in_kind(head: str) -> str:
    return f"struct NAME : order {{ {head} {{ co_return; }} }}; auto NAME_made = troupe::durable::kind_of<NAME>();"


BY_VALUE = "must be `static`, and take all but the flow by value"
NO_TURN, CAPTURE = "`troupe::flow<Kind>& flow`, in place of a turn", "troupe: this lambda must capture nothing"
COMPILES = "it compiles"
# A template reports its mistake only once, so no two of these cases may give it the same types.
WANTED = {
    in_flow('co_await flow.ask<order>("a", BuyT{.item = "x"})'): COMPILES,
    in_flow("std::string text; co_await keep([text] {})"): COMPILES,
    in_flow("co_await inner(flow)"): COMPILES,
    in_flow('auto a = get<char>(); use(BuyT{.item = "x"}, co_await a)'): COMPILES,
    in_flow('auto a = get<bool>(); BuyT buy{.item = "x", .count = co_await a}'): COMPILES,
    in_flow("auto a = get<BuyT>(); co_return co_await a"): COMPILES,
    in_flow("auto count = co_await s"): COMPILES,
    in_flow("auto a = get<long>(); if (co_await a) {}"): COMPILES,
    in_flow('co_await troupe::all(s, flow.ask<order>("a", BuyT{}))'): "only take steps that have a name",
    in_flow("co_await std::suspend_always{}"): "troupe: a flow can only await its steps",
    in_flow('int n; flow.with("a", [&](order&, troupe::turn&) { n = 1; })'): CAPTURE,
    in_flow('int n = 1; auto a = flow.until("a", [n](const order&) { return n > 0; })'): CAPTURE,
    in_flow('int n; flow.with("a", [](order&, troupe::turn&, int*) {}, &n)'): "no pointers or references",
    in_flow('flow.with("a", [](order&) {})'): "troupe: write `flow.with",
    in_flow('auto a = flow.until("a", [](order&) { return true; })'): "troupe: write `flow.until",
    in_flow('flow.with("a", [](order&, troupe::turn&) { return std::pair{1, 2}; })'): "troupe: the lambda of with",
    in_flow("auto a = flow.start(HoldT{})"): "troupe: add this task to the kind's `tasks`",
    in_flow('auto a = flow.ask<order>("a", HoldT{})'): "troupe: this kind of actor does not take this message",
    in_flow("flow.again(ShowT{})"): "takes a message of the type that has begun the flow",
    in_kind("waits<> on(BuyT, troupe::flow<NAME>&)"): BY_VALUE,
    in_kind("static waits<> on(const BuyT&, troupe::flow<NAME>&)"): BY_VALUE,
    in_kind("static waits<> on(BuyT, troupe::turn&)"): NO_TURN,
    "waits<> NAME(troupe::flow<order>&, troupe::turn&) { co_return; }": BY_VALUE,
    "waits<> NAME(troupe::flow<order>&, std::string_view) { co_return; }": BY_VALUE,
    "auto NAME = [](troupe::flow<order>&) -> waits<> { co_return; };": BY_VALUE,
}

# Only the last line has a flow.
HIDDEN = r"""// Don't write waits<int> f() {}
/* waits<int> f() {} "
   waits<int> f() {} */
log("\" waits<int> f() {} [ \\", R"x( )" waits<int> f() {}
    \)x");
use(1'0, '"', '\'', u8'a', "/*"); waits<int> f() {}
"""

TRAP = "#if 0\ntroupe::waits<int> f() { co_await a; }\n#endif\n"
SCANNED = ("include/far.hpp", "late.cpp", "part.cpp")
PROJECT = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 4.4)
project(app LANGUAGES CXX)
include("{SCRIPTS}/TroupeSchema.cmake")
add_executable(app main.cpp)
troupe_schema(app a.fbs)
troupe_schema(app b.fbs)
target_sources(app PRIVATE late.cpp)
target_include_directories(app PRIVATE include)
add_library(part OBJECT part.cpp)
troupe_check_flows(part)
""",
    "a.fbs": "table A {}",
    "b.fbs": "table B {}",
    "main.cpp": '#include "near.hpp"\nint main() {}',
    "near.hpp": "#include <far.hpp>",
    "include/unused.hpp": TRAP,
    **dict.fromkeys(SCANNED, ""),
}


def finding_of(*command: str | Path) -> str | None:
    """The file and the line of the flow for which the command fails."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    found = re.search(r"([^/]+:\d+): troupe: this flow has to end with `co_return`", " ".join(done.stdout.split()))
    assert bool(found) == (done.returncode != 0), done.stdout
    return found and found[1]


def scan(*files: Path) -> str | None:
    return finding_of(CMAKE, f"-Dsources={';'.join(map(str, files))}", "-P", SCRIPTS / "TroupeFlows.cmake")


def first_errors(printed: str) -> dict[str, str]:
    """The first error of each case. GCC names the user's line before an error in a header, and Clang behind it."""
    lines, first, case = printed.splitlines(), {}, None
    for number, line in enumerate(lines):
        if named := re.match(r"case\d+", line):
            case = named[0]
        if "error: " in line:
            if " errors generated" in printed:
                notes = takewhile(lambda later: "error: " not in later, lines[number + 1 :])
                case = re.search(r"^case\d+|\Z", "\n".join([line, *notes]), re.MULTILINE)[0]
            first.setdefault(case, line.partition("error: ")[2])
    return first


class Mistakes(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="my flows")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.macros = dict(re.findall(r"#define (\w+) (.*)", run(COMPILER, "-dM", "-E", "-xc++", os.devnull)))

    def test_the_first_error_says_what_to_write(self):
        cases = {f"case{number}": code for number, code in enumerate(WANTED)}
        source = PRELUDE + "".join(f'#line 1 "{name}"\n{code.replace("NAME", name)}\n' for name, code in cases.items())
        flags = [f"-I{folder}" for folder in FOLDERS.split(";") if folder]
        flags += ["-ferror-limit=0"] if "__clang__" in self.macros else []
        command = [COMPILER, "-std=c++23", "-w", "-fsyntax-only", *flags, "-xc++", "-"]
        errors = first_errors(subprocess.run(command, input=source, capture_output=True, text=True, check=False).stderr)
        for name, code in cases.items():
            with self.subTest(code):
                self.assertRegex(errors.get(name, COMPILES), WANTED[code])

    def test_the_scan_reads_only_code(self):
        (self.folder / "a.cpp").write_text(HIDDEN)
        self.assertEqual(scan(self.folder / "a.cpp"), "a.cpp:6")

    def test_a_missing_co_return_stops_the_build(self):
        flow = "\nstatic troupe::waits<BuyT> on(BuyT, troupe::flow<order>& flow) {{ if (f()) {{ co_await a; }} {} }}"
        for end in ("co_return {};", "throw troupe::refused{};", "for (int i = 0;; ++i) {}"):
            (self.folder / "a.cpp").write_text(flow.format(end))
            self.assertIsNone(scan(self.folder / "a.cpp"))
        end = "if (g([] { return 1; })) throw 1; f();"
        (self.folder / "a.cpp").write_text(flow.format(end) + "int main() { return 0; }")
        self.assertEqual(scan(self.folder / "a.cpp"), "a.cpp:2")

    def test_the_flows_of_troupe_pass(self):
        files = [file for top in ("actors", "examples", "tests", "tools") for file in (REPOSITORY / top).rglob("*.?pp")]
        files = [file for file in files if "co_await" in file.read_text()]
        self.assertIn(REPOSITORY / "examples/shop/shop.cpp", files)
        self.assertIsNone(scan(*files))

    def test_a_build_scans_all_that_it_compiles(self):
        for name, text in PROJECT.items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text)
        for generator in ["Ninja", "Unix Makefiles"] if shutil.which("make") else ["Ninja"]:
            build = self.folder / generator
            run(CMAKE, "-S", self.folder, "-B", build, "-G", generator, f"-DCMAKE_CXX_COMPILER={COMPILER}")
            for file in (self.folder / name for name in SCANNED):
                file.write_text(TRAP)
                self.assertEqual(finding_of(CMAKE, "--build", build), f"{file.name}:2")
                file.write_text("")
            self.assertIsNone(finding_of(CMAKE, "--build", build))


if __name__ == "__main__":
    os.environ["LC_ALL"] = "C"
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
