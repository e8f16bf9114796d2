// SPDX-License-Identifier: BSD-3-Clause
// Calls durable actors from a web page, over one WebSocket to the public port (docs/guides/browsers.md).
// troupe.d.ts describes the interface. A Link is one connection. A Client replaces its Link after each break, and sends
// the open requests again. A Call or a Reader is such a request, and knows how to go on from where it was.

// A page that goes on calling while it is offline would fill its memory without these two limits.
const OPEN_REQUESTS_MAX = 1024;
const OPEN_BYTES_MAX = 8 << 20;
// A token function may first return an expired token from its cache, so one refusal is not final.
const REFUSALS_MAX = 3;
// A shorter connection counts as a failure, or a server that accepts and closes would be dialled in a tight loop.
const STABLE_MS = 5000;
const TIMER_MAX_MS = 2 ** 31 - 1; // setTimeout fires at once for a longer time
// Readers begin a few at a time, so that those beyond the server's limit do not use up the rate of the calls.
const STARTING_READERS_MAX = 8;
const STARTING_MS = 1000;
const CLOSED_TOO_BIG = 1009; // RFC 6455, section 7.4.1

export class TroupeError extends Error {
  name = "TroupeError";
  may_have_happened = false;

  constructor(status, message, cause, code) {
    super(message, cause === undefined ? {} : {cause});
    this.status = status;
    this.code = code;
  }
}

/** @type {typeof import("./troupe.js").connect} */
export const connect = (options = {}) => new Client(options);

// The pause is random, or all clients of a dead worker would reach the next one at the same moment.
const pauseMs = (failures) => Math.min(5000, 100 * 2 ** failures) * (0.5 + Math.random() / 2);
// A refusal with a code is the program's own answer, whatever its status is.
const isBusy = (status, body) => (status === 429 || status === 503) && !body?.code;
const errorOf = (status, body) => new TroupeError(status, body?.error ?? `the server has answered ${status}`, undefined, body?.code);
const byteLength = (text) => new TextEncoder().encode(text).length;
const segment = encodeURIComponent;
// crypto.randomUUID is missing on pages without TLS.
const randomKey = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join("-");

function query(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value != null);
  return given.length ? `?${new URLSearchParams(given)}` : "";
}

const withTags = (path, parameters = {}) => `${path}${query({...parameters, bytes: "tagged"})}`;

