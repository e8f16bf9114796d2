# SPDX-License-Identifier: BSD-3-Clause
"""database_test.py PROGRAMS [CLASS[.TEST]]: workers on a database that goes back, is another one, or is shared.

The variable PROMOTIONS says how often a standby is promoted.
"""

import contextlib
import http.client
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import patch

from cluster_test import LOOPBACK, ClusterCase, free_port, published_port
from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect, run
from workers import PASSWORD, Worker, make_folder, wait_until_even

POOL_MODES = ("session", "transaction")
ACCOUNTS = [f"k{number}" for number in range(40)]


class DatabaseCase(ClusterCase):
    def refusal_of(self, worker):
        expect(worker.start(self.bank).process.wait(PATIENCE_S), 1)
        return worker.log.read_text()[worker.log_start :]

    def accept_loss(self):
        self.enterContext(patch.dict(os.environ, TROUPE_DURABLE_ACCEPT_LOSS="true"))

    def lone_worker(self, url, name="own"):
        (self.folder / name).mkdir()
        flags = ("--listen", f"127.0.0.1:{free_port()}", *LOOPBACK[2:])
        worker = Worker(make_folder(self.bank, self.folder / name / "original"), 1, url, *flags)
        self.addCleanup(lambda: worker.kill())
        return worker

    def start_pooler(self, server, more=""):
        """Returns a function that gives the URL of the pool with a mode."""
        program = shutil.which("pgbouncer", path=os.environ["PATH"] + ":/usr/sbin")
        settings = server.folder / "pool.ini"
        (server.folder / "users").write_text('"postgres" ""\n"bank" ""\n')
        pools = (f"{mode} = host={server.folder} dbname=postgres pool_mode={mode} pool_size=3\n" for mode in POOL_MODES)
        settings.write_text(
            f"[databases]\n{''.join(pools)}"
            + f"[pgbouncer]\nunix_socket_dir = {server.folder}\nauth_type = trust\nauth_file = {server.folder}/users\n"
            + more
        )
        owner = (server.folder / "data").stat()  # the pooler refuses to run as root, too
        pool = subprocess.Popen([program, "-q", settings], user=owner.st_uid, group=owner.st_gid)
        self.addCleanup(lambda: (pool.kill(), pool.wait()))
        return lambda mode: server.url.replace("/postgres?", f"/{mode}?") + "&port=6432"


class Rollbacks(DatabaseCase):
    def open_accounts(self):
        for key in ACCOUNTS:
            self.workers[0].call(f"account/{key}/Deposit", {"amount": 1000})

    @contextlib.contextmanager
    def paying(self):
        """Gives a function that waits for some further payments."""
        paid, stop = [], threading.Event()

        def pay(worker):
            while not stop.wait(0.002):
                payment = {"to": random.choice(ACCOUNTS), "amount": random.randint(1, 9)}
                with contextlib.suppress(OSError, http.client.HTTPException):
                    if worker.post(f"account/{random.choice(ACCOUNTS)}/Pay", payment)[0] == 200:
                        paid.append(payment)

        def wait_for_payments():
            before = len(paid)
            eventually(lambda: self.assertGreater(len(paid), before + 30))

        with ThreadPoolExecutor(6) as threads:
            payers = [threads.submit(pay, worker) for worker in 2 * self.workers]
            try:
                yield wait_for_payments
            finally:
                stop.set()
            for payer in payers:
                payer.result()

    def check_after_restart(self, total):
        """Only new processes show what the store has."""
        for worker in self.workers:
            worker.kill()
            worker.start(self.bank)
        wait_until_even([worker.wait_until_ready() for worker in self.workers])
        eventually(lambda: expect(sum(self.workers[0].totals().values()), total))

    def test_promoting_a_standby_that_lags_conserves_the_money(self):
        promotions = int(os.environ.get("PROMOTIONS", "2"))
        self.accept_loss()
        self.server = self.start_server("-c", "fsync=off", name="a")
        folders = [self.folder / "a", self.folder / "b"]
        workers = self.start_workers(store=f"{self.server.url},{folders[1]}")
        self.open_accounts()
        with self.paying() as wait_for_payments:
            for done in range(1, promotions + 1):
                standby = self.server.new_standby(folders[done % 2])
                self.addCleanup(standby.kill)
                wait_for_payments()
                standby.kill(signal.SIGINT)
                wait_for_payments()
                self.server.kill()
                self.server = standby
                standby.start()
                expect(standby.sql("SELECT pg_promote()"), "t")
                # These calls are answered after the loss, so none of them may get lost.
                for key in ACCOUNTS:
                    eventually(lambda: workers[done % 3].call(f"account/{key}/Deposit", {"amount": 1}, f"{done}"))  # noqa: B023
        self.assertGreaterEqual(min(worker.metric("store_rollbacks_total") for worker in workers), promotions)
        workers[0].wait_for_line(r"(gone back in time.* after 2\d+-\d\d-\d\d [\d:]+ UTC may be lost)")
        self.check_after_restart(len(ACCOUNTS) * (1000 + promotions))

    def test_restoring_a_dump_under_running_workers_conserves_the_money(self):
        workers = self.start_workers()
        self.open_accounts()
        with self.paying() as wait_for_payments:
            wait_for_payments()
            dump = run("pg_dump", "--clean", self.server.url)
            wait_for_payments()
            eventually(lambda: self.server.sql(dump))  # dropping the tables may lose a deadlock
            for worker in workers:
                worker.wait_for_line("(gone back in time)")
            wait_for_payments()
        self.check_after_restart(len(ACCOUNTS) * 1000)

    def test_a_crash_of_the_server_is_no_loss(self):
        workers = self.start_workers()
        self.open_accounts()
        with self.paying() as wait_for_payments:
            wait_for_payments()
            self.server.kill()
            self.server.start()
            wait_for_payments()
        expect([worker.metric("store_rollbacks_total") for worker in workers], [0, 0, 0])

    def test_a_start_notices_commits_that_a_damaged_log_has_lost(self):
        server = self.start_server()
        worker = self.lone_worker(server.url)
        worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5})
        file, at = server.sql("SELECT * FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())").split("|")
        worker.call("account/ada/Deposit", {"amount": 1})
        worker.kill()
        server.kill()
        with (server.folder / "data/pg_wal" / file).open("r+b") as log:
            os.pwrite(log.fileno(), b"damaged!", int(at))
        server.start()
        self.assertRegex(self.refusal_of(worker), "lacks commits.*delete .*worker-1.bookmark.*durable.accept_loss")
        self.accept_loss()
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 5})
        worker.wait_for_line("(lacks commits)", worker.log_start)


