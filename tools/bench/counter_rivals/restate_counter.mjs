// SPDX-License-Identifier: BSD-3-Clause
// Counters as virtual objects of Restate, a flow, and the server that stores them. serve.mjs runs this in a network
// namespace of its own, where all ports are free. Descriptor 3 is the socket for the calls.
import {execFileSync} from "node:child_process";
import http2 from "node:http2";
// @ts-ignore: only the benchmark installs it
import * as restate from "@restatedev/restate-sdk";
import {alone, beside, postUntilItWorks, start} from "./servers.mjs";

const countIn = async (context) => (await context.get("count")) ?? 0;
const counter = restate.object({
  name: "counter",
  handlers: {
    add: async (context) => {
      const count = (await countIn(context)) + 1;
      context.set("count", count);
      return count;
    },
    get: restate.handlers.object.shared(countIn),
  },
});

// The flow is a service, as a workflow of Restate would also pay for a key and its lock.
const adder = restate.service({
  name: "adder",
  handlers: {
    run: async (context) => {
      const addOne = (/** @type {number} */ count) => context.run("addOne", () => count + 1);
      return addOne(await addOne(await addOne(0)));
    },
  },
});

const folder = process.argv[2];
execFileSync("ip", ["link", "set", "lo", "up"]);
http2.createServer(restate.createEndpointHandler({services: [counter, adder]})).listen(9080, "127.0.0.1");
const server = beside(`node_modules/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`);
start([...alone(folder), server, "--no-logo", "--config-file", beside("restate.toml"), "--base-dir", folder], 3);
await postUntilItWorks("http://127.0.0.1:9070/deployments", {uri: "http://127.0.0.1:9080"});
