# SPDX-License-Identifier: BSD-3-Clause
"""schema_build_test.py CMAKE COMPILER: troupe_schema() in a small project, which is changed and built again."""

import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from durable_node import PATIENCE_S, REPOSITORY, eventually, run

CMAKE, COMPILER = sys.argv[1:3]
PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(app LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
include("{REPOSITORY}/tools/cmake/TroupeSchema.cmake")
add_library(library STATIC empty.cpp)
troupe_schema(library "../far away/types/money.fbs" "../far away/types/unit.fbs" INCLUDE_DIRECTORIES "../far away")
add_executable(app main.cpp)
target_link_libraries(app library)
troupe_schema(app a/api.fbs top.fbs INCLUDE_DIRECTORIES . "../far away")
troupe_schema(app b/api.fbs INCLUDE_DIRECTORIES . "../far away")
"""
# It prints the schemas that are in the program.
MAIN = """#include "a/api_generated.h"
#include "top_generated.h"
#include <cstdio>
bool troupe::durable::add_schema(const unsigned char* bytes, std::size_t size) {
  return std::fwrite(bytes, 1, size, stdout) == size;
}
int main() { return shop::AT{}.b != nullptr || shop::BT{}.price != nullptr; }
"""
FILES = {
    "app/CMakeLists.txt": PROJECT,
    "app/empty.cpp": "",
    "app/main.cpp": MAIN,
    "app/a/api.fbs": 'include "b/api.fbs"; namespace shop; table A { b: B; }',
    "app/b/api.fbs": 'include "types/money.fbs"; namespace shop; table B { price: Money; }',
    "app/top.fbs": "namespace shop;\n/// A remark.\nenum Top: ubyte (bit_flags) { Left }",
    "far away/types/money.fbs": "namespace shop; table Money { cents: long; }",
    "far away/types/unit.fbs": "namespace shop; table Unit { symbol: string; }",
}


class Builds(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.build = self.folder / "build"
        self.write(FILES)

    def write(self, files):
        built = max((path.stat().st_mtime for path in self.build.rglob("*")), default=0)
        eventually(lambda: self.assertGreater(time.time(), built + 0.05))  # the clock of files is coarse
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def configure(self, generator):
        run(CMAKE, "-S", self.folder / "app", "-B", self.build, "-G", generator, f"-DCMAKE_CXX_COMPILER={COMPILER}")

    def built_schemas(self):
        run(CMAKE, "--build", self.build)
        return subprocess.run([self.build / "app"], capture_output=True, timeout=PATIENCE_S, check=True).stdout

    def build_error(self):
        done = subprocess.run([CMAKE, "--build", self.build], capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0)
        return done.stdout + done.stderr

    def check_rebuilds(self, generator):
        self.configure(generator)
        schemas = self.built_schemas()
        for part in (b"shop.A", b"shop.B", b"A remark.", b"bit_flags"):
            self.assertIn(part, schemas)
        for path in (b"far away", self.folder.name.encode()):
            self.assertNotIn(path, schemas)
        self.write({"far away/types/money.fbs": 'include "unit.fbs"; namespace shop; table Money { unit: Unit; }'})
        self.assertEqual(self.built_schemas().count(b"symbol"), 4)  # in unit, money, and both api
        self.write({"far away/types/unit.fbs": "namespace shop; table Unit { letters: string; }"})
        schemas = self.built_schemas()
        self.assertEqual((schemas.count(b"symbol"), schemas.count(b"letters")), (0, 4))
        built = (self.build / "app").stat().st_mtime_ns
        run(CMAKE, self.build)
        self.built_schemas()
        self.assertEqual((self.build / "app").stat().st_mtime_ns, built)

    def test_ninja_follows_all_includes(self):
        self.check_rebuilds("Ninja")

    @unittest.skipUnless(shutil.which("make"), "make is missing")
    def test_make_follows_all_includes(self):
        self.check_rebuilds("Unix Makefiles")

    def test_tables_may_have_the_names_of_generated_functions(self):
        tables = "table CreateOrder { order: Order; } table CreateOrderDirect {} table Verify { by: [Pack]; }"
        schema = "namespace shop; table Order { id: string; } table Pack {} union Any { Verify, CreateOrder } " + tables
        use = "flatbuffers::FlatBufferBuilder out; out.Finish(shop::CreateOrderT::TableType::Pack(out, &made));"
        use += "static_assert(shop::Any::CreateOrder == shop::Any::MAX);"
        main = MAIN.replace("int main() {", f"int main() {{ shop::CreateOrderT made; shop::VerifyT{{}}; {use}")
        self.write({"app/top.fbs": schema, "app/main.cpp": main})
        self.configure("Ninja")
        self.assertIn(b"shop.CreateOrder", self.built_schemas())
        self.write({"app/top.fbs": schema + "table OrderBuilder {}"})
        self.assertIn("the table OrderBuilder", self.build_error())

    def test_a_header_that_is_ambiguous_or_no_longer_made_is_an_error(self):
        self.write({"app/main.cpp": '#include "api_generated.h"\nint main() {}'})
        self.configure("Ninja")
        self.assertIn("several schemas make api_generated.h", self.build_error())
        self.assertEqual(len(list(self.build.rglob("top_generated.h"))), 2)
        self.write({"app/CMakeLists.txt": PROJECT.replace(" top.fbs", "")})
        run(CMAKE, self.build)
        self.assertEqual(list(self.build.rglob("top_generated.h")), [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