class ForgottenTransactions(DatabaseCase):
    """Damage to pg_xact undoes the second of two deposits. The worker's last commit stays."""

    def setUp(self):
        super().setUp()
        self.server = self.start_server("-c", "autovacuum=off")
        self.worker = self.lone_worker(self.server.url)
        self.worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5})
        self.skip_ids(2048)
        self.server.sql("CHECKPOINT")
        self.worker.call("account/ada/Deposit", {"amount": 1})
        newest = "SELECT max(xmin::text::int) FROM troupe_{} WHERE position('ada' IN key) > 0"
        self.ids = [int(self.server.sql(newest.format(table))) for table in ("records", "witnesses")]
        self.skip_ids(2048)

    def skip_ids(self, count):
        loop = f"FOR i IN 1..{count} LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP"
        self.server.sql(f"SET synchronous_commit = off; DO $$ BEGIN {loop}; END $$")

    def next_id(self):
        return int(self.server.sql("SELECT pg_current_xact_id()"))

    def wait_for_copy(self, committed):
        is_copied = f"SELECT bool_or(committed @> {committed}::bigint) FROM troupe_transactions"
        eventually(lambda: expect(self.server.sql(is_copied), "t"))

    def drop_hint_bits(self):
        self.server.kill()
        self.server.start()

    def forget(self, ids):
        """Toggles the bit that says that each of these transactions has committed."""
        self.server.kill(signal.SIGINT)
        states = self.server.folder / "data/pg_xact/0000"
        content = bytearray(states.read_bytes())
        for each in ids:
            content[each // 4] ^= 1 << 2 * (each % 4)
        states.write_bytes(content)
        self.server.start()

    def expect_damaged_record(self):
        self.server.sql("TRUNCATE troupe_transactions")
        self.worker.start(self.bank).wait_until_ready()
        eventually(lambda: self.assertIn("damaged", str(self.worker.post("account/ada/Balance")[1])))

    def test_the_loss_of_a_record_with_its_witness_is_refused_until_it_is_accepted(self):
        self.worker.stop()
        self.drop_hint_bits()
        self.forget(self.ids)
        self.assertRegex(self.refusal_of(self.worker), "pg_xact is damaged.*TRUNCATE troupe_transactions")
        with self.assertRaisesRegex(AssertionError, "pg_xact is damaged"):
            run(self.bank, "durable", "check", "--store", self.server.url)
        self.server.sql("TRUNCATE troupe_transactions")
        expect(self.worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 5})

    def test_an_old_sector_and_an_old_file_are_checked_too(self):
        for _ in range(5):  # One copy takes at most 64 sectors.
            self.skip_ids(52 * 2048)
            self.wait_for_copy(self.next_id())
        self.worker.stop()
        first = self.ids[0] // 2048 * 2048
        width = f"SELECT upper(committed) - lower(committed) FROM troupe_transactions WHERE sector = {first // 2048}"
        expect(self.server.sql(width), "1")
        self.skip_ids(2**19)  # The server itself needs the newest file.
        self.forget(range(first, first + 2048))
        self.assertIn("pg_xact is damaged: it has undone", self.refusal_of(self.worker))
        self.forget(range(first, first + 2048))
        self.server.kill(signal.SIGINT)
        os.truncate(self.server.folder / "data/pg_xact/0000", 8192)
        self.server.start()
        self.assertRegex(self.refusal_of(self.worker), "pg_xact is damaged: .*could not access.*TRUNCATE")

    def test_a_sector_is_checked_although_the_worker_dies_just_behind_it(self):
        self.skip_ids(2048 - self.next_id() % 2048)
        self.worker.call("account/bob/Deposit", {"amount": 1})
        first = self.next_id() // 2048 * 2048
        self.skip_ids(2040 - self.next_id() % 2048)
        for _ in range(20):
            self.worker.call("account/bob/Deposit", {"amount": 1})
        self.worker.kill()
        self.drop_hint_bits()
        self.forget(range(first, first + 2048))
        self.assertIn("pg_xact is damaged", self.refusal_of(self.worker))

    def test_a_slow_transaction_is_copied_when_it_ends(self):
        command = ["psql", "-XqAt", self.server.url]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as slow:
            print("BEGIN; SELECT pg_current_xact_id();", file=slow.stdin, flush=True)
            slow_id = int(slow.stdout.readline())
            self.skip_ids(4096)
            self.wait_for_copy(self.next_id())
            print("COMMIT;", file=slow.stdin)
        self.wait_for_copy(slow_id)

    def test_a_running_worker_waits_until_the_damage_is_mended(self):
        self.wait_for_copy(self.ids[1])
        self.forget(self.ids)
        self.worker.wait_for_line("(pg_xact is damaged)")
        self.forget(self.ids)
        expect(eventually(lambda: self.worker.call("account/ada/Balance")), {"total": 6})

    def test_a_dump_does_not_describe_another_server(self):
        self.worker.stop()
        other = self.start_server(name="other")
        other.sql(run("pg_dump", self.server.url))
        self.worker.store = other.url
        expect(self.worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 6})
        self.worker.stop()
        expect(other.sql("SELECT bool_and(xmin = noted_by) FROM troupe_transactions"), "t")

    # The next tests empty the copy, as a running worker does not look at it.

    def test_a_witness_that_was_read_reveals_the_loss_of_both_ids(self):
        self.worker.call("account/bob/Deposit", {"amount": 1})
        first = self.next_id()
        self.worker.call("account/ada/Deposit", {"amount": 1})
        end = self.next_id()
        self.worker.call("account/bob/Deposit", {"amount": 1})
        self.worker.stop()
        self.forget(range(first + 1, end))
        self.expect_damaged_record()

    def test_a_witness_reveals_the_loss_of_its_record(self):
        self.worker.stop()
        self.drop_hint_bits()
        self.forget(self.ids[:1])
        self.expect_damaged_record()

    def test_a_record_reveals_the_loss_of_its_witness(self):
        self.worker.stop()
        self.drop_hint_bits()
        self.forget(self.ids[1:])
        self.expect_damaged_record()


