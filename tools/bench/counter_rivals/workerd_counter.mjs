// SPDX-License-Identifier: BSD-3-Clause
// Counters as Durable Objects of workerd, each with an SQLite file.
// @ts-ignore: workerd has this module
import {DurableObject} from "cloudflare:workers";

export class Counter extends DurableObject {
  constructor(context, env) {
    super(context, env);
    this.values = context.storage.kv;
  }

  get() {
    return this.values.get("count") ?? 0;
  }

  // workerd holds the answer back until the write is on the disk.
  add() {
    const count = this.get() + 1;
    this.values.put("count", count);
    return count;
  }
}

export default {
  async fetch(request, env) {
    const [, key, method] = new URL(request.url).pathname.match(/^\/counter\/([^/]+)\/(add|get)$/) ?? [];
    if (!key) return new Response("no such route", {status: 404});
    return new Response(`${await env.counters.getByName(key)[method]()}`);
  },
};
