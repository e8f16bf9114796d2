# SPDX-License-Identifier: BSD-3-Clause
"""flow_mistakes_test.py CMAKE COMPILER 'FOLDER;...': a mistake in a flow gets an error that says what to write, and a
co_await that GCC 12 compiles wrongly gets an error or a warning. The folders are the include path of examples/shop.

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


UNNAMED, BY_VALUE = "troupe: give the step a name first", "must be `static`, and take all but the flow by value"
NO_TURN, CAPTURE = "`troupe::flow<Kind>& flow`, in place of a turn", "troupe: this lambda must capture nothing"
NO_VALUE = "troupe: with GCC 12, co_await has no value"
# A template reports its mistake only once, so no two of these cases may give it the same types.
ONLY_FOR_NEWER_COMPILERS = {
    in_flow('co_await flow.ask<order>("a", BuyT{.item = "x"})'): UNNAMED,
    in_flow("std::string text; co_await keep([text] {})"): UNNAMED,
    in_flow("co_await inner(flow)"): UNNAMED,
    in_flow('auto a = get<char>(); use(BuyT{.item = "x"}, co_await a)'): NO_VALUE,
    in_flow('auto a = get<bool>(); BuyT buy{.item = "x", .count = co_await a}'): NO_VALUE,
    in_flow("auto a = get<BuyT>(); co_return co_await a"): NO_VALUE,
    in_flow("auto count = co_await s"): NO_VALUE,
    in_flow("auto a = get<long>(); if (co_await a) {}"): NO_VALUE,
}
REFUSED = {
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

# Exactly the lines that end with "// warns" must get a warning.
SCANNED = r"""troupe::waits<> forms(troupe::flow<order>& flow) {
  co_await flow.sleep(f(M{.text = "x"})); // warns
  co_await flow.sleep(f({.text = "x;"})); // warns
  co_await flow.sleep(f(shop::BuyT("x", 1))); // warns
  co_await flow.sleep(std::chrono::seconds{f(M{"x"})}); // warns
  co_await flow.sleep(f(opening_hours{"x"})); // warns
  co_await flow.sleep([text] { return 1s; }()); // warns
  (void)M{.text = "x"}, co_await a; // warns
  c ? use(M{"x"}) : co_await a; // warns
  co_await a, f(M{.text = "x"}); // warns
  co_await (a = flow.ask<stock>("a", M{.text = "x"})); // warns
  co_await steps.emplace_back( // warns
    flow.ask<stock>("http://a", M{.text = "x"}));
  co_await flow.sleep(f(c ? made() : made())); // warns
  co_await (c ? flow.sleep(1s) : flow.sleep(2s)); // warns
  co_await flow.sleep(flow.random() % 2 ? 1s : 2s); // warns
  co_await flow.sleep(std::chrono::milliseconds{n});
  co_await flow.sleep(hours{int{n}} + minutes {60'000});
  co_await flow.sleep(c ? 1s : 2s);
  co_await (a.is_done() ? b : a);
  if (f(M{"x"})) co_await steps[0]; else co_await troupe::all(a, b);
  switch (n) { case 1: co_await a; }
  my_co_await(M{}); co_awaited(M{});
  // Don't write co_await f(M{});
  /* co_await f(M{}); "
     co_await f(M{}); */
  log("\" co_await f(M{}); [ \\", R"x( )" co_await f(M{});
      \)x");
  use(1'0, '"', '\'', u8'a', "/*"); co_await f(M{"x"}); // warns
}
asio::awaitable<void> other() { print(1, co_await next()); }
"""

TRAP = "#if 0\ntroupe::waits<> f() { co_await flow.sleep(f(M{})); }\n#endif\n"
PROJECT = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 3.25)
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
    **dict.fromkeys(("include/far.hpp", "include/unused.hpp", "late.cpp", "part.cpp"), TRAP),
}


def warnings_of(*command: str | Path) -> list[tuple[str, int]]:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0, done.stdout
    found = re.findall(r"([^/\n]+):(\d+): warning: troupe: .*`auto step = \.\.\.; co_await step;`", done.stdout)
    return sorted((name, int(line)) for name, line in found)


def scan(*files: Path) -> list[tuple[str, int]]:
    return warnings_of(CMAKE, f"-Dsources={';'.join(map(str, files))}", "-P", SCRIPTS / "TroupeFlows.cmake")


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
        self.is_old = "__clang__" not in self.macros and int(self.macros["__GNUC__"]) < 13

    def test_the_first_error_says_what_to_write(self):
        wanted = {code: error if self.is_old else "it compiles" for code, error in ONLY_FOR_NEWER_COMPILERS.items()}
        wanted |= REFUSED
        cases = {f"case{number}": code for number, code in enumerate(wanted)}
        source = PRELUDE + "".join(f'#line 1 "{name}"\n{code.replace("NAME", name)}\n' for name, code in cases.items())
        flags = [f"-I{folder}" for folder in FOLDERS.split(";") if folder]
        flags += ["-ferror-limit=0"] if "__clang__" in self.macros else []
        command = [COMPILER, "-std=c++20", "-w", "-fsyntax-only", *flags, "-xc++", "-"]
        errors = first_errors(subprocess.run(command, input=source, capture_output=True, text=True, check=False).stderr)
        for name, code in cases.items():
            with self.subTest(code):
                self.assertRegex(errors.get(name, "it compiles"), wanted[code])

    def test_the_scan_finds_what_types_cannot(self):
        (self.folder / "a.cpp").write_text(SCANNED)
        marked = [("a.cpp", number) for number, line in enumerate(SCANNED.splitlines(), 1) if line.endswith("// warns")]
        self.assertEqual(scan(self.folder / "a.cpp"), marked)

    def test_a_missing_co_return_stops_the_build(self):
        flow = "\nstatic troupe::waits<BuyT> on(BuyT, troupe::flow<order>& flow) {{ if (f()) {{ co_await a; }} {} }}"
        for end in ("co_return {};", "throw troupe::refused{};", "for (int i = 0;; ++i) {}"):
            (self.folder / "a.cpp").write_text(flow.format(end))
            scan(self.folder / "a.cpp")
        end = "if (g([] { return 1; })) throw 1; f();"
        (self.folder / "a.cpp").write_text(flow.format(end) + "int main() { return 0; }")
        with self.assertRaisesRegex(AssertionError, r"(?s)a\.cpp:2: .*`co_return`"):
            scan(self.folder / "a.cpp")

    def test_the_flows_of_troupe_get_no_warning(self):
        files = [file for top in ("actors", "examples", "tests", "tools") for file in (REPOSITORY / top).rglob("*.?pp")]
        files = [file for file in files if "co_await" in file.read_text()]
        self.assertIn(REPOSITORY / "examples/shop/shop.cpp", files)
        self.assertEqual(scan(*files), [])

    def test_a_build_warns_only_with_an_old_gcc(self):
        for name, text in PROJECT.items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text)
        wanted = [("far.hpp", 2), ("late.cpp", 2), ("part.cpp", 2)] if self.is_old else []
        for generator in ["Ninja", "Unix Makefiles"] if shutil.which("make") else ["Ninja"]:
            build = self.folder / generator
            run(CMAKE, "-S", self.folder, "-B", build, "-G", generator, f"-DCMAKE_CXX_COMPILER={COMPILER}")
            self.assertEqual(warnings_of(CMAKE, "--build", build), wanted)


if __name__ == "__main__":
    os.environ["LC_ALL"] = "C"
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
