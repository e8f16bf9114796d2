// SPDX-License-Identifier: BSD-3-Clause
// A workflow of three steps on DBOS, with the database at DATABASE_URL. It prints "port NUMBER" when it is ready.
import {once} from "node:events";
// @ts-ignore: only the benchmark installs it
import {DBOS} from "@dbos-inc/dbos-sdk";
import {adderServer} from "./adder_server.mjs";

/** @type {(count: number) => Promise<number>} */
const addOne = DBOS.registerStep(async (count) => count + 1, {name: "addOne"});
const adder = DBOS.registerWorkflow(async () => addOne(await addOne(await addOne(0))), {name: "adder"});

DBOS.setConfig({
  name: "adder",
  systemDatabaseUrl: process.env.DATABASE_URL,
  systemDatabasePoolSize: 65, // With fewer connections, the 64 callers and the listener would wait for each other.
  runAdminServer: false,
  enableOTLP: false,
  logLevel: "error",
});
await DBOS.launch();
const server = adderServer(adder).listen(0, "127.0.0.1");
await once(server, "listening");
console.log(`port ${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`);
