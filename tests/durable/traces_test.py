# SPDX-License-Identifier: BSD-3-Clause
"""traces_test.py PROGRAMS: one trace from all workers of a cluster (docs/protocols/cluster.md, "Traces")."""

import signal
import uuid

from cluster_test import ClusterCase
from durable_node import Case, eventually, expect


def nodes_in(trace):
    return {span["node"] for span in trace["spans"]}


class Traces(ClusterCase):
    def test_a_payment_is_one_trace_at_each_worker(self):
        workers = self.start_workers()
        controller = workers[0].status()["controller"]
        victim, asked, _ = sorted(workers, key=lambda worker: worker.name == controller)

        def pay_across_all_workers():
            trace_id = uuid.uuid4().hex
            asked.call(f"account/{trace_id}/Deposit", {"amount": 5})
            parent = {"traceparent": f"00-{trace_id}-00f067aa0ba902b7-01"}
            expect(asked.request("POST", f"account/{trace_id}/Pay", {"to": trace_id[:9], "amount": 2}, parent)[0], 200)
            eventually(lambda: expect(asked.call(f"account/{trace_id[:9]}/Balance"), {"total": 2}))
            expect(nodes_in(asked.get(f"/api/v1/trace/{trace_id}")), {worker.name for worker in workers})
            return f"/api/v1/trace/{trace_id}"

        path = eventually(pay_across_all_workers)
        for worker in workers:
            trace = worker.get(path)
            turns = [span["name"] for span in trace["spans"] if "key" in span["attributes"]]
            expect((turns, len(trace["nodes"]), trace["missing"]), (["account Pay", "account Deposit"], 3, []))
            expect(nodes_in(worker.get(f"{path}?local=true")), {worker.name})
        victim.signal_all(signal.SIGSTOP)
        why = "it did not answer in time (if its link is slow, ask it with --local)"
        expect(asked.get(path)["missing"], [{"node": victim.name, "why": why}])
        victim.kill()
        lost = {"node": victim.name, "why": "the cluster has lost this worker"}
        eventually(lambda: expect(asked.get(path)["missing"], [lost]))

    def test_workers_answer_for_their_nodes(self):
        workers = self.start_workers(nodes=3)
        eventually(lambda: workers[0].obey("call", "node-1", "peers"))

        def check():
            workers[0].obey("call", "node-1", "broadcast", "hello")
            listed = [trace for worker in workers for trace in worker.get("/api/v1/trace?search=deliver")["traces"]]
            self.assertTrue(listed)
            trace = workers[1].get(f"/api/v1/trace/{listed[0]['id']}")
            expect((len(nodes_in(trace)), trace["missing"]), (3, []))
            # A node gets these steps twice: from the other nodes, and from their workers.
            story = workers[2].obey("call", "node-2", "trace", trace["id"]).splitlines()
            expect(len([line for line in story if line.startswith("+")]), len(trace["spans"]))

        eventually(check)


if __name__ == "__main__":
    Case.main()
