// SPDX-License-Identifier: BSD-3-Clause
// Starts servers that end with this process, and waits for them.
import {spawn} from "node:child_process";
import {setTimeout} from "node:timers/promises";
import {fileURLToPath} from "node:url";

const START_MS = 100_000;

export const beside = (file) => fileURLToPath(new URL(file, import.meta.url));

/** The command behind these words waits until a server that was killed has let go of the folder. */
export const alone = (folder) => ["flock", "--no-fork", folder];

/** The command gets the listening socket as descriptor 3. `wrapper` runs first. If the command ends, so does this process. */
export function start(command, socket, wrapper = []) {
  const [program, ...words] = [...wrapper, "setpriv", "--pdeathsig", "KILL", ...command];
  // Only the port may appear on the standard output. Proxies and settings in our environment are not for the servers.
  const env = {PATH: `${process.env.PATH}:/usr/sbin`, NODE_ENV: "production", RESTATE_LOGGING: "ERROR", LISTEN_FDS: "1"};
  spawn(program, words, {stdio: ["ignore", 2, 2, socket], env}).on("exit", (code, signal) => {
    console.error(`${command.join(" ")} has ended with ${signal ?? code}`);
    process.exit(1);
  });
}

export async function postUntilItWorks(url, json) {
  const body = json && {body: JSON.stringify(json), headers: {"Content-Type": "application/json"}};
  const signal = AbortSignal.timeout(START_MS);
  let problem = "no answer";
  while (!signal.aborted) {
    try {
      const answer = await fetch(url, {method: "POST", signal, ...body});
      problem = await answer.text();
      if (answer.ok) return;
    } catch {
      // it does not listen yet
    }
    await setTimeout(100);
  }
  throw new Error(`${url}: ${problem}`);
}
