# SPDX-License-Identifier: BSD-3-Clause
"""Form of a file, and calls that have no place where they stand (docs/internals/architecture.md, "Determinism")."""
import os
import re

from sources import Finding

SLEEP = r"\b(?:sleep_for|sleep_until|usleep|nanosleep)\s*\(|(?<![\w.>])(?<!step<> )sleep\s*\("
# Waits that nothing but the time can end.
DISGUISED_SLEEP = "|".join((
    r"\b(?:promise|packaged_task)\s*<[^;{}]*>\s*(?:\{\s*\}|\(\s*\))\s*\.\s*get_future\b",
    r"\b(?:condition_variable(?:_any)?|\w+_semaphore(?:<\w*>)?)\s*[{(]\s*0?\s*[})]\s*\.",
    r"(?<![\w.>])p?poll\s*\(\s*(?:nullptr|NULL|0|\{\s*\}|[^,;()]+,\s*0)\s*,",
    r"(?<![\w.>])p?select\s*\((?:\s*0\s*,|[^,;()]+(?:,\s*(?:nullptr|NULL|0)\s*){3},)",
    r"\b(?:clock_nanosleep|thrd_sleep)\b",
    r"\bwait_(?:for|until)\s*\([^;]*?\[[&=]?\]\s*(?:\(\s*\)\s*)?\{\s*return\s+false\s*;\s*\}",
    r"\bwhile\s*\([^;{}]*\bnow\s*\(\)[^;{}]*\)\s*(?:\{\s*\}|\{?\s*(?:std::this_thread::|(?:::)?sched_)yield\b)",
))
# A local variable to wait on. Members end in `_`, and may be signalled in another file.
WAITABLE = r"\b(?:promise\s*<[^;{}]*>|condition_variable(?:_any)?|\w+_semaphore(?:<\w*>)?)\s+(\w*[^\W_])\s*[;{(]"
WAITING = r"\s*\.\s*(?:get_future|wait_for|wait_until|try_acquire_for|try_acquire_until)\b"
PAUSE = "tools/process/pause."
RANDOM = r"\b(?:s?rand|drand48)\s*\(|\brandom_device\b"
CLOCK = r"\b(?:system|steady|high_resolution)_clock::now\b"
DISTRIBUTION = r"\bstd::(?:\w+_distribution|shuffle|sample)\b|\brandom_shuffle\b"
ENDLESS = r"\bcaf::infinite\b"
DETACHED = r"\bcaf::detached\b|\bspawn<[^>]*\bdetached\b"
PRINT = r"\bfmt::print\s*\((?!\s*std::c)"
UNORDERED = r"\bunordered_(?:multi|flat_|node_)?(?:map|set)\b"
HASH_MAP = "actors/runtime/hash_map.hpp"  # the one wrapper through which a machine may use a hash table
THREAD = r"\bstd::j?thread\b(?!\s*::)|\bstd::async\b|\bpthread_create\b"
# The files of actors/ that may start threads, and why.
THREAD_OWNERS = {
    "actors/runtime/shell/worker_pool.cpp": "it is the scheduler, whose threads run the actors and the clock",
    "actors/runtime/ordered_work.cpp": "long computations would keep a thread of the scheduler from other actors",
    "actors/durable/threads/handler_pool.cpp": "handlers and callbacks are the user's code, which may block",
    "actors/durable/threads/task_pool.cpp": "a task is the user's code, which may block",
    "actors/durable/threads/crash_watch.cpp": "a thread that has crashed cannot safely send messages itself",
    "actors/durable/snapshot/cut_routes.cpp": "a snapshot reads the whole store, and waits for the disk or the database",
    "actors/durable/store/rocks_table.cpp": "the compaction that frees a full disk must not hold up the commits",
    "actors/store/early_sync.cpp": "it syncs a file while the writer goes on",
    "actors/store/promises/promise_folder.cpp": "freeing the blocks of a segment would delay the syncs of the log",
    "actors/store/promises/shared_log.cpp": "it compacts the log while the store appends to it",
}
# Spelled with classes so that this file does not find itself.
MACHINE_PATH = re.compile(r"(?<![\w.])/(?:w[o]rk|r[o]ot)/")
UNFINISHED = re.compile(r"\b(?:TO[D]O|FIX[M]E|XX[X])\b")
OUTSIDE = re.compile(r"\b(?:sp[e]c(?::|/\S|(?: \w+)? \d)|des[i]gn \d|se[e]d 0\d\d\b|iss[u]e #?\d)")
PAGE = re.compile(r"\bdocs/[\w./-]+\.md\b")
BLOCKED_ACTORS = "actors/runtime/shell/observed.cpp"  # when a user wants an actor to be blocked
PRODUCTION_CLOCK = ("actors/runtime/shell/clock.cpp",)


def banned_call(sources):
    def report(source, pattern, why):
        for line, match in source.find(pattern):
            yield Finding(source.path, line, "banned-call", f"{match.group(0).strip(' (')}: {why}")

    for source in sources:
        if not source.is_cpp:
            continue
        if not source.under("tests/system/", BLOCKED_ACTORS, PAUSE):
            yield from report(source, SLEEP, "wait for an event; only tests/system may sleep, and tools may call pause()")
        if not source.under("tools/", "tests/system/"):
            for line, target, _ in source.includes():
                if target.startswith(PAUSE):
                    yield Finding(source.path, line, "banned-call", "pause() is for tools: wait for an event")
        yield from report(source, RANDOM, "draw from random_stream")
        yield from report(source, PRINT, "throws when nothing can be written: print to std::cout or std::cerr")
        yield from report(source, DISTRIBUTION, "differs between libraries: draw from random_stream")
        if not source.path.endswith(("store_actor.cpp", "indexes/query_actor.cpp", "orders_interface.hpp", "reader_interface.hpp", "trace_actor.cpp", "tls_middleman.cpp")):
            yield from report(source, DETACHED, "only the stores, the exports of traces and the middleman have threads of their own")
        if not source.under("tests/"):
            yield from report(source, ENDLESS, "every request has a finite timeout")
        wall = source.under("node/", "tools/", "tests/system/", "tests/interop/", *PRODUCTION_CLOCK)
        if not (wall or (source.under("transport/") and not source.under("transport/sim/"))):
            yield from report(source, CLOCK, "time is an argument, or comes from node_context")


