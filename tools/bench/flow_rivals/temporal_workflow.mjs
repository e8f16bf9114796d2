// SPDX-License-Identifier: BSD-3-Clause
// A workflow of three activities. Temporal bundles this file for its sandbox.
// @ts-ignore: only the benchmark installs it
import {proxyActivities} from "@temporalio/workflow";

const {addOne} = proxyActivities({startToCloseTimeout: "1 minute"});

/** @returns {Promise<number>} */
export async function adder() {
  return addOne(await addOne(await addOne(0)));
}
