# SPDX-License-Identifier: BSD-3-Clause
"""Rules about a class as a whole: its declaration, and the definitions of its members wherever they are."""

import os
import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

from sources import Finding, Source

# Comments and blank lines do not count, so that nobody gains room by explaining less.
CLASS_LINES_MAX = 500
# Classes that were longer before there was a limit. Add none, and raise no number.
LONG_CLASSES = {
    "troupe::blocks::download": 550,
    "troupe::peer::peers_shell": 950,
    "troupe::peer::session": 600,
}

DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\n)*.*", re.MULTILINE)
NAMESPACE = re.compile(r"\s*(?:inline\s+)?(?:namespace\b\s*([\w:]*)|extern)\s*")
CLASS = re.compile(r"(?<!enum )\b(?:class|struct|union)\s+((?:\w+::)*\w+)\s*(?:final\s*)?(?::[^()]*)?$")
MEMBER = re.compile(r"[^(=]*?((?:\w+::)+)~?\w+\s*\(")


@dataclass(frozen=True)
class Piece:
    """The declaration of a class, or the definition of one of its members outside of it."""

    source: Source
    line: int
    size: int
    scope: tuple[str, ...]  # the namespaces and classes around it
    name: tuple[str, ...]  # of the class, as it is written there
    is_declaration: bool


@dataclass
class Class:
    declaration: Piece
    members: list[Piece] = field(default_factory=list)

    @property
    def name(self) -> tuple[str, ...]:
        return self.declaration.scope + self.declaration.name


def simplified(head: str) -> str:
    """The text before a brace, without the parts whose brackets would hide the name."""
    head = re.sub(r"\boperator\b\s*(?:\(\)|[^(]+)", "operator", head)
    head = re.sub(r"\[\[.*?\]\]|\b(?:alignas|decltype|requires)\s*\((?:[^()]|\([^()]*\))*\)", " ", head)
    count = 1
    while count:
        head, count = re.subn(r"<[^<>]*>", "", head)
    return head


def pieces(source: Source) -> Iterator[Piece]:
    code = DIRECTIVE.sub(lambda match: "\n" * match.group(0).count("\n"), source.code)

    def piece(start: int, end: int, scope: tuple[str, ...], name: str, is_declaration: bool) -> Piece:
        text = code[start:end].lstrip()
        size = sum(1 for line in text.splitlines() if line.strip())
        line = code.count("\n", 0, end - len(text)) + 1
        return Piece(source, line, size, scope, tuple(name.strip(":").split("::")), is_declaration)

    scope: tuple[str, ...] = ()
    # For each open namespace or class: where it starts, the scope around it, and the name if it is a class.
    opened: list[tuple[int, tuple[str, ...], str]] = []
    start = depth = 0  # where the statement starts; brackets open in it
    for token in re.finditer(r"[{}();]", code):
        character, end = token.group(0), token.end()
        if character == "{" and depth == 0:
            head = simplified(code[start : token.start()])
            namespace, declared = NAMESPACE.fullmatch(head), CLASS.search(head)
            if match := namespace or declared:
                opened.append((start, scope, "" if namespace else match.group(1)))
                scope += tuple(filter(None, (match.group(1) or "").split("::")))
                start = end
                continue
        if character in "{(":
            depth += 1
        elif character == "}" and depth == 0 and opened:
            class_start, scope, name = opened.pop()
            if name:
                yield piece(class_start, end, scope, name, True)
            start = end
        elif character in "})":
            depth = max(depth - 1, 0)
        # In `: a_{1}, b_{2} {` the constructor goes on behind a closing brace.
        if depth == 0 and start < end and character in "};" and not re.match(r"\s*[,{]", code[end : end + 200]):
            statement = code[start:end]
            is_definition = character == "}" or re.search(r"=\s*default\s*;$", statement)
            member = is_definition and MEMBER.match(simplified(statement.split("{")[0]))
            if member:
                yield piece(start, end, scope, member.group(1), False)
            start = end


def classes(sources: list[Source]) -> list[Class]:
    found = [piece for source in sources if source.is_cpp for piece in pieces(source)]
    by_name: defaultdict[str, list[Class]] = defaultdict(list)
    for piece in found:
        if piece.is_declaration:
            by_name[piece.name[-1]].append(Class(piece))
    for piece in found:
        if not piece.is_declaration and (owner := owner_of(piece, by_name[piece.name[-1]])):
            owner.members.append(piece)
    return [declared for namesakes in by_name.values() for declared in namesakes]


def owner_of(member: Piece, namesakes: list[Class]) -> Class | None:
    """The class that a definition belongs to. Separate programs may each have a class of that name."""
    path = member.source.path

    def nearness(candidate: Class) -> tuple[bool, bool, int]:
        home = candidate.declaration.source.path
        return candidate.name == member.scope + member.name, home == path, len(os.path.commonprefix([home, path]))

    visible = [
        candidate
        for candidate in namesakes
        if candidate.name[-len(member.name) :] == member.name
        and (candidate.declaration.source.path == path or candidate.declaration.source.path.endswith(".hpp"))
    ]
    return max(visible, key=nearness, default=None)


def class_budget(sources: list[Source]) -> Iterator[Finding]:
    for declared in classes(sources):
        name, declaration = "::".join(declared.name), declared.declaration
        size = declaration.size + sum(member.size for member in declared.members)
        limit = LONG_CLASSES.get(name, CLASS_LINES_MAX)
        if size > limit:
            text = f"{name} has {size} lines of code, at most {limit}: give one of its jobs to another class"
            yield Finding(declaration.source.path, declaration.line, "class-budget", text)


def class_split(sources: list[Source]) -> Iterator[Finding]:
    """Besides the file that declares a class, only one defines its members."""
    for declared in classes(sources):
        home = declared.declaration.source
        outside = [member for member in declared.members if member.source is not home]
        first_members = {member.source.path: member for member in reversed(outside)}
        if len(first_members) < 2:
            continue
        for path, member in sorted(first_members.items()):
            if member.source.is_new or home.is_new:
                others = ", ".join(sorted(first_members.keys() - {path}))
                text = f"{'::'.join(declared.name)} also has members in {others}: define them in one file"
                yield Finding(path, member.line, "class-split", text)


RULES = [class_budget, class_split]