def never_signalled(source):
    """Lines that declare a promise, condition variable or semaphore which is waited for and used in no other way."""
    for line, match in source.find(WAITABLE):
        name, rest = rf"\b{match.group(1)}\b", source.code[match.end():]
        waits = len(re.findall(rf"(?<![.>]){name}{WAITING}", rest))
        if waits and waits == len(re.findall(name, rest)):
            yield line


def disguised_sleep(sources):
    for source in sources:
        if source.is_cpp and source.is_new:
            for line in sorted({line for line, _ in source.find(DISGUISED_SLEEP)}.union(never_signalled(source))):
                yield Finding(source.path, line, "disguised-sleep", "only the time ends this wait: wait for an event, or in tools call pause()")


def own_thread(sources):
    """A thread of its own is outside of supervision, and a simulation cannot decide when it runs."""
    for source in sources:
        if source.is_cpp and source.under("actors/") and source.path not in THREAD_OWNERS:
            for line, match in source.find(THREAD):
                yield Finding(source.path, line, "own-thread",
                              f"{match.group(0)}: use an actor or ordered_work, or give the reason in THREAD_OWNERS")


def unordered_container(sources):
    """Its order depends on addresses and on the library: no machine may let that reach an effect."""
    for source in sources:
        pure = source.under("actors/") and not re.search(r"_actor\.[ch]pp$|^actors/runtime/shell/", source.path)
        if source.is_cpp and source.path != HASH_MAP and (pure or source.under("transport/sim/")):
            for line, match in source.find(UNORDERED):
                yield Finding(source.path, line, "unordered-container", f"{match.group(0)}: use the ordered one, or {HASH_MAP}")


def spdx(sources):
    for source in sources:
        if not source.is_source:
            continue
        head = source.lines()[:2]
        if head and head[0].startswith("#!"):
            head = head[1:]
        if not head or not re.match(r"(//|#) SPDX-License-Identifier: BSD-3-Clause$", head[0]):
            yield Finding(source.path, 1, "spdx", "the first line names the licence: SPDX-License-Identifier: BSD-3-Clause")


def pragma_once(sources):
    for source in sources:
        if source.path.endswith(".hpp") and not re.search(r"^#pragma once$", source.text, re.MULTILINE):
            yield Finding(source.path, 1, "pragma-once", "a header starts with #pragma once")


def unfinished(sources):
    for source in sources:
        for number, line in enumerate(source.lines() if source.is_source else (), 1):
            if UNFINISHED.search(line):
                yield Finding(source.path, number, "unfinished", "finish it, or write it into an issue")


def machine_path(sources):
    for source in sources:
        for number, line in enumerate(source.lines(), 1):
            if MACHINE_PATH.search(line):
                yield Finding(source.path, number, "machine-path", "a path of one machine")


def outside_reference(sources):
    """Comments give the reason themselves or name a page of docs/, as readers have nothing else."""
    known = {source.path for source in sources}
    for source in sources:
        for number, text in source.comments() if source.is_source else ():
            if match := OUTSIDE.search(text):
                yield Finding(source.path, number, "outside-reference", f"'{match.group(0)}': say why, or name a page of docs/")
            for page in PAGE.findall(text):
                if page not in known:
                    yield Finding(source.path, number, "outside-reference", f"'{page}' does not exist")


def doc_link(sources):
    known = {source.path for source in sources}
    folders = {os.path.dirname(path) for path in known}
    for path in list(folders):
        while path:
            folders.add(path)
            path = os.path.dirname(path)
    for source in sources:
        if not source.path.endswith(".md"):
            continue
        text = re.sub(r"```.*?```", lambda match: "\n" * match.group(0).count("\n"), source.text, flags=re.DOTALL)
        for match in re.finditer(r"\[[^\]\n]*\]\(([^)\s]+)\)", text):
            target = match.group(1).split("#")[0]
            if not target or re.match(r"[a-z]+:", target):
                continue
            resolved = os.path.normpath(os.path.join(os.path.dirname(source.path), target))
            if resolved not in known and resolved not in folders:
                line = text.count("\n", 0, match.start()) + 1
                yield Finding(source.path, line, "doc-link", f"'{match.group(1)}' leads nowhere")


def doc_path(sources):
    """A source file that a page of docs/ names in backticks exists."""
    known = {source.path for source in sources}
    for source in sources:
        if not source.under("docs/") or not source.path.endswith(".md"):
            continue
        for number, line in enumerate(source.lines(), 1):
            for match in re.finditer(r"`((?:actors|messages|transport|node|tools|tests)/[\w./-]+\.(?:[ch]pp|fbs|py|cmake))`", line):
                if match.group(1) not in known:
                    yield Finding(source.path, number, "doc-path", f"'{match.group(1)}' does not exist")


RULES = [banned_call, disguised_sleep, own_thread, unordered_container, spdx, pragma_once, unfinished, machine_path,
         outside_reference, doc_link, doc_path]
