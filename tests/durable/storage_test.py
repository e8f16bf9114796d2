# SPDX-License-Identifier: BSD-3-Clause
"""storage_test.py PROGRAMS [CLASS[.TEST]]: the embedded store on disks that are full or lose power."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import threading
import time
import unittest

from cluster_test import LOOPBACK
from durable_node import PATIENCE_S, REPOSITORY, Case, DurableNode, eventually, expect, run, succeeded
from programs import Node
from workers import TOKEN, Worker, make_folder, wait_until_even

OWN_MOUNTS = "OWN_MOUNTS" in os.environ
RELEASE = REPOSITORY / "tests/compat/releases/a6ae209"


class OnFaultyDisk(DurableNode):
    """faulty_disk.cpp says which variables there are."""

    def __init__(self, program, folder, variable):
        # A sanitizer's own library usually has to be the first one.
        sanitizer = f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')} verify_asan_link_order=0"
        prefix = ["env", f"LD_PRELOAD={program.parent}/faulty_disk.so", variable, sanitizer]
        Node.__init__(self, program, folder, prefix=prefix)
        self.program = program


class Storage(Case):
    program_name = "operated"

    def small_disk(self, mib):
        if not OWN_MOUNTS:
            self.skipTest("this user may not mount a small disk")
        disk = self.folder / "disk"
        disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={mib}m", "none", disk)
        self.addCleanup(run, "umount", "--lazy", disk)
        return disk

    def start(self, data="data"):
        return super().start(self.link_to(data).name)

    def link_to(self, data):
        """The log stays outside of a small disk, which would have no room for it."""
        link = self.folder / data.replace("/", "-")
        if "/" in data and not link.exists():
            (self.folder / data).mkdir(exist_ok=True)
            link.symlink_to(self.folder / data)
        return link


def fill_up(disk, left=0):
    """Takes the free space as another program would."""
    with contextlib.suppress(OSError), (disk / "other").open("ab", buffering=0) as file:
        while shutil.disk_usage(disk).free > left:
            file.write(bytes(4096))


class FullDisk(Storage):
    def fill(self, node):
        """Returns the number of actors that have found room. A compaction may free some, so it tries for a while."""
        count = 0
        for _ in range(3):
            while (answer := node.post(f"counter/k{count}/Fill", {"bytes": 100_000}))[0] == 200:
                count += 1
            self.assert_error(answer, 507, "full")
            time.sleep(1.1)
        return count

    def start_with_paced_compactions(self):
        """Compactions take one step for each byte that is written to the descriptor, until it is closed."""
        os.mkfifo(self.folder / "pace")
        pace = os.open(self.folder / "pace", os.O_RDWR | os.O_NONBLOCK)
        node = OnFaultyDisk(self.program, self.link_to("disk/data"), f"COMPACTION_PACE={self.folder}/pace")
        self.addCleanup(node.__exit__)
        return node, pace

    def test_a_worker_starts_on_a_shared_store_that_is_full(self):
        disk = self.small_disk(16)
        worker = Worker(make_folder(self.program, disk / "all"), 1, "embedded", *LOOPBACK)
        worker.log = self.folder / "worker.log"
        self.addCleanup(worker.kill)
        count = self.fill(worker.start(self.program).wait_until_ready())
        for end in (worker.kill, worker.stop):
            end()
            fill_up(disk)
            wait_until_even([worker.start(self.program).wait_until_ready()])
            self.assertIsNotNone(worker.get("counter/k0")["state"])
        for number in range(count):
            worker.command("durable", "delete", "counter", f"k{number}", "--token", TOKEN)
        eventually(lambda: worker.call("counter/new/Fill", {"bytes": 100_000}))

    def test_calls_go_on_while_compactions_lag(self):
        disk = self.small_disk(64)
        node, pace = self.start_with_paced_compactions()
        self.addCleanup(os.close, pace)
        numbers = itertools.count()
        while len(list(disk.glob("data/durable/*.sst"))) < 20:  # From 16 files on, the store slows its writes down.
            node.call(f"counter/k{next(numbers)}/Fill", {"bytes": 100_000})

    def test_deleting_makes_room(self):
        self.small_disk(40)
        node = self.start("disk/data")
        count = self.fill(node)
        self.assertGreater(count, 200)
        for key in range(0, count, 2):
            succeeded(node.request("DELETE", f"counter/k{key}"))
            if key == 20:
                node.__exit__()
                node = self.start("disk/data")
        for key in range(count // 3):
            eventually(lambda key=key: node.call(f"counter/new{key}/Fill", {"bytes": 100_000}))
        kept = [len(node.get(f"counter/k{key}")["state"]["refusal"]) for key in range(1, count, 2)]
        expect(kept, [100_000] * (count // 2))

    def test_deleting_makes_room_when_compactions_lag_behind(self):
        self.small_disk(40)
        node, pace = self.start_with_paced_compactions()
        is_full = threading.Event()

        def feed():
            while not is_full.wait(0.02):
                os.write(pace, b"x")
            os.close(pace)

        threading.Thread(target=feed, daemon=True).start()
        self.addCleanup(is_full.set)
        count = 0
        while (answer := node.post(f"counter/k{count}/Fill", {"bytes": 100_000}))[0] == 200:
            count += 1
        is_full.set()
        self.assert_error(answer, 507, "full")
        for key in range(count):
            succeeded(node.request("DELETE", f"counter/k{key}"))
        for key in range(200):
            eventually(lambda key=key: node.call(f"counter/new{key}/Fill", {"bytes": 100_000}))

    def test_a_call_that_waits_for_a_compaction_ends_when_that_fails(self):
        disk = self.small_disk(40)
        node, pace = self.start_with_paced_compactions()
        with concurrent.futures.ThreadPoolExecutor(1) as caller:
            for key in range(150):
                call = caller.submit(node.post, f"counter/k{key}/Fill", {"bytes": 100_000})
                if not concurrent.futures.wait([call], 2).done:
                    break
            self.assertFalse(call.done(), "RocksDB has never stopped the writes")
            fill_up(disk)
            os.close(pace)
            self.assertIn(call.result()[0], (200, 507))
        expect(node.request("DELETE", "counter/k0")[0], 200)

    def test_a_flood_that_has_filled_the_disk_can_be_removed(self):
        disk = self.small_disk(16)
        node = self.start("disk/data")
        node.call("counter/flood/Flood")
        eventually(lambda: self.assertGreater(node.metric("waiting_messages"), 2000))
        # A node that runs might give its reserve up meanwhile, and fill_up() would take that space, too.
        node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
        fill_up(disk)
        node.process.send_signal(signal.SIGCONT)
        node.wait_for_line("(the disk is full)")
        self.assertIn("removed: ", node.command("durable", "delete", "counter", "flood", "--with-work"))
        eventually(lambda: expect(node.metric("waiting_messages"), 0))

    def test_reads_go_on_when_another_program_takes_even_the_reserve(self):
        disk = self.small_disk(16)
        node = self.start("disk/data")
        for count in itertools.count():
            fill_up(disk)
            if node.post("counter/ada/Add")[0] == 507:
                break
            node.post(f"counter/k{count}/Fill", {"bytes": 100_000})
        for _ in range(2):
            fill_up(disk)
            node.__exit__()
            fill_up(disk)
            node = self.start("disk/data")
            expect((node.get("counter/ada")["state"] or {"count": 0})["count"], count)
            self.assert_error(node.post("counter/ada/Add"), 507)
        (disk / "other").unlink()
        expect(eventually(lambda: node.call("counter/ada/Add"))["count"], count + 1)


class PowerCut(Storage):
    def test_answered_calls_are_synced(self):
        synced = self.folder / "synced"
        synced.mkdir()
        for lives in range(3):
            with OnFaultyDisk(self.program, self.folder / "cut", f"SYNCED_FILES={synced}") as node:
                for count in range(1, 21):
                    expect(node.call("counter/ada/Add")["count"], 20 * lives + count)
            for file in (self.folder / "cut/durable").iterdir():
                copy = synced / str(file.stat().st_ino)
                file.write_bytes(copy.read_bytes() if copy.exists() else b"")
            for copy in synced.iterdir():  # the files are durable as they are now, and inodes are used again
                copy.unlink()
            for file in (self.folder / "cut/durable").iterdir():
                shutil.copy(file, synced / str(file.stat().st_ino))


class Mistakes(Storage):
    def test_a_restore_under_a_running_node_fails_its_calls_and_stays_whole(self):
        store = self.node.folder / "durable"
        self.node.call("counter/ada/Add")
        run(self.program, "durable", "backup", "--data", self.node.folder, self.folder / "copy")
        self.node.call("counter/ada/Add")
        store.rename(self.folder / "replaced")
        shutil.copytree(self.folder / "copy", store)
        self.assert_error(self.node.post("counter/ada/Add"), 503)
        self.node.wait_for_line("(removed or replaced)")
        self.node.stop()
        expect(self.start().call("counter/ada/Add")["count"], 2)

    @unittest.skipUnless(os.geteuid() == 0 and "--map-root-user" not in os.environ.get("OWN_MOUNTS", ""), "needs root")
    def test_a_command_of_root_leaves_the_files_to_their_owner(self):
        self.node.stop()
        run("chown", "-R", "65534", self.node.folder)
        run(self.program, "durable", "pause", "counter", "--data", self.node.folder)
        expect({file.stat().st_uid for file in (self.node.folder / "durable").iterdir()}, {65534})


class Programs(Storage):
    def test_a_node_in_a_global_variable_ends_with_its_process(self):
        for count in (1, 2):
            expect(run(self.programs / "global_node", self.folder / "global"), f"{count}\n")

    def test_a_program_that_a_task_starts_inherits_no_descriptors(self):
        seen = self.folder / "seen"
        with contextlib.closing(self.node.connect()):
            line = f"ls -l /proc/self/fd >{seen}.new && mv {seen}.new {seen}"
            self.node.call("counter/ada/StartProgram", {"line": line})
            eventually(lambda: expect(seen.exists(), True))
        descriptors = [line.split()[-3::2] for line in seen.read_text().splitlines() if "->" in line]
        expect([target for number, target in descriptors if int(number) > 2 and not target.startswith("/proc/")], [])


class Migration(Storage):
    """The bank of 0.3.0 was killed, so its journal has commits that LMDB lacks."""

    program_name = "bank"

    def unpack(self, name):
        with tarfile.open(RELEASE / "durable.tar.gz") as archive:
            archive.extractall(self.folder / "unpacked")
        shutil.copytree(self.folder / "unpacked/bank", self.folder / name, dirs_exist_ok=True)
        return self.folder / name / "durable"

    def check(self, node, store, version):
        actors = json.loads((RELEASE / "durable.json").read_text())["bank"]["contents"]["actors"]
        wanted = {path: actor["state"] for path, actor in actors.items()}
        eventually(lambda: expect({path: node.get(path)["state"] for path in wanted}, wanted))
        expect((store / "format").read_text(), f"troupe durable actors {version}\n")

    def test_kills_during_the_migration_lose_nothing(self):
        store = self.unpack("old")
        for wanted in ("commits", "MANIFEST-*", "*.sst", "format.next"):
            command = [self.program, "node", "--no-repl", "--data", store.parent, "--log", "off"]
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
                deadline = time.monotonic() + PATIENCE_S
                while not any(store.glob(wanted)) and (store / "data.mdb").exists() and time.monotonic() < deadline:
                    pass
                process.kill()
        self.check(self.start("old"), store, 4)
        self.assertFalse((store / "journal").exists())

    def test_a_backup_of_an_old_store_keeps_its_format_until_it_is_restored(self):
        store = self.unpack("old")
        run(self.program, "durable", "backup", "--data", store.parent, self.folder / "copy")
        expect((self.folder / "copy/format").read_text(), "troupe durable actors 1\n")
        shutil.rmtree(store)
        shutil.copytree(self.folder / "copy", store)
        self.check(self.start("old"), store, 4)

    def test_damage_to_the_journal_is_refused(self):
        store = self.unpack("old")
        with (store / "journal").open("r+b") as file:
            os.pwrite(file.fileno(), b"damage", 14)
        with self.assertRaisesRegex(RuntimeError, "journal has a wrong checksum"):
            self.start("old")
        (store / "journal").unlink()
        with self.assertRaisesRegex(RuntimeError, "journal is missing"):
            self.start("old")

    def test_without_room_the_store_stays_as_it_is(self):
        disk = self.small_disk(4)
        store = self.unpack("disk/old")
        for left in (0, 200_000):
            fill_up(disk, left)
            with self.start("disk/old") as node:
                node.wait_for_line("(the migration has failed)")
                expect(node.get("account/late")["state"]["total"], 5)
            names = sorted(file.name for file in store.iterdir())
            expect(names, ["data.commits", "data.mdb", "format", "journal", "lock.mdb"])
            (disk / "other").unlink()
        self.check(self.start("disk/old"), store, 4)


def use_own_mounts():
    """Starts this script again in a namespace in which it can mount disks that nobody else sees."""
    unshare = ["unshare", "--mount"] if os.geteuid() == 0 else ["unshare", "--mount", "--map-root-user"]
    if not OWN_MOUNTS and subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode == 0:
        environment = os.environ | {"OWN_MOUNTS": " ".join(unshare)}
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], environment)


if __name__ == "__main__":
    use_own_mounts()
    Case.main()