function bytesFrom(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

function base64Of(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode.apply(null, bytes.subarray(at, at + 8192));
  return btoa(text);
}

// No field of a table has a $ in its name. A reviver of JSON.parse would make each number four times as slow.
function untagged(value) {
  if (value === null || typeof value !== "object") return value;
  if (value.$integer) return BigInt(value.$integer);
  if (value.$float) return Number(value.$float);
  if (value.$bytes !== undefined) return bytesFrom(value.$bytes);
  if (value.$signed_bytes !== undefined) return new Int8Array(bytesFrom(value.$signed_bytes).buffer);
  if (Array.isArray(value)) return value.map(untagged);
  for (const name of Object.keys(value)) value[name] = untagged(value[name]);
  return value;
}

/** JSON.stringify would send NaN as null, -0 as 0, and a Map as {}. */
function jsonOf(given, name) {
  const value = typeof given === "object" && given?.toJSON && !ArrayBuffer.isView(given) ? (given.toJSON() ?? given) : given;
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? String(value) : `{"$integer":"${value}"}`;
  if (Object.is(value, -0)) return "-0";
  // A number from 2^53 on may have been rounded. With an exponent, the server only takes it for a float or a double.
  if (Number.isFinite(value)) return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
  // slice() can cut an emoji in half, which is no text that a handler could get.
  if (typeof value === "string") return JSON.stringify(value.replace(/\p{Surrogate}/gu, "\ufffd"));
  if (value === null || typeof value === "boolean") return String(value);
  if (value instanceof Uint8Array || value instanceof ArrayBuffer) return `{"$bytes":"${base64Of(new Uint8Array(value))}"}`;
  if (value instanceof Int8Array) return `{"$signed_bytes":"${base64Of(new Uint8Array(value))}"}`;
  if (Array.isArray(value) || (ArrayBuffer.isView(value) && Symbol.iterator in value))
    return `[${Array.from(/** @type {any[]} */ (value), (item) => jsonOf(item, name))}]`;
  if (Object.prototype.toString.call(value) !== "[object Object]")
    throw new TroupeError(400, `${name} cannot be sent, as it is ${String(value)}`);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${jsonOf(field, `the field ${key}`)}`)}}`;
}

/** Reads a JWT without checking it, which is the server's job. Returns null for anything else. */
function claimsOf(token) {
  try {
    const [, payload] = /^[\w-]+\.([\w-]+)\.[\w-]*$/.exec(token);
    return JSON.parse(new TextDecoder().decode(bytesFrom(payload.replaceAll("-", "+").replaceAll("_", "/"))));
  } catch {
    return null;
  }
}

/** One WebSocket, and the requests that wait for an answer on it. */
class Link {
  openedAt = 0;
  patience; // how many times pingMs the answer to a ping may take
  #socket;
  #hooks;
  #sent = new Map(); // by id
  #lastId = 0;
  #pingId = 0;
  #pingedAt = 0;
  #largestBytes = 0;
  #unfinishedLine = "";
  #timer;

  constructor(url, hooks) {
    this.#hooks = hooks;
    this.patience = hooks.patience;
    this.#socket = new WebSocket(url);
    this.#socket.onopen = () => {
      this.openedAt = Date.now();
      this.#watch();
      hooks.onOpen();
    };
    this.#socket.onmessage = ({data}) => {
      if (data === `${this.#pingId} 200 {}\n` && Date.now() - this.#pingedAt < 1000) this.patience = 1;
      this.#watch();
      try {
        const lines = data.split("\n");
        lines[0] = this.#unfinishedLine + lines[0];
        this.#unfinishedLine = lines.pop();
        for (const line of lines) this.#receive(line);
      } catch {
        this.close(); // going on behind an unreadable line would leave a gap in a log
      }
    };
    this.#socket.onclose = ({code}) => this.close(code);
    this.#watch();
  }

  get isOpen() {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  send(request) {
    request.id = ++this.#lastId;
    this.#sent.set(request.id, request);
    this.#largestBytes = Math.max(this.#largestBytes, request.bytes);
    this.#socket.send(`${request.id} ${request.text}`);
  }

  forget(request) {
    if (this.#sent.delete(request.id) && request instanceof Reader && this.isOpen) this.#socket.send(`${request.id} STOP`);
  }

  close(code) {
    clearTimeout(this.#timer);
    this.#socket.onopen = this.#socket.onmessage = this.#socket.onclose = null;
    this.#socket.close();
    for (const request of this.#sent.values()) {
      this.#take(request);
      // The server does not say which message was too big, but the largest one must be. It would end each new link, too.
      if (code === CLOSED_TOO_BIG && request.bytes === this.#largestBytes)
        request.fail(new TroupeError(413, "the message is larger than the server allows"));
      else request.lost();
    }
    this.#hooks.onClose();
  }

  #take(request) {
    this.#sent.delete(request.id);
    request.id = 0;
  }

  #receive(line) {
    const [, id, status, event, eventId, json] = /^(\d+) (?:(\d+)|(start|entry|reset) (\S+)) (.*)$/s.exec(line);
    const request = this.#sent.get(Number(id));
    if (!request) return; // a ping, or a request that the page has given up
    const body = json.includes('{"$') ? untagged(JSON.parse(json)) : JSON.parse(json);
    // The token has expired, and only a new link can have a new one. Without a token, only this request is denied.
    if (status === "401" && this.#hooks.hasToken && !body.code) return this.close();
    if (status) this.#take(request);
    try {
      if (status) request.answered(Number(status), body);
      else request.heard(event, eventId, body);
    } catch (thrown) {
      request.end(request.reject, thrown); // a callback of the page must not break the other requests
    }
  }

  // A browser may take many minutes to notice that the other end is gone, and hides the pings of WebSocket from scripts.
  #watch() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#pingId = ++this.#lastId;
      this.#pingedAt = Date.now();
      if (this.isOpen) this.#socket.send(`${this.#pingId} PING`);
      this.#timer = setTimeout(() => {
        // On a slow network, the ping may wait behind a large call. With the same patience, no link would get past it.
        if (this.isOpen) this.patience = Math.min(4 * this.patience, 64);
        this.close();
      }, this.#hooks.pingMs * (this.isOpen ? this.patience : 1));
    }, this.#hooks.pingMs);
  }
}

