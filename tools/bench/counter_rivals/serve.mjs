// SPDX-License-Identifier: BSD-3-Clause
// node serve.mjs workerd|restate|temporal FOLDER: runs a rival that keeps its data in FOLDER, for counter_servers.cpp. It
// prints "port NUMBER" when the rival is ready. workerd and Restate have POST /counter/KEY/add and /counter/KEY/get, and
// Restate and Temporal have POST /adder/run. The servers end with this process.
import {once} from "node:events";
import {mkdirSync} from "node:fs";
import net from "node:net";
import path from "node:path";
import {alone, beside, postUntilItWorks, start} from "./servers.mjs";

const [name, place] = process.argv.slice(2);
if (!["workerd", "restate", "temporal"].includes(name) || !place) {
  console.error("usage: node serve.mjs workerd|restate|temporal FOLDER");
  process.exit(2);
}
const folder = path.resolve(place);
mkdirSync(folder, {recursive: true});

// The server inherits this socket. So its port is free, and it can be reached in a network namespace.
const listener = net.createServer().listen({host: "127.0.0.1", port: 0, backlog: 4096});
await once(listener, "listening");
const {port} = /** @type {net.AddressInfo} */ (listener.address());
const socket = listener["_handle"].fd; // Node has no public way to it

if (name === "workerd") {
  const workerd = beside(`node_modules/@cloudflare/workerd-linux-${process.arch === "x64" ? "64" : process.arch}/bin/workerd`);
  start([...alone(folder), workerd, "serve", beside("workerd.capnp"), "--socket-fd", "http=3",
         "--directory-path", `data=${folder}`], socket);
} else {
  // Restate looks for new releases, and has no switch against that. So these servers get a network that has only loopback.
  const script = name === "restate" ? "restate_counter.mjs" : "../flow_rivals/temporal_adder.mjs";
  start([process.execPath, beside(script), folder], socket, ["unshare", "--net", "--map-root-user"]);
}
listener.close();

await postUntilItWorks(`http://127.0.0.1:${port}/${name === "temporal" ? "adder/run" : "counter/ready/get"}`);
console.log(`port ${port}`);