class Writers(DatabaseCase):
    """Slow commits let the jobs of 200 callers pile up, so that the further writers get groups."""

    def setUp(self):
        super().setUp()
        self.server = self.start_server("-c", "commit_delay=100000", "-c", "commit_siblings=0")
        self.server.sql("CREATE ROLE bank LOGIN; CREATE SCHEMA AUTHORIZATION bank")
        self.enterContext(patch.dict(os.environ, TROUPE_DURABLE_STORE_CONNECTIONS="3", TROUPE_DURABLE_HTTP_THREADS="4"))
        self.worker = self.lone_worker(self.server.url.replace("//postgres", "//bank"))
        wait_until_even([self.worker.start(self.bank).wait_until_ready()])
        self.rounds = 0

    def deposit_to_all(self, meanwhile=lambda: None):
        """Returns the number of the worker's connections."""
        self.rounds += 1
        with contextlib.ExitStack() as stack:
            callers = [stack.enter_context(contextlib.closing(self.worker.connect())) for _ in range(200)]
            for key, caller in enumerate(callers):
                caller.request("POST", f"/api/v1/durable/account/{key}/Deposit", '{"amount": 1}')
            meanwhile()
            expect({caller.getresponse().read() for caller in callers}, {b'{"total":%d}\n' % self.rounds})
        return self.connections()

    def connections(self):
        return int(self.server.sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'bank'"))

    def test_each_call_happens_once_although_all_connections_break(self):
        self.assertIn(3, (self.deposit_to_all() for _ in range(30)))
        expect(self.deposit_to_all(), 3)
        cut = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'bank'"
        self.deposit_to_all(lambda: self.server.sql(cut))
        self.worker.kill()
        wait_until_even([self.worker.start(self.bank).wait_until_ready()])
        self.deposit_to_all()

    def test_a_busy_worker_gives_connections_back_to_a_server_that_has_few_left(self):
        self.assertIn(3, (self.deposit_to_all() for _ in range(30)))
        self.server.sql("ALTER ROLE bank CONNECTION LIMIT 2")
        self.assertIn(1, (self.deposit_to_all() for _ in range(100)))
        expect(self.worker.metric("failed_commits_total"), 0)

    def test_a_busy_worker_lets_another_client_into_a_full_pool(self):
        self.worker.stop()
        self.worker.store = self.start_pooler(self.server)("session").replace("//postgres", "//bank")
        wait_until_even([self.worker.start(self.bank).wait_until_ready()])
        self.assertIn(3, (self.deposit_to_all() for _ in range(30)))
        other = self.enterContext(subprocess.Popen(["psql", "-Xqc", "BEGIN", self.worker.store]))
        self.addCleanup(other.kill)
        self.assertTrue(any(self.deposit_to_all() and other.poll() == 0 for _ in range(100)))

    def test_a_damaged_key_fails_no_other_call(self):
        path, one = "account/ada/Deposit", {"amount": 1}
        self.worker.call(path, one, "old")
        self.worker.stop()
        self.server.sql("""
            SET ROLE bank;
            CREATE TABLE damaged AS SELECT key FROM troupe_records WHERE get_byte(key, 0) = ascii('r');
            CREATE FUNCTION is_intact(bytea) RETURNS bool LANGUAGE plpgsql AS
              'BEGIN IF $1 IN (TABLE damaged) THEN RAISE data_corrupted; END IF; RETURN true; END';
            CREATE POLICY checksums ON troupe_records USING (is_intact(key));
            ALTER TABLE troupe_records ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY""")
        wait_until_even([self.worker.start(self.bank).wait_until_ready()])
        self.assertIn("the store is damaged", str(self.worker.post(path, one, "old")))
        for total in range(2, 12):  # So many new keys begin a sweep, which meets the damage.
            expect(self.worker.call(path, one, str(total)), {"total": total})
        eventually(lambda: self.assertIn("keys and flows cannot be erased", self.worker.log.read_text()))

    def test_idle_connections_close_and_one_is_enough(self):
        expect([self.worker.metric("parallelism", each) for each in ("store_connections", "http_threads")], [3, 4])
        self.assertTrue(any(self.deposit_to_all() > 1 for _ in range(30)))
        eventually(lambda: expect(self.connections(), 1))
        self.server.sql("ALTER ROLE bank CONNECTION LIMIT 1")
        log = self.server.folder.with_suffix(".log")
        self.assertTrue(any(self.deposit_to_all() and "too many connections" in log.read_text() for _ in range(30)))
        expect(self.worker.metric("failed_commits_total"), 0)


class Identity(DatabaseCase):
    def test_a_worker_refuses_an_empty_store_and_another_one(self):
        (worker,) = self.start_workers(1)
        worker.call("account/ada/Deposit", {"amount": 5})
        worker.stop()
        dump = run("pg_dump", self.server.url)
        self.server.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        self.assertIn("it is empty, but this folder has used the store", self.refusal_of(worker))
        expect(self.server.sql("SELECT count(*) FROM pg_tables WHERE tablename LIKE 'troupe%'"), "0")
        self.server.sql(dump)
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 5})
        worker.stop()

        other = Worker(self.original, 2, self.start_server(name="other").url, *LOOPBACK)
        self.addCleanup(other.start(self.bank).kill)
        other.wait_until_ready().stop()
        worker.store = other.store
        self.assertIn("this is another store", self.refusal_of(worker))
        worker.flags += ("--new-store",)
        worker.store += "&user=mistyped"
        self.refusal_of(worker)
        self.assertTrue((worker.folder / "store.id").exists())
        worker.store = other.store
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 0})
        expect((worker.folder / "store.id").read_text(), (other.folder / "store.id").read_text())

    def test_running_workers_wait_while_the_store_is_empty(self):
        (worker,) = self.start_workers(1)
        worker.call("account/ada/Deposit", {"amount": 5})
        dump = run("pg_dump", "--data-only", "--table", "troupe_records|troupe_witnesses", self.server.url)
        self.server.sql("TRUNCATE troupe_leases, troupe_records, troupe_witnesses")
        worker.wait_for_line("(the store is empty or another one now)")
        self.server.sql(dump)
        expect(eventually(lambda: worker.call("account/ada/Balance")), {"total": 5})

    def test_a_store_belongs_to_one_cluster_until_another_adopts_it(self):
        (worker,) = self.start_workers(1)
        worker.call("account/ada/Deposit", {"amount": 5})
        stranger = self.lone_worker(self.server.url)
        self.assertIn("belongs to another cluster", self.refusal_of(stranger))
        with self.assertRaisesRegex(RuntimeError, "in use by worker-1"):
            DurableNode(self.bank, self.folder / "node", "--store", self.server.url)
        self.assertIn("another process uses it", stranger.order("adopt", "--store", self.server.url).stderr)
        worker.stop()
        stranger.obey("adopt", "--store", self.server.url)
        expect(stranger.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 5})
        self.assertIn("belongs to another cluster", self.refusal_of(worker))

    def test_a_worker_that_cannot_note_its_store_creates_none(self):
        server = self.start_server()
        worker = self.lone_worker(server.url)
        read_only = 'mount --bind "$0" "$0"; mount -o remount,ro,bind "$0"; exec "$@"'
        worker.prefix = ("unshare", "-m" if os.geteuid() == 0 else "-rm", "sh", "-ec", read_only, worker.folder)
        self.assertIn("durable create", self.refusal_of(worker))
        expect(server.sql("SELECT count(*) FROM pg_tables WHERE tablename LIKE 'troupe%'"), "0")
        run(self.bank, "durable", "create", "--store", server.url)
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5}), {"total": 5})
        worker.stop()
        with self.assertRaisesRegex(AssertionError, "has a store already"):
            run(self.bank, "durable", "create", "--store", server.url)
        server.sql("TRUNCATE troupe_leases, troupe_records, troupe_witnesses")
        self.assertIn("durable create", self.refusal_of(worker))
        worker.flags += ("--new-store",)
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Balance"), {"total": 0})

    def test_nor_does_a_node_without_a_data_directory(self):
        server = self.start_server()
        start = (self.bank, "node", "--in-memory", "--api", "off", "--store", server.url)
        with self.assertRaisesRegex(AssertionError, "without a data directory.*durable create"):
            run(*start)
        run(self.bank, "durable", "create", "--store", server.url)
        run(*start)

    def test_a_folder_knows_where_its_actors_were_moved(self):
        data, url, empty = self.folder / "node", self.start_server().url, self.start_server(name="empty").url
        with DurableNode(self.bank, data) as node:
            node.call("account/ada/Deposit", {"amount": 5})
        run(self.bank, "durable", "copy", data, url)
        (data / "durable").rename(self.folder / "aside")
        with self.assertRaisesRegex(RuntimeError, "it is empty, but this folder has used"):
            DurableNode(self.bank, data, "--store", empty)
        with DurableNode(self.bank, data, "--store", url) as node:
            expect(node.call("account/ada/Balance"), {"total": 5})
        with self.assertRaisesRegex(AssertionError, "restore the backup first"):
            run(self.bank, "durable", "copy", self.folder / "aside", empty)

    def test_commands_refuse_the_store_that_workers_have_left_behind(self):
        worker = self.lone_worker("embedded")
        worker.start(self.bank).wait_until_ready().stop()
        run(self.bank, "durable", "backup", "--data", worker.folder, self.folder / "first")
        worker.store, worker.flags = self.start_server().url, (*worker.flags, "--new-store")
        worker.start(self.bank).wait_until_ready().stop()
        for words in (("backup", self.folder / "second"), ("check",), ("pause", "account", "ada")):
            with self.assertRaisesRegex(AssertionError, "use PostgreSQL"):
                run(self.bank, "durable", *words, "--data", worker.folder)
        backup = [self.bank, "durable", "backup", "--data", "postgresql://a:secret@b/c", self.folder / "third"]
        said = subprocess.run(backup, capture_output=True, text=True, check=False).stderr
        expect(("pg_dump" in said, "secret" in said), (True, False))

    def test_a_single_node_refuses_an_empty_store_too(self):
        server = self.start_server()
        with DurableNode(self.bank, self.folder / "node", "--store", server.url) as node:
            node.call("account/ada/Deposit", {"amount": 5})
        server.sql("DROP TABLE troupe_format, troupe_leases, troupe_records")
        with self.assertRaisesRegex(RuntimeError, "it is empty.*delete .*store.id"):
            DurableNode(self.bank, self.folder / "node", "--store", server.url)


