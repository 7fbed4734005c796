// The requests that jobs send to the engine for their steps, and its replies.
//
// An invalid line would end the engine and all its jobs, so what goes into a line is checked first.

import { isDate } from "node:util/types";
import { invalid } from "../base/errors.js";
import type { Rules } from "../base/strict.js";
import { stringifyResult } from "../values/json.js";

export const NAME_BYTES_MAX = 255;
/** A line may have 16 MiB, which includes the other fields. */
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024 - 4096;

/** What the engine calls a job: its id, or in a fleet `NAME:ID`. */
export type LineId = number | string;

export interface Request {
  type:
    | "step"
    | "save"
    | "saved"
    | "fail"
    | "sleep"
    | "wait"
    | "until"
    | "not_yet"
    | "children"
    | "results"
    | "progress"
    | "write"
    | "leave"
    | "race"
    | "winner"
    | "arrive"
    | "idle"
    | "end"
    | "unawaited"
    | "rename"
    | "drop"
    | "complete";
  name?: string;
  former?: string;
  delay_ms?: number | undefined;

  max_attempts?: number | undefined;
  timeout_ms?: number | undefined;
  error?: string;
  permanent?: boolean;

  event_type?: string | undefined;
  event_types?: string[];
  subject?: string;
  since?: string | undefined;
  filter?: string | undefined;
  without_tenant?: true | undefined;

  from?: number;
  more?: true;
  detached?: true | undefined;

  inside?: string | undefined;
  race?: string | undefined;
  branch?: string | undefined;
  alone?: boolean;
  branches?: string[];
  transaction?: string;
  failed?: boolean;
  unawaited?: string[];
  followers?: boolean;
}

export interface Finished {
  result: "finished";
  output: unknown;
}

export type Reply = { type: "reply"; call: number } & (
  | { result: "run" }
  | { result: "suspended" }
  | Finished
  | { result: "step_failed"; error: string; attempts: number }
  | { result: "lost" | "closed"; error: string }
  | { result: "failed"; error: string; permanent: boolean; fails_attempt?: true }
);

interface Open {
  resolve(reply: Reply): void;
  reject(error: Error): void;
}

export class Requests {
  readonly #send: (line: string) => void;
  readonly #open = new Map<number, Open>();
  #calls = 0;
  #ended: Error | undefined;

  constructor(send: (line: string) => void) {
    this.#send = send;
  }

  /** `json` is the text of the request's jobs, or of its output. */
  ask(id: LineId, request: Request, json?: string): Promise<Reply> {
    if (this.#ended) return Promise.reject(this.#ended);
    const call = ++this.#calls;
    const head = JSON.stringify({ ...request, id, call });
    const field = request.type === "children" ? "jobs" : "output";
    this.#send(json ? `${head.slice(0, -1)},"${field}":${json}}` : head);
    return new Promise((resolve, reject) => this.#open.set(call, { resolve, reject }));
  }

  /** Sends a request that gets no reply. */
  tell(id: LineId, notice: Request): void {
    if (!this.#ended) this.#send(JSON.stringify({ ...notice, id }));
  }

  take(reply: Reply): void {
    this.#open.get(reply.call)?.resolve(reply);
    this.#open.delete(reply.call);
  }

  /** Fails all open and later requests. */
  end(error: Error): void {
    this.#ended = error;
    for (const { reject } of this.#open.values()) reject(error);
    this.#open.clear();
  }
}

export function checkedText(field: string, text: string, bytesMax: number): string {
  const fits = typeof text === "string" && text !== "" && Buffer.byteLength(text) <= bytesMax;
  if (fits && !/\p{Surrogate}/u.test(text) && !text.includes("\0")) return text;
  throw invalid(field, `must be a valid string of 1 to ${bytesMax} bytes`);
}

/** Leaves out a flag that is not set, because an older program refuses its field. */
export function checkedFlag(field: string, flag: boolean | undefined): true | undefined {
  if (flag === undefined || typeof flag === "boolean") return flag || undefined;
  throw invalid(field, "must be true or false");
}

export function checkedCount(field: string, count: number, max: number): number {
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  throw invalid(field, `must be a whole number between 1 and ${max}, got ${count}`);
}

export function checkedTime(field: string, time: Date): string {
  const year = isDate(time) ? time.getUTCFullYear() : 0;
  if (year >= 1 && year <= 9999) return time.toISOString();
  throw invalid(field, "must be a valid Date in the years 1 to 9999");
}

export function checkedJson(
  field: string,
  value: unknown,
  rules: Rules,
  bytesMax = OUTPUT_BYTES_MAX,
): string {
  const text = stringifyResult(value, field, rules);
  if (Buffer.byteLength(text) <= bytesMax) return text;
  throw invalid(field, `is longer than ${bytesMax} bytes`);
}
