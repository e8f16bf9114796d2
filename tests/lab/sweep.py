#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Plays each scenario with as many seeds as it can afford: sweep.py TROUPE OUT SCENARIO...

The first seed comes from the commit, so each commit tries other schedules; TROUPE_FIRST_SEED chooses another one. The
cost of a scenario is the number of events in that seed. Unlike time, it is the same on every machine.
"""

import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys

import tomllib

EVENTS_PER_SCENARIO = 280_000  # about two seconds
SEEDS_MIN = 6
SEEDS_MAX = 50
SCHEDULES_MIN = 2_000


def first_seed():
    if "TROUPE_FIRST_SEED" in os.environ:
        return int(os.environ["TROUPE_FIRST_SEED"])
    command = ["git", "-c", "safe.directory=*", "-C", os.path.dirname(__file__), "rev-parse", "HEAD"]
    commit = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return int(commit[:7], 16) if commit else 1


def sweep(troupe, out, scenario, first):
    """Returns the number of schedules, and what is to be said if the scenario did not hold."""

    def play(seeds, *flags):
        command = [troupe, "lab", "sweep", scenario, "--seeds", seeds, "--jobs", "1", "--out", out, *flags]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    # A scenario that shows a defect need not show it with every seed, so it keeps those that are known to.
    if tomllib.loads(pathlib.Path(scenario).read_text()).get("expect") == "fail":
        first = 1
    probe = play(str(first), "--json")
    if not probe.stdout:
        return 0, f"{scenario}: exit code {probe.returncode}\n{probe.stderr}"
    count = min(max(EVENTS_PER_SCENARIO // max(json.loads(probe.stdout)["events"], 1), SEEDS_MIN), SEEDS_MAX)
    played = play(f"{first}..{first + count - 1}")
    if played.returncode != 0:
        return count, f"{scenario}: exit code {played.returncode}\n{played.stdout}{played.stderr}"
    return count, ""


def main():
    troupe, out, *scenarios = sys.argv[1:]
    first = first_seed()
    print(f"TROUPE_FIRST_SEED={first}", flush=True)
    os.nice(10)  # tests with deadlines run beside this one
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda scenario: sweep(troupe, out, scenario, first), scenarios))
    failures = [failure for _, failure in results if failure]
    schedules = sum(count for count, _ in results)
    print(*failures, f"{len(scenarios)} scenarios, {schedules} schedules, {len(failures)} failed", sep="\n")
    if schedules < SCHEDULES_MIN:
        print(f"fewer than {SCHEDULES_MIN} schedules")
    return 1 if failures or schedules < SCHEDULES_MIN else 0


if __name__ == "__main__":
    sys.exit(main())
