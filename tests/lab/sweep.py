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


def first_seed_of(scenario, first):
    """A scenario that shows a defect need not show it with every seed, so it keeps those that are known to."""
    return 1 if tomllib.loads(pathlib.Path(scenario).read_text()).get("expect") == "fail" else first


def seed_counts(costs):
    """The costs differ from commit to commit. If they leave too few schedules, each scenario may cost more."""
    for budget in range(EVENTS_PER_SCENARIO, 10 * EVENTS_PER_SCENARIO, EVENTS_PER_SCENARIO // 10):
        counts = [min(max(budget // max(cost, 1), SEEDS_MIN), SEEDS_MAX) for cost in costs]
        if sum(counts) >= SCHEDULES_MIN:
            break
    return counts


def main():
    troupe, out, *scenarios = sys.argv[1:]
    first = first_seed()
    print(f"TROUPE_FIRST_SEED={first}", flush=True)

    def play(scenario, count, *flags):
        start = first_seed_of(scenario, first)
        seeds = f"{start}..{start + count - 1}"
        command = [troupe, "lab", "sweep", scenario, "--seeds", seeds, "--jobs", "1", "--out", out, *flags]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def cost_of(scenario):
        report = play(scenario, 1, "--json").stdout
        return json.loads(report)["events"] if report else 0  # the sweep below says what is wrong

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        counts = seed_counts(list(pool.map(cost_of, scenarios)))
        results = list(pool.map(play, scenarios, counts))
    failures = [
        f"{scenario}: exit code {result.returncode}\n{result.stdout}{result.stderr}"
        for scenario, result in zip(scenarios, results, strict=True)
        if result.returncode != 0
    ]
    schedules = sum(counts)
    print(*failures, f"{len(scenarios)} scenarios, {schedules} schedules, {len(failures)} failed", sep="\n")
    if schedules < SCHEDULES_MIN:
        print(f"fewer than {SCHEDULES_MIN} schedules")
    return 1 if failures or schedules < SCHEDULES_MIN else 0


if __name__ == "__main__":
    sys.exit(main())
