// SPDX-License-Identifier: BSD-3-Clause
// Temporal's development server, a worker and a client. counter_rivals/serve.mjs runs this in a network namespace of its
// own, where all ports are free. Descriptor 3 is the socket for the calls.
import {execFileSync} from "node:child_process";
import {randomUUID} from "node:crypto";
import {fileURLToPath} from "node:url";
// @ts-ignore: only the benchmark installs it
import {Client} from "@temporalio/client";
// @ts-ignore: only the benchmark installs it
import {DefaultLogger, NativeConnection, Runtime, Worker} from "@temporalio/worker";
import {postUntilItWorks, start} from "../counter_rivals/servers.mjs";
import {adderServer} from "./adder_server.mjs";

const folder = process.argv[2];
execFileSync("ip", ["link", "set", "lo", "up"]);
start([
  "env", `HOME=${folder}`, "TEMPORAL_VERSION_CHECK_DISABLED=1",
  "temporal", "server", "start-dev", "--headless", "--log-level", "never", "--ip", "127.0.0.1", "--http-port", "7243",
  // Without a file, the server would keep its workflows only in memory.
  "--db-filename", `${folder}/temporal.db`, "--sqlite-pragma", "journal_mode=WAL", "--sqlite-pragma", "synchronous=FULL",
  // Without eager activities and starts, each step would wait in a task queue.
  "--dynamic-config-value", "system.enableActivityEagerExecution=true",
  // By default, the server reads its tasks at most 20 times a second, so each step would wait for 50 ms.
  "--dynamic-config-value", "history.transferProcessorMaxPollRPS=10000",
], "ignore");
// This workflow never runs, as its queue has no worker. The server accepts it once all its services are ready.
await postUntilItWorks("http://127.0.0.1:7243/api/v1/namespaces/default/workflows/ready",
                       {workflowType: {name: "ready"}, taskQueue: {name: "ready"}, requestId: randomUUID()});

Runtime.install({logger: new DefaultLogger("ERROR")});
const connection = await NativeConnection.connect({address: "127.0.0.1:7233"});
const taskQueue = "adder";
const worker = await Worker.create({
  connection,
  taskQueue,
  workflowsPath: fileURLToPath(new URL("temporal_workflow.mjs", import.meta.url)),
  activities: {addOne: async (/** @type {number} */ count) => count + 1},
  maxConcurrentWorkflowTaskExecutions: 128, // An eager start needs a free slot.
});
const {workflow} = new Client({connection});
adderServer(() => workflow.execute("adder", {taskQueue, workflowId: randomUUID(), requestEagerStart: true})).listen({fd: 3});
await worker.run();
