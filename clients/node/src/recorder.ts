// Records events and enqueues jobs in the caller's transaction. The database validates them.

import { quote, run, type Transaction } from "./drivers.js";
import { milliseconds } from "./duration.js";
import { invalid } from "./errors.js";

export interface EventOptions {
  /** The ordering key; defaults to the subject. */
  key?: string;
  tenant?: string;
  headers?: Record<string, string>;
  /** A UUID that makes the call idempotent. */
  id?: string;
  /** A payload that is not JSON; needs `contentType`. */
  body?: Uint8Array;
  contentType?: string;
}

export interface NewEvent extends EventOptions {
  type: string;
  subject: string;
  data?: unknown;
}

export interface JobOptions {
  runAt?: Date;
  delayMs?: number;
  priority?: "high" | "normal" | "low" | "bulk";
  maxAttempts?: number;
  tenant?: string;
  /** The entity that the job concerns, for ordering and limits. */
  key?: string;
  /** The top-level arguments that identify a duplicate, or `["*"]` for all. */
  uniqueBy?: readonly string[];
  /** The states in which a job counts as a duplicate; only `pending` by default. */
  uniqueStates?: readonly ("pending" | "running" | "completed" | "discarded" | "cancelled")[];
  uniqueForMs?: number;
  /** Replaces a pending duplicate's arguments, and postpones it by this much. */
  debounceMs?: number;
  debounceMaxMs?: number;
}

export interface NewJob extends JobOptions {
  kind: string;
  arguments?: unknown;
}

/** The new job, or the unique job that was found instead. */
export interface Enqueued {
  id: number;
  result: "inserted" | "exists" | "replaced";
}

const DURATIONS = new Set(["delay", "uniqueFor", "debounce", "debounceMax"]);

/** Converts an option to the form that the batch functions read. */
function convert(name: string, value: unknown): unknown {
  if (value === undefined || value === null) return value;
  if (name.endsWith("Ms")) return `${milliseconds(name, value as number)} milliseconds`;
  if (DURATIONS.has(name) && typeof value === "number") {
    throw invalid(name, `is called ${name}Ms, and takes milliseconds`);
  }
  if (name === "runAt" && !(value instanceof Date && Number.isFinite(value.getTime()))) {
    throw invalid(name, "must be a valid Date");
  }
  if (name !== "body") return value;
  if (!(value instanceof Uint8Array)) throw invalid(name, "must be a Buffer or Uint8Array");
  return Buffer.from(value).toString("hex");
}

function element(item: NewEvent | NewJob): object {
  const sqlName = (name: string) => name.replace(/Ms$/, "").replace(/[A-Z]/g, "_$&").toLowerCase();
  const fields = Object.entries(item).map(([name, value]) => [sqlName(name), convert(name, value)]);
  return Object.fromEntries(fields);
}

/** Records events and enqueues jobs. It holds no connection. */
export class Recorder {
  readonly #schema: string;

  constructor(options: { schema?: string } = {}) {
    this.#schema = quote(options.schema);
  }

  /** Records an event and returns its id. Without `data`, the payload is `{}`. */
  async record(
    tx: Transaction,
    type: string,
    subject: string,
    data?: unknown,
    options?: EventOptions,
  ): Promise<string> {
    const [id] = await this.recordMany(tx, [{ ...options, type, subject, data }]);
    return id as string;
  }

  /** Records up to 10,000 events in one statement. */
  async recordMany(tx: Transaction, events: readonly NewEvent[]): Promise<string[]> {
    return run(tx, `${this.#schema}.record_many(input)`, events.map(element));
  }

  /** Enqueues a job. Without `args`, its arguments are `{}`. */
  async enqueue(
    tx: Transaction,
    kind: string,
    args?: unknown,
    options?: JobOptions,
  ): Promise<Enqueued> {
    const [enqueued] = await this.enqueueMany(tx, [{ ...options, kind, arguments: args }]);
    return enqueued as Enqueued;
  }

  /** Enqueues up to 10,000 jobs in one statement. */
  async enqueueMany(tx: Transaction, jobs: readonly NewJob[]): Promise<Enqueued[]> {
    const rows = `select json_build_object('id', job_id, 'result', result)
      from ${this.#schema}.enqueue_many(input) order by batch_place`;
    return run(tx, `array(${rows})`, jobs.map(element));
  }

  /** Locks an ordering key until the transaction ends, so that its events commit in order. */
  async lockKey(tx: Transaction, key: string, options: { tenant?: string } = {}): Promise<string> {
    const input = [key, options.tenant ?? ""];
    return run(tx, `${this.#schema}.lock_key(input ->> 0, input ->> 1)`, input);
  }
}