class Servers(DatabaseCase):
    def start_on_tcp(self, *options):
        self.port = free_port()
        return self.start_server("-c", "listen_addresses=127.0.0.1", "-p", str(self.port), *options)

    def start_server(self, *options, name="server"):
        server = super().start_server(*options, name=name)
        if "-p" in options:
            server.url += f"&port={self.port}"
        return server

    def test_an_idle_cluster_writes_a_few_rows_a_second(self):
        self.start_workers(2)
        versions = "SELECT name || xmin FROM troupe_leases WHERE name NOT LIKE 'newcomer/%'"
        before = set(self.server.sql(versions).split())
        time.sleep(3.5)
        self.assertIn(len(set(self.server.sql(versions).split()) - before), range(3, 8))
        wait_until_even(self.workers)

    def test_a_slow_link_moves_no_shard(self):
        server = self.start_on_tcp()
        link = self.enterContext(published_port(self.port))
        url = f"postgresql://postgres:{PASSWORD}@127.0.0.1:{link.server_address[1]}/postgres"
        workers = self.start_workers(2, store=url)
        epochs = "SELECT sum(epoch) FROM troupe_leases WHERE name ~ '^(shard-|worker/|controller)'"
        before = server.sql(epochs)
        link.delay_s, until = 0.5, time.monotonic() + 20

        def pay(key):
            statuses = set()
            while time.monotonic() < until:
                statuses.add(workers[0].post(f"account/{key}-{random.random()}/Deposit", {"amount": 1})[0])
            return statuses

        with ThreadPoolExecutor(8) as callers:
            statuses = set().union(*callers.map(pay, range(8)))
        expect(server.sql(epochs), before)
        expect(statuses - {503}, {200})  # On this link a call takes about 8 s, so some run into the limit of 10 s.
        self.assertIn("the store answers slowly", workers[1].log.read_text())

    def test_a_role_needs_a_schema_and_a_publication_does_no_harm(self):
        server = self.start_server("-c", "wal_level=logical")
        server.sql("CREATE ROLE bank LOGIN; CREATE PUBLICATION everything FOR ALL TABLES")
        worker = self.lone_worker(server.url.replace("//postgres:", "//bank:"))
        self.assertIn("CREATE SCHEMA AUTHORIZATION", self.refusal_of(worker))
        server.sql("CREATE SCHEMA AUTHORIZATION bank")
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5}), {"total": 5})

    def test_a_worker_waits_for_a_free_connection_and_names_the_error_of_each_host(self):
        server = self.start_on_tcp()
        server.sql(f"CREATE ROLE bank LOGIN PASSWORD '{PASSWORD}' CONNECTION LIMIT 0; CREATE SCHEMA AUTHORIZATION bank")
        hosts = f"127.0.0.1:{free_port()},127.0.0.1:{self.port}/postgres"
        worker = self.lone_worker(f"postgresql://bank:wrong@{hosts}")
        worker.start(self.bank).wait_for_line("(Connection refused; .*password authentication failed)")
        worker.stop()
        worker.store = f"postgresql://bank:wrong@127.0.0.1:{self.port}/postgres"
        self.assertNotIn("waits", self.refusal_of(worker))
        worker.store = worker.store.replace("wrong", PASSWORD)
        worker.start(self.bank).wait_for_line("(too many connections)")
        server.sql("ALTER ROLE bank CONNECTION LIMIT -1")
        worker.wait_until_ready()

        failures = lambda: server.folder.with_suffix(".log").read_text().count("password authentication failed")  # noqa: E731
        before = failures()
        server.sql("ALTER ROLE bank PASSWORD 'new'")
        server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'bank'")
        eventually(lambda: self.assertGreater(failures(), before))
        time.sleep(3)
        self.assertLessEqual(failures() - before, 5)

    def test_a_pool_for_transactions_is_refused_and_one_for_sessions_works(self):
        server = self.start_server()
        url = self.start_pooler(server)
        worker = self.lone_worker(url("transaction"))
        self.assertIn("pooler in transaction mode", self.refusal_of(worker))
        expect(run("psql", "-XAt", "-c", "SHOW enable_seqscan", url("transaction")), "on\n")
        worker.store = url("session")
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5}), {"total": 5})

    def test_a_pool_for_transactions_that_goes_round_is_refused(self):
        url = self.start_pooler(self.start_server(), "server_round_robin = 1\n")("transaction")
        eventually(lambda: run("psql", "-Xc", "SELECT", url))
        worker = self.lone_worker(url)
        for size in (2, 3):
            with ThreadPoolExecutor(size) as clients:
                list(clients.map(lambda _: run("psql", "-Xc", "SELECT pg_sleep(0.3)", url), range(size)))
            self.assertIn("pooler in transaction mode", self.refusal_of(worker))
            expect({run("psql", "-XAtc", "SHOW enable_seqscan", url) for _ in range(size)}, {"on\n"})

    def test_status_knows_of_a_full_disk(self):
        workers = self.start_workers(2)
        self.server.sql("""
            CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';
            CREATE TRIGGER fills BEFORE INSERT ON troupe_records FOR EACH ROW EXECUTE FUNCTION fill()""")
        expect(workers[0].post("account/ada/Deposit", {"amount": 5})[0], 507)
        eventually(lambda: self.assertIn("the disk of the store is full", workers[1].order("status").stdout))
        expect(workers[1].order("status").returncode, 3)

    def test_status_knows_of_commits_that_keep_failing(self):
        (worker,) = self.start_workers(1)
        self.server.sql("ALTER TABLE troupe_records ADD CONSTRAINT refuses CHECK (false) NOT VALID")
        with ThreadPoolExecutor(1) as caller:
            call = caller.submit(worker.post, "account/ada/Deposit", {"amount": 5})
            eventually(lambda: self.assertIn("the store refuses commits", worker.order("status").stdout))
            self.server.sql("ALTER TABLE troupe_records DROP CONSTRAINT refuses")
            call.result()
        expect(worker.log.read_text().count("violates check constraint"), 1)

    def test_a_first_start_outwaits_a_worker_that_was_killed_in_its_first_start(self):
        (worker,) = self.start_workers(1)
        worker.stop()
        (worker.folder / "store.id").unlink()
        self.server.sql("""
            TRUNCATE troupe_leases, troupe_records, troupe_witnesses;
            INSERT INTO troupe_leases VALUES ('shard-65534', 'killed', 1, now() + interval '3 s', false, NULL, 1)""")
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5}), {"total": 5})

    def test_an_idempotency_key_takes_at_most_200_bytes_beside_its_answer_and_150_in_its_witness(self):
        self.accept_loss()
        self.server = self.start_server("-c", "fsync=off")
        (worker,) = self.start_workers(1, store=self.server.url)
        size = lambda table: int(self.server.sql(f"SELECT pg_total_relation_size('troupe_{table}')"))  # noqa: E731
        records, witnesses, count = size("records"), size("witnesses"), 5000
        with ThreadPoolExecutor(8) as callers:
            list(callers.map(lambda key: worker.call("account/ada/Balance", once=f"key-{key}"), range(count)))
        eventually(lambda: expect(worker.metric("idempotency_keys"), count))
        self.assertLessEqual((size("records") - records) / count, 200)
        self.assertLessEqual((size("witnesses") - witnesses) / count, 150)


