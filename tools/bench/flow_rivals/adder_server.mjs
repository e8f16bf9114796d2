// SPDX-License-Identifier: BSD-3-Clause
// The HTTP server in front of a rival whose workflows are begun through its SDK.
import http from "node:http";

/**
 * Each request runs one workflow, and gets its result.
 * @param {() => Promise<number>} runWorkflow
 * @returns {http.Server}
 */
export function adderServer(runWorkflow) {
  return http.createServer(async (_, response) => {
    try {
      response.end(`${await runWorkflow()}`);
    } catch (error) {
      response.statusCode = 500;
      response.end(`${error}`);
    }
  });
}
