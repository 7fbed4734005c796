// Job kinds and event types that know their payload's type.

import type { Transaction } from "./drivers.js";
import { DAY, milliseconds } from "./duration.js";
import { invalid } from "./errors.js";
import type { Event } from "./messages.js";
import { type StandardSchema, toStore } from "./payloads.js";
import type {
  Cancellation,
  Enqueued,
  EventOptions,
  JobOptions,
  JobStatus,
  Recorder,
} from "./recorder.js";

/** How the jobs of a kind or subscription run. The engine checks the values. */
export interface Policy {
  queue?: string;
  maxAttempts?: number;
  timeoutMs?: number;
  priority?: "high" | "normal" | "low" | "bulk";
  /** The delays between attempts in ms, whose last repeats, or a doubling range such as `2s..6h`. */
  backoff?: string | readonly number[];
  /** Runs the jobs of each key in order, and says what follows when one fails for good. */
  inOrder?: "block" | "park" | "skip";
  lanes?: "key" | "tenant" | "subscription";
  runningMax?: number;
  /** Jobs per lane and period, such as `100/1s`. */
  rate?: string;
  /** The type of an event to record when a job is discarded. It has the job's payload. */
  discardEvent?: string | { name: string };
  /** A declaration never overwrites one with a higher version. */
  version?: number;
  /** Says that the handler calls `complete`, so that batched deliveries get a row each. */
  completesInTransaction?: boolean;
}

export interface KindOptions<Input, Output> extends Policy {
  arguments?: StandardSchema<Input, Output>;
}

export interface SubscriptionOptions<Data> extends Policy {
  /** The schema for the events of globs. */
  data?: StandardSchema<unknown, Data>;
  tenant?: string;
  /** A JSON path such as `$.data.amount > 100`. */
  filter?: string;
  coalesce?: boolean;
  /** Stores up to this many deliveries as one batch, from 2 to 1,000. */
  batch?: number;
  /** Claims several events of a key at once. Implies `inOrder: "block"` and `batch: 500`. */
  pipelined?: boolean;
  /** Where a new subscription starts: `beginning`, an age such as `2d`, or a time. */
  backfill?: string;
}

export interface TypeOptions<Input, Output> {
  data?: StandardSchema<Input, Output>;
  /** Whether the events can reach customers' endpoints. */
  external?: boolean;
  description?: string;
  /** A schema that the database checks, whoever records the event. */
  jsonSchema?: object;
  check?: "enforce" | "warn" | "off";
  version?: number;
}

export interface PeriodicOptions<Input> {
  arguments?: Input;
  /** Defaults to the name of the job kind. */
  name?: string;
  timeZone?: string;
  priority?: "high" | "normal" | "low" | "bulk";
  catchUp?: "skip" | "once" | "all";
  catchUpMax?: number;
  version?: number;
}

export function rejectUnknown(rest: object): void {
  for (const name of Object.keys(rest)) throw invalid(name, "is no option here");
}

/** Arranges a policy as the engine reads it. */
export function declaration(name: string, options: Policy) {
  const { queue = "default", maxAttempts, timeoutMs, priority, backoff, ...more } = options;
  const { inOrder, lanes, runningMax, rate, discardEvent, version, ...rest } = more;
  rejectUnknown(rest);
  const wait = (delay: number) => `${milliseconds("backoff", delay)}ms`;
  const policy = {
    queue,
    max_attempts: maxAttempts,
    timeout_ms: timeoutMs === undefined ? undefined : milliseconds("timeoutMs", timeoutMs, 1, DAY),
    priority,
    backoff: Array.isArray(backoff) ? backoff.map(wait).join() : backoff,
    lanes: { in_order: inOrder, by: lanes, running_max: runningMax, rate },
  };
  const discard_event = typeof discardEvent === "object" ? discardEvent?.name : discardEvent;
  return { name, policy, discard_event, version };
}

/** A payload may be left out if `{}` would do. */
type Payload<Input, Options> =
  Record<never, never> extends Input
    ? [payload?: Input, options?: Options]
    : [payload: Input, options?: Options];

/** A job kind, from `App.job`. */
export class JobKind<Input = unknown> {
  readonly name: string;
  readonly schema: StandardSchema<Input, unknown> | undefined;
  readonly #recorder: Recorder;

  constructor(name: string, schema: JobKind<Input>["schema"], recorder: Recorder) {
    this.name = name;
    this.schema = schema;
    this.#recorder = recorder;
  }

  /** Enqueues a job in the transaction. */
  async enqueue(
    tx: Transaction,
    ...[args, options]: Payload<Input, JobOptions>
  ): Promise<Enqueued> {
    const [stored] = await toStore(this.schema, [args], "arguments");
    return this.#recorder.enqueue(tx, this.name, stored, options);
  }

  /** Enqueues up to 10,000 jobs with the same options, in one statement. */
  async enqueueMany(
    tx: Transaction,
    all: readonly Input[],
    options?: JobOptions,
  ): Promise<Enqueued[]> {
    const stored = await toStore(this.schema, all, "arguments");
    const jobs = stored.map((args) => ({ ...options, kind: this.name, arguments: args }));
    return this.#recorder.enqueueMany(tx, jobs);
  }

  /** Returns the state, progress and result of a job of this kind, or null if there is none. */
  status(tx: Transaction, id: number, options?: { tenant?: string }): Promise<JobStatus | null> {
    return this.#recorder.jobStatus(tx, id, { ...options, kind: this.name });
  }

  /** Cancels a job of this kind when the transaction commits. Call it last. */
  cancel(tx: Transaction, id: number, options?: { tenant?: string }): Promise<Cancellation> {
    return this.#recorder.cancelJob(tx, id, { ...options, kind: this.name });
  }
}

/** Keeps a failed `matches` from ruling out other event types with the same payload. */
declare const matched: unique symbol;

/** An event type, from `App.event`. */
export class EventType<Input = unknown, Output = Input> {
  readonly name: string;
  readonly schema: StandardSchema<Input, Output> | undefined;
  readonly #recorder: Recorder;

  constructor(name: string, schema: EventType<Input, Output>["schema"], recorder: Recorder) {
    this.name = name;
    this.schema = schema;
    this.#recorder = recorder;
  }

  /** Returns whether an event has this type, as after a wait for several definitions. */
  matches(event: Event | null): event is Event<Output> & { [matched]: true } {
    return event?.type === this.name;
  }

  /** Records an event in the transaction, and returns its id. */
  async record(
    tx: Transaction,
    subject: string,
    ...[data, options]: Payload<Input, EventOptions>
  ): Promise<string> {
    const [stored] = await toStore(this.schema, [data], "data");
    return this.#recorder.record(tx, this.name, subject, stored, options);
  }
}