/** What a Call and a Reader share. Such a request is on the link, pauses before a repeat, or waits for a link. */
class OpenRequest {
  id = 0; // not 0 while it is on the link
  bytes = 0;
  failures = 0;
  deadline = Infinity;
  pause;
  timeout;
  ended = new AbortController();

  constructor(client, options) {
    this.client = client;
    this.options = options;
    this.promise = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  repeatLater() {
    this.pause = setTimeout(() => {
      this.pause = undefined;
      this.client.send(this);
    }, pauseMs(this.failures++));
  }

  end(settle, value) {
    clearTimeout(this.pause);
    clearTimeout(this.timeout);
    this.ended.abort();
    this.client.forget(this);
    settle(value);
  }
}

/** A request with one answer. */
class Call extends OpenRequest {
  #lastError;
  #isInMemory = false;
  #kind;

  /** @param {{text: string, actor: string, idempotencyKey?: string, keyless?: string, flow?: string}} what */
  constructor(client, what, options) {
    super(client, options);
    this.text = what.text;
    this.actor = what.actor;
    this.idempotencyKey = what.idempotencyKey;
    this.keyless = what.keyless; // the text without the key, unless the page has chosen that key
    this.#kind = what.actor.split("/")[0];
    if (this.keyless && client.kindsInMemory.has(this.#kind)) this.#dropKey();
    this.flow = what.flow;
    this.changes = !what.text.startsWith("GET ");
    // This never goes back to false: the refusal of a repeat says nothing about an attempt whose answer was lost.
    this.mayHaveHappened = Boolean(what.flow);
    const {timeoutMs = 30_000} = options;
    this.deadline = Date.now() + timeoutMs;
    if (timeoutMs <= TIMER_MAX_MS) this.timeout = setTimeout(() => this.expire(), timeoutMs);
  }

  get #mayRepeat() {
    return (this.options.repeat !== false && !this.#isInMemory) || !this.mayHaveHappened || Boolean(this.flow);
  }

  answered(status, body) {
    if (status === 200) return this.end(this.resolve, body);
    if (status === 202) return this.#awaitFlow(body.flow);
    if (body?.in_memory && this.keyless) {
      this.#dropKey();
      return this.client.send(this);
    }
    // With these two statuses, the server only doubts earlier attempts. This call knows all that have had its own key.
    if (!this.keyless || body?.code || (status !== 400 && status !== 422))
      this.mayHaveHappened ||= this.changes && (body?.may_have_happened ?? status >= 500);
    this.#lastError = errorOf(status, body);
    if (isBusy(status, body) && this.#mayRepeat) this.repeatLater();
    else this.fail(this.#lastError);
  }

  // A kind in memory refuses all keys, so no attempt so far has had an effect, and no later one may be repeated blindly.
  #dropKey() {
    this.text = this.keyless;
    this.keyless = this.idempotencyKey = undefined;
    this.mayHaveHappened = false;
    this.#isInMemory = true;
    this.client.kindsInMemory.add(this.#kind);
  }

  #awaitFlow(flow) {
    const isNew = !this.flow;
    this.flow = flow;
    this.mayHaveHappened = true;
    // Only a subject may read a flow. A caller without one repeats its message, whose key joins the flow.
    this.text = this.client.subject ? withTags(`GET ${this.actor}/_flows/${segment(flow)}`) : this.text.replace(/^BEGIN/, "POST");
    // A busy server answers 202 at once, so there must be a pause. A long one would delay the result.
    this.failures = Math.min(this.failures, 3);
    this.repeatLater();
    if (isNew) this.options.onFlow?.(flow);
  }

  lost() {
    this.mayHaveHappened ||= this.changes;
    if (!this.#mayRepeat) this.fail(new TroupeError(0, "the connection broke before the answer came"));
  }

  expire() {
    const cause = this.client.trouble ?? this.#lastError;
    this.fail(new TroupeError(0, `no answer in time${cause ? `: ${cause.message}` : ""}`, cause));
  }

  stop(message, cause) {
    this.fail(new TroupeError(0, message, cause));
  }

  // The error is copied, as a client that closes gives the same one to all its calls.
  fail({status, message, cause = undefined, code = undefined}) {
    this.end(this.reject, Object.assign(new TroupeError(status, message, cause, code), {
      may_have_happened: this.mayHaveHappened || (this.changes && this.id !== 0),
      idempotencyKey: this.idempotencyKey,
      flow: this.flow,
    }));
  }
}

/** Follows a log. Each repeat begins behind the last event, so no entry is missed or comes twice. */
class Reader extends OpenRequest {
  constructor(client, log, options) {
    super(client, options);
    this.log = log;
    this.after = options.after;
  }

  get text() {
    return withTags(`FOLLOW ${this.log}`, {after: this.after});
  }

  heard(event, id, body) {
    this.after = id;
    this.failures = 0;
    this.client.readers.begun(this);
    if (event === "start") return;
    if (event === "entry") this.options.onEntry(body, {number: Number(id.split("-").at(-1)), id});
    else if (this.options.onReset) this.options.onReset(body.first);
    else this.fail(new TroupeError(410, "the log cannot go on without a gap, and there is no onReset"));
  }

  answered(status, body) {
    if (!isBusy(status, body)) return this.fail(errorOf(status, body));
    if (status === 429) return this.client.readers.turnedDown(this);
    this.client.readers.remove(this);
    this.repeatLater();
  }

  lost() {} // the next link sends `text` again

  stop() {
    this.end(this.resolve);
  }

  fail(error) {
    this.end(this.reject, error);
  }
}

/** The readers of one link that have not begun. After a 429, only the first one asks from time to time. */
class ReaderQueue {
  #send;
  #waiting = new Set();
  #starting = new Set();
  #failures = 0;
  #pause;

  constructor(send) {
    this.#send = send;
  }

  add(reader) {
    this.#waiting.add(reader);
    this.#startSome();
  }

  begun(reader) {
    if (!this.#starting.delete(reader)) return;
    this.#failures = 0;
    this.#startSome();
  }

  turnedDown(reader) {
    this.#starting.delete(reader);
    this.#waiting = new Set([reader, ...this.#waiting]);
    this.#pause ??= setTimeout(() => this.#goOn(), pauseMs(this.#failures++));
  }

  /** A reader that has run leaves a place for another one. */
  remove(reader) {
    if (this.#waiting.delete(reader) || this.#starting.delete(reader)) this.#startSome();
    else this.#goOn();
  }

  clear() {
    this.#waiting.clear();
    this.#starting.clear();
    this.#goOn();
  }

  #goOn() {
    clearTimeout(this.#pause);
    this.#pause = undefined;
    this.#startSome();
  }

  #startSome() {
    for (const reader of this.#waiting) {
      if (this.#pause || this.#starting.size >= (this.#failures ? 1 : STARTING_READERS_MAX)) return;
      this.#waiting.delete(reader);
      this.#starting.add(reader);
      this.#send(reader);
      setTimeout(() => this.begun(reader), STARTING_MS); // its actor may be away for long
    }
  }
}

class Actor {
  #client;
  #path;

  constructor(client, kind, key) {
    this.#client = client;
    this.#path = `${segment(kind)}/${segment(key)}`;
  }

  async call(message, body = {}, options = {}) {
    const idempotencyKey = String(options.idempotencyKey ?? randomKey());
    if (!/^[ -~]{1,256}$/.test(idempotencyKey))
      throw new TroupeError(400, "an idempotency key has 1 to 256 printable ASCII characters");
    const head = withTags(`${options.onFlow ? "BEGIN" : "POST"} ${this.#path}/${segment(message)}`);
    const json = jsonOf(body, "the message");
    const keyless = options.idempotencyKey == null ? `${head}\n${json}` : undefined;
    // For these characters, JSON quotes as RFC 8941 does. Without quotes, a comma would make two keys.
    return this.#ask({text: `${head} ${JSON.stringify(idempotencyKey)}\n${json}`, idempotencyKey, keyless}, options);
  }

  async result(flow, options = {}) {
    return this.#ask({text: withTags(`GET ${this.#path}/_flows/${segment(flow)}`), flow}, options);
  }

  async cancel(flow, options = {}) {
    await this.#ask({text: `DELETE ${this.#path}/_flows/${segment(flow)}`}, options);
  }

  async read(log, options = {}) {
    const {after, limit} = options;
    return this.#ask({text: withTags(`GET ${this.#path}/_logs/${segment(log)}`, {after, limit})}, options);
  }

  async follow(log, options) {
    return this.#client.start(new Reader(this.#client, `${this.#path}/_logs/${segment(log)}`, options));
  }

  #ask(what, options) {
    return this.#client.start(new Call(this.#client, {...what, actor: this.#path}, options));
  }
}

class Client {
  /** @type {import("./troupe.js").State} */
  state = "connecting";
  /** @type {TroupeError | undefined} Why the state is not "open". */
  trouble;
  /** @type {Set<string>} The kinds that have refused a key. Their later calls go without one at once. */
  kindsInMemory = new Set();
  readers = new ReaderQueue((reader) => this.#link.isOpen && this.#link.send(reader));
  #claims; // of the first token
  #options;
  #url;
  #link;
  #requests = new Set();
  #bytes = 0;

  constructor({url = /** @type {string | URL} */ (import.meta.url), bodyBytes = 256 << 10, pingMs = 10_000, ...rest}) {
    this.#options = {bodyBytes, pingMs, token: rest.token, onState: rest.onState};
    // A proxy may serve the port below a path. The module's own URL has that path before /api/v1/.
    const base = new URL(url, globalThis.location?.href);
    const hasPath = url !== import.meta.url || base.pathname.includes("/api/v1/");
    const path = hasPath ? base.pathname.replace(/\/api\/v1(\/[^/]*)?$|\/$/, "") : "";
    this.#url = `${base.origin.replace(/^ws/, "http")}${path}/api/v1/socket`;
    this.#stayConnected();
  }

  get subject() {
    return this.#claims?.sub;
  }

  get #isClosed() {
    return this.state === "closed";
  }

  at(kind, key) {
    return new Actor(this, kind, key);
  }

  close() {
    this.#end();
  }

  start(request) {
    const {signal} = request.options;
    const abort = () => request.stop("the wait was aborted", signal.reason);
    request.bytes = byteLength(request.text);
    if (signal?.aborted) abort();
    else if (this.#isClosed) this.#dismiss(request);
    else if (request.bytes > this.#options.bodyBytes)
      request.fail(new TroupeError(413, `a message has at most ${this.#options.bodyBytes} bytes`));
    else if (this.#requests.size >= OPEN_REQUESTS_MAX || this.#bytes + request.bytes > OPEN_BYTES_MAX)
      request.fail(new TroupeError(429, "too many requests of this client wait for an answer"));
    else {
      signal?.addEventListener("abort", abort, {signal: request.ended.signal});
      this.#requests.add(request);
      this.#bytes += request.bytes;
      this.send(request);
    }
    return request.promise;
  }

  send(request) {
    // Timers stand still while a laptop sleeps. Days later, the server has forgotten the key, and would act twice.
    if (Date.now() > request.deadline) request.expire();
    else if (!this.#link?.isOpen || request.id || request.pause) return;
    else if (request instanceof Reader) this.readers.add(request);
    else this.#link.send(request);
  }

  forget(request) {
    if (!this.#requests.delete(request)) return;
    this.#bytes -= request.bytes;
    this.#link?.forget(request);
    if (request instanceof Reader) this.readers.remove(request);
  }

  async #stayConnected() {
    const {token: source} = this.#options;
    const canRenew = typeof source === "function";
    for (let failures = 0, refusals = 0; !this.#isClosed; ) {
      let why;
      try {
        const token = canRenew ? await source({refused: refusals > 0}) : source;
        if (source != null) this.#checkSubject(token);
        if (this.#isClosed) return;
        const {openedAt} = await this.#useLink(token);
        if (this.#isClosed) return;
        if (openedAt) refusals = 0;
        if (openedAt && Date.now() - openedAt >= STABLE_MS) failures = 0;
        why = openedAt ? new TroupeError(0, "the connection broke") : await this.#askWhy(token);
      } catch (cause) {
        why = new TroupeError(0, `cannot connect: ${cause?.message ?? cause}`, cause);
      }
      if ([401, 403].includes(why.status) && (!canRenew || ++refusals >= REFUSALS_MAX)) return this.#end(why);
      this.#enter("connecting", why);
      await new Promise((resolve) => setTimeout(resolve, pauseMs(failures++)));
    }
  }

  // Idempotency keys belong to a subject. Under another one, an open call would happen again, and in the wrong name.
  #checkSubject(token) {
    const claims = claimsOf(token);
    this.#claims ??= claims;
    if (!claims) this.#end(new TroupeError(401, token ? "the token is not a JWT" : "there is no token"));
    else if (claims.sub !== this.#claims.sub || claims.iss !== this.#claims.iss)
      this.#end(new TroupeError(401, "the new token is for another subject"));
  }

  /** Gives the link once it has ended. */
  #useLink(token) {
    return new Promise((resolve) => {
      this.#link = new Link(this.#url.replace(/^http/, "ws") + query({access_token: token}), {
        pingMs: this.#options.pingMs,
        patience: this.#link?.patience ?? 1,
        hasToken: Boolean(token),
        onClose: () => {
          this.readers.clear();
          resolve(this.#link);
        },
        onOpen: () => {
          this.#enter("open");
          for (const request of this.#requests) this.send(request);
        },
      });
    });
  }

  // A browser hides the status of a failed handshake, so a bad token would look like a server that is away.
  async #askWhy(token) {
    const headers = token ? {Authorization: `Bearer ${token}`} : {};
    const answer = await fetch(this.#url, {headers, signal: AbortSignal.timeout(this.#options.pingMs)});
    const body = await answer.json().catch(() => null);
    if (answer.status === 426) return new TroupeError(0, "the server answers, but no WebSocket has reached it");
    return errorOf(answer.status, body);
  }

  #enter(state, why) {
    if (this.#isClosed) return;
    this.state = state;
    this.trouble = why;
    // The callback runs later, so that it can use the result of connect(), and cannot throw into the client.
    queueMicrotask(() => this.#options.onState?.(state, why));
  }

  #end(why) {
    this.#enter("closed", why);
    this.readers.clear();
    for (const request of this.#requests) this.#dismiss(request);
    this.#link?.close();
  }

  #dismiss(request) {
    if (this.trouble) request.fail(this.trouble);
    else request.stop("the client is closed");
  }
}