class Risks(DatabaseCase):
    def test_a_server_that_can_lose_commits_needs_the_operator_to_accept_that(self):
        server = self.start_server()
        worker = self.lone_worker(server.url)
        switch = lambda name, value: server.sql(f"ALTER SYSTEM SET {name} = {value}; SELECT pg_reload_conf()")  # noqa: E731
        for name in ("fsync", "full_page_writes"):
            switch(name, "off")
            self.assertRegex(self.refusal_of(worker), f"{name} is off.*durable.accept_loss")
            switch(name, "on")
        worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5})
        switch("fsync", "off")
        worker.wait_for_line("(fsync is off)", worker.log_start)
        eventually(lambda: expect(worker.text("/readyz")[0], 503))
        worker.kill()
        switch("fsync", "on")
        server.sql("ALTER TABLE troupe_records SET UNLOGGED")
        self.assertIn("troupe_records is unlogged", self.refusal_of(worker))
        switch("fsync", "off")
        (worker.folder / "node.toml").write_text("[durable]\naccept_loss = true\n")
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 1}), {"total": 6})

    def test_each_standby_in_the_url_must_be_synchronous(self):
        server = self.start_server("-c", "wal_level=logical")
        server.sql("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
        follow = ["pg_recvlogical", "-d", server.url, "--slot", "changes", "--start", "-f", "/dev/null"]
        self.addCleanup(self.enterContext(subprocess.Popen(follow)).kill)
        eventually(lambda: expect(server.sql("SELECT count(*) FROM pg_stat_replication"), "1"))
        worker = self.lone_worker(f"{server.url},{server.folder}/.")  # two names of one server
        worker.start(self.bank).wait_until_ready().stop()
        self.assertNotIn("standby", worker.log.read_text())

        both = worker.store = f"{server.url},{self.folder}/standby"
        self.assertIn("not synchronous", self.refusal_of(worker))  # although it is down
        self.addCleanup(server.new_standby(self.folder / "standby").kill)
        eventually(lambda: expect(server.sql("SELECT count(*) FROM pg_stat_replication"), "2"))
        self.assertIn("durable.accept_loss", self.refusal_of(worker))
        worker.store = server.url
        worker.start(self.bank).wait_for_line("(an asynchronous standby)", worker.log_start)
        worker.wait_until_ready().stop()

        worker.store = f"{both},{self.folder}/third"
        for names in ("*", "walreceiver, third", "any 1 (walreceiver, third)", "FIRST 1 (walreceiver)"):
            server.sql(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'; SELECT pg_reload_conf()")
            self.assertIn("not synchronous", self.refusal_of(worker))
        worker.store = both
        expect(worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 5}), {"total": 5})

    def test_a_synchronous_standby_outside_the_url_does_not_stand_in_for_one_in_it(self):
        server = self.start_server()
        server.sql("CREATE ROLE bank LOGIN; CREATE SCHEMA AUTHORIZATION bank")
        standbys = {name: server.new_standby(self.folder / name) for name in ("near", "far")}

        def follow(name, slot=""):
            standbys[name].sql(f"""
                ALTER SYSTEM SET primary_conninfo = 'host={server.folder} user=postgres application_name={name}';
                ALTER SYSTEM SET primary_slot_name = '{slot}'; SELECT pg_reload_conf()""")
            slots = "SELECT '/' || coalesce(slot_name, '') FROM pg_stat_replication"
            found = f"{slots} LEFT JOIN pg_replication_slots ON active_pid = pid WHERE application_name = '{name}'"
            eventually(lambda: expect(server.sql(found), f"/{slot}"))

        def await_only(names):
            server.sql(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'; SELECT pg_reload_conf()")

        for name, standby in standbys.items():
            self.addCleanup(standby.kill)
            follow(name)
        url = f"{server.url},{self.folder}/near"
        admin, ordinary = self.lone_worker(url), self.lone_worker(url.replace("//postgres", "//bank"), "bank")
        for names in ("far", "*", "ANY 1 (near, far)"):
            await_only(names)
            self.assertIn("names a standby that is not synchronous", self.refusal_of(admin))
        await_only('FIRST 1 ("Near")')
        admin.start(self.bank).wait_until_ready().stop()
        self.assertIn("give it a replication slot", self.refusal_of(ordinary))
        server.sql("SELECT pg_create_physical_replication_slot('own')")
        follow("near", "own")
        ordinary.start(self.bank).wait_until_ready().stop()
        await_only("far")
        self.assertIn("names a standby that is not synchronous", self.refusal_of(ordinary))
        standbys["near"].kill()
        self.assertIn("names a standby that is not synchronous", self.refusal_of(ordinary))


class Tables(DatabaseCase):
    def setUp(self):
        super().setUp()
        self.server = self.start_server()
        self.server.sql("CREATE ROLE bank LOGIN; CREATE ROLE shop LOGIN; GRANT CREATE ON SCHEMA public TO bank, shop")

    def worker_of(self, role):
        return self.lone_worker(self.server.url.replace("//postgres", f"//{role}"), role)

    def total_after_deposit(self, worker):
        total = worker.start(self.bank).wait_until_ready().call("account/ada/Deposit", {"amount": 1})["total"]
        worker.stop()
        return total

    def test_each_role_finds_its_own_tables(self):
        bank, shop = self.worker_of("bank"), self.worker_of("shop")
        expect(self.total_after_deposit(bank), 1)
        self.assertIn("in the schema public belong to the role bank", self.refusal_of(shop))
        self.server.sql("CREATE SCHEMA AUTHORIZATION bank; CREATE SCHEMA AUTHORIZATION shop")
        self.server.sql("GRANT ALL ON troupe_format TO shop")  # Then they may be the tables that it has used.
        self.assertIn("belong to the role bank", self.refusal_of(shop))
        expect([self.total_after_deposit(each) for each in (bank, shop, bank, shop)], [2, 1, 3, 2])
        tables = "SELECT schemaname, tableowner, count(*) FROM pg_tables WHERE tablename ~ '^troupe' GROUP BY 1, 2"
        expect(set(self.server.sql(tables).split()), {"public|bank|5", "shop|shop|5"})

    def test_other_roles_have_no_rights_on_new_or_restored_tables(self):
        self.server.sql("ALTER DEFAULT PRIVILEGES FOR ROLE bank GRANT ALL ON TABLES TO shop")
        worker = self.worker_of("bank")
        rights = """
            SELECT count(*) FROM pg_class
            WHERE relname ~ '^troupe' AND has_any_column_privilege('shop', oid, 'SELECT')"""
        grants = ("", "GRANT ALL ON troupe_leases TO PUBLIC", "GRANT SELECT (key) ON troupe_records TO shop")
        for total, grant in enumerate(grants):
            self.server.sql(grant)
            expect((self.total_after_deposit(worker), self.server.sql(rights)), (total + 1, "0"))

    def go_back_to_format_3(self):
        self.server.sql("""
            DROP TABLE troupe_witnesses; ALTER TABLE troupe_records DROP checksum;
            ALTER TABLE troupe_leases DROP claimant; UPDATE troupe_format SET version = 3""")

    def test_a_migration_has_no_time_limit(self):
        worker = self.worker_of("bank")
        self.total_after_deposit(worker)
        self.go_back_to_format_3()
        self.server.sql("""
            CREATE FUNCTION is_patient() RETURNS event_trigger LANGUAGE plpgsql AS
              $$BEGIN ASSERT current_setting('statement_timeout') = '0'; END$$;
            CREATE EVENT TRIGGER patience ON ddl_command_start EXECUTE FUNCTION is_patient()""")
        run(self.bank, "durable", "migrate", "--store", worker.store)
        expect(self.total_after_deposit(worker), 2)

    def test_tables_are_not_migrated_under_a_running_process_or_by_a_refused_one(self):
        worker = self.worker_of("bank")
        self.total_after_deposit(worker)
        self.go_back_to_format_3()
        self.assertIn("belongs to another cluster", self.refusal_of(self.lone_worker(worker.store)))
        run(self.bank, "durable", "check", "--store", worker.store)
        expect(self.server.sql("SELECT version FROM troupe_format"), "3")

        renew = "UPDATE troupe_leases SET owner = 'old', expires = now() + interval '3 s' WHERE name = 'controller'"
        self.server.sql(renew)
        with subprocess.Popen(["psql", "-Xq", self.server.url], stdin=subprocess.PIPE, text=True) as old:
            old.stdin.write(f"{renew} \\watch 0.2\n")
            old.stdin.flush()
            try:
                with self.assertRaisesRegex(AssertionError, "old of an earlier release still uses them"):
                    run(self.bank, "durable", "migrate", "--store", self.server.url)
            finally:
                old.kill()
        run(self.bank, "durable", "migrate", "--store", self.server.url)  # as the administrator
        expect(self.total_after_deposit(worker), 2)


if __name__ == "__main__":
    Case.main()
