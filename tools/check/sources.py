# SPDX-License-Identifier: BSD-3-Clause
"""The files a check looks at, and their text with comments and literals blanked so that a rule sees only code."""
import pathlib
import re
import subprocess
import tempfile
from dataclasses import dataclass, field

# Fixtures break the rules on purpose, and the copies of earlier releases must stay as they are.
SKIPPED = ("tests/support/fixtures/", "tests/fuzz/corpus/", "tests/compat/releases/")
CPP = (".cpp", ".hpp")
SCRIPTS = (".py", ".sh", ".mjs", ".js", ".ts", ".go", ".cmake", ".fbs")


@dataclass(frozen=True)
class Finding:
    path: str
    line: int
    rule: str
    text: str

    def __str__(self):
        return f"{self.path}:{self.line}: {self.rule}: {self.text}"


@dataclass
class Source:
    path: str
    text: str
    is_new: bool = False  # see history.py
    code: str = field(init=False)

    def __post_init__(self):
        self.code = blank(self.text) if self.is_cpp else self.text

    @property
    def is_cpp(self):
        return self.path.endswith(CPP)

    @property
    def is_source(self):
        name = self.path.rsplit("/", 1)[-1]
        return self.path.endswith(CPP + SCRIPTS) or name == "CMakeLists.txt" or self.text.startswith("#!")

    @property
    def folder(self):
        return self.path.split("/", 1)[0] if "/" in self.path else ""

    def under(self, *prefixes):
        return self.path.startswith(prefixes)

    def lines(self):
        return self.text.splitlines()

    def comments(self):
        """(line number, text) of each line of a comment in C++; in other files of each line."""
        if not self.is_cpp:
            yield from enumerate(self.lines(), 1)
            return
        for match in TOKEN.finditer(self.text):
            if match.group(0).startswith(("//", "/*")):
                yield from enumerate(match.group(0).splitlines(), self.text.count("\n", 0, match.start()) + 1)

    def find(self, pattern):
        """(line number, match) for each match in the blanked code."""
        for match in re.finditer(pattern, self.code):
            yield self.code.count("\n", 0, match.start()) + 1, match

    def includes(self):
        """(line number, target, is_system) of each include; literals are intact here."""
        for number, line in enumerate(self.lines(), 1):
            match = re.match(r'\s*#\s*include\s*([<"])([^>"]+)[>"]', line)
            if match:
                yield number, match.group(2), match.group(1) == "<"


TOKEN = re.compile(
    r'R"(?P<tag>[^\s()\\]{0,16})\(.*?\)(?P=tag)"'  # raw string
    r'|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9A-Fa-f_])'(?:\\.|[^'\\\n])+'"  # not the separator of 1'000
    r"|//[^\n]*"
    r"|/\*.*?\*/",
    re.DOTALL,
)


def blank(text):
    """Replaces comments and literals by spaces; lines and columns stay."""
    return TOKEN.sub(lambda match: re.sub(r"[^\n]", " ", match.group(0)), text)


def tracked(root):
    """Paths below root that git tracks, or would track. An archive or a fixture gets an empty repository for that."""
    git = ["git", "-c", "safe.directory=*"]
    with tempfile.TemporaryDirectory() as empty:
        if not (root / ".git").exists():
            subprocess.run([*git, "init", "--quiet", "--bare", empty], check=True)
            git += [f"--git-dir={empty}", "--work-tree=."]
        command = [*git, "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        listing = subprocess.run(command, cwd=root, check=True, stdout=subprocess.PIPE).stdout.decode()
    return sorted({path for path in listing.split("\0") if path and (root / path).is_file()})


def load(root, new_paths=()):
    """Every file of the tree that is not SKIPPED. Pictures and the like have no text."""
    root = pathlib.Path(root)
    found = []
    for path in tracked(root):
        if path.startswith(SKIPPED):
            continue
        try:
            text = (root / path).read_text(encoding="utf-8")
        except UnicodeDecodeError:
            text = ""
        found.append(Source(path, text, path in new_paths))
    return found
