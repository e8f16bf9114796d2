// SPDX-License-Identifier: BSD-3-Clause
// The types of troupe.js, with which a web page calls durable actors (docs/guides/browsers.md).

/** Returns at once. The client connects in the background, and again after each break. */
export function connect(options?: Options): Client;

export interface Options {
  /** The public port, such as `https://shop.example` or `/backend/`. The default is where the module has come from. */
  url?: string | URL;
  /**
   * A JWT, or a function that is asked for one before each attempt to connect. `refused` says that the server has
   * refused the last token. If the function throws, it is asked again later. If it returns null, the client closes.
   */
  token?: string | ((last: {refused: boolean}) => string | null | Promise<string | null>);
  /** Hears each change of the state, and each failed attempt to connect. After `close()`, there is no `why`. */
  onState?: (state: State, why?: TroupeError) => void;
  /** The server's `public.body_bytes`. The default is 262,144. */
  bodyBytes?: number;
  /** A connection gets a ping after this much silence, and is replaced after twice as much. The default is 10,000. */
  pingMs?: number;
}

/** `closed` is final. */
export type State = "connecting" | "open" | "closed";

export interface Client {
  readonly state: State;
  /** The `sub` of the first token, once the client has read it. A token of another subject closes the client. */
  readonly subject: string | undefined;
  /** Names an actor, and sends nothing. The module encodes the key for the path. */
  at<Name extends keyof Kinds>(kind: Name, key: string): Actor<Kinds[Name]>;
  /** Ends all readers, and fails the calls that have no answer yet. */
  close(): void;
}

/** What one kind opens. `result` is the answer of any of its flows. */
export interface Kind {
  messages: Record<string, {body: object; answer: any}>;
  result: any;
  logs: Record<string, any>;
}

/** A body can be left out unless it has a required field. */
type Sent<Body> = {} extends Body ? [body?: Body, options?: CallOptions] : [body: Body, options?: CallOptions];

export interface Actor<Of extends Kind = Kind> {
  /** Sends a message, and gives its answer. If the message begins a flow, that is the result of the flow. */
  call<Name extends keyof Of["messages"]>(
    message: Name,
    ...rest: Sent<Of["messages"][Name]["body"]>
  ): Promise<Of["messages"][Name]["answer"]>;
  /** Waits for a flow that this subject has begun earlier. */
  result<Answer extends Of["result"] = Of["result"]>(flow: string, options?: WaitOptions): Promise<Answer>;
  /** Asks a flow to end. `result` tells how it has ended. */
  cancel(flow: string, options?: WaitOptions): Promise<void>;
  /** Reads one page of a log. */
  read<Name extends keyof Of["logs"]>(log: Name, options?: ReadOptions): Promise<Page<Of["logs"][Name]>>;
  /** Follows a log. Resolves after the signal or `close()`. Rejects after a final error, or if a callback throws. */
  follow<Name extends keyof Of["logs"]>(log: Name, options: FollowOptions<Of["logs"][Name]>): Promise<void>;
}

export interface WaitOptions {
  /** Covers all repeats, and the wait for a flow. The default is 30,000; `Infinity` is allowed. */
  timeoutMs?: number;
  /** Ends the wait, but neither takes back a message nor cancels a flow. */
  signal?: AbortSignal;
}

export interface CallOptions extends WaitOptions {
  /** 1 to 256 printable ASCII characters. The default is a random key. A kind in memory refuses a key of yours with 400. */
  idempotencyKey?: string;
  /** With false, a message that may have happened is not sent again. For a kind in memory, it never is. */
  repeat?: boolean;
  /** Gets the id of the flow as soon as it has begun, unless the flow ends at once. */
  onFlow?: (flow: string) => void;
}

export interface ReadOptions extends WaitOptions {
  /** The number of an entry, or the `next` of the page before. */
  after?: number | bigint | string;
  limit?: number;
}

export interface Page<Entry> {
  entries: {number: number; value: Entry}[];
  first: number;
  last: number;
  reset: boolean;
  next: string;
}

export interface FollowOptions<Entry> {
  /** The `id` of the last entry that you have, or a position from a handler. A number just skips the entries up to that one. */
  after?: number | bigint | string;
  /** Gets each entry once and in order. A promise that it returns is not awaited. */
  onEntry: (entry: Entry, place: {number: number; id: string}) => void;
  /** Hears that the log has a gap, and goes on with the entry `first`. Without this callback, a gap is the error 410. */
  onReset?: (first: number) => void;
  signal?: AbortSignal;
}

export class TroupeError extends Error {
  constructor(status: number, message: string, cause?: unknown, code?: string);
  /** As in HTTP, or 0 if there was no answer. */
  status: number;
  /** The code of a refusal, if the program has given it one. */
  code?: string;
  /** Whether any attempt of the call may have had an effect. */
  may_have_happened: boolean;
  /** The key of the failed call, with which it can be repeated safely. */
  idempotencyKey?: string;
  /** The id of the flow, if the call is known to have begun one. */
  flow?: string;
}

/** What the program opens. Its public port and its command `types` fill this in. */
export type Kinds = Record<string, Kind>;
