// Job kinds and event types that know their payload's type.

import type { Rules } from "../base/strict.js";
import { type StandardSchema, toStore } from "../values/payloads.js";
import type { Transaction } from "./drivers.js";
import type { Event } from "./events.js";
import type { Following, FollowOptions, LogEntry, ResultOptions } from "./following.js";
import type {
  Cancellation,
  Enqueued,
  EventOptions,
  JobOptions,
  JobStatus,
  Recorder,
} from "./recorder.js";
import type { Schedule, ScheduleChange, ScheduleFilter, ScheduleOptions } from "./schedules.js";

/** A payload may be left out if `{}` would do. */
type Payload<Input, Options> =
  Record<never, never> extends Input
    ? [payload?: Input, options?: Options]
    : [payload: Input, options?: Options];

/** Holds the type by which kinds are compared, and exists only for the compiler. */
declare const checkedType: unique symbol;

/** The output of a kind. If that is not checked, a type that the caller expects comes first. */
export type OutputOf<Kind, Expected> =
  Kind extends JobKind<infer _Input, infer Output, infer Checked>
    ? [unknown, unknown] extends [Checked, Expected]
      ? Output
      : unknown extends Checked
        ? Expected
        : Output
    : Expected;

/**
 * A job kind, from `App.job`. `Output` is what its handler returns, after its way through JSON.
 * Only `Checked` decides whether one kind can stand for another. Without `strict` it is `any`.
 */
export class JobKind<Input = unknown, Output = unknown, Checked = Output> {
  // No member may mention `Output`, or the compiler would compare that too.
  declare readonly [checkedType]?: [Checked];
  readonly name: string;
  readonly schema: StandardSchema<Input, unknown> | undefined;
  readonly #recorder: Recorder;
  readonly #rules: Rules;
  readonly #following: Following;

  constructor(
    name: string,
    schema: JobKind<Input>["schema"],
    recorder: Recorder,
    rules: Rules,
    following: Following,
  ) {
    this.name = name;
    this.schema = schema;
    this.#recorder = recorder;
    this.#rules = rules;
    this.#following = following;
  }

  /** Enqueues a job in the transaction. */
  async enqueue(
    tx: Transaction,
    ...[args, options]: Payload<Input, JobOptions>
  ): Promise<Enqueued> {
    const [stored] = await toStore(this.schema, [args], "arguments", this.#rules);
    return this.#recorder.enqueue(tx, this.name, stored, options);
  }

  /** Enqueues up to 10,000 jobs with the same options, in one statement. */
  async enqueueMany(
    tx: Transaction,
    all: readonly Input[],
    options?: JobOptions,
  ): Promise<Enqueued[]> {
    const stored = await toStore(this.schema, all, "arguments", this.#rules);
    const jobs = stored.map((args) => ({ ...options, kind: this.name, arguments: args }));
    return this.#recorder.enqueueMany(tx, jobs);
  }

  /** Returns the state, progress and result of a job of this kind, or null if there is none. */
  status<Kind, Expected>(
    this: Kind,
    tx: Transaction,
    id: number,
    options?: { tenant?: string },
  ): Promise<JobStatus<OutputOf<Kind, Expected>> | null>;
  // This signature lets a test replace the method with a plain function.
  status(tx: Transaction, id: number, options?: { tenant?: string }): Promise<JobStatus | null>;
  status(tx: Transaction, id: number, options?: { tenant?: string }): Promise<JobStatus | null> {
    return this.#recorder.jobStatus(tx, id, { ...options, kind: this.name });
  }

  /**
   * Waits for a job of this kind, and returns its output. Commit the job's transaction first. This
   * process need not run a worker.
   * @throws {JobFailedError} if the job was discarded or cancelled.
   * @throws {WaitTimeoutError} if it has not ended in time.
   * @throws {JobNotFoundError} if this kind and tenant have no such job.
   */
  result<Kind, Expected>(
    this: Kind,
    id: number,
    options?: ResultOptions,
  ): Promise<OutputOf<Kind, Expected>>;
  // This signature lets a test replace the method with a plain function.
  result(id: number, options?: ResultOptions): Promise<unknown>;
  result(id: number, options?: ResultOptions): Promise<unknown> {
    return this.#following.result(this.name, id, options);
  }

  /**
   * Yields the entries of a job's log as they come, until the job has ended in any way.
   * @throws {WaitTimeoutError} if no entry has come in time.
   * @throws {JobNotFoundError} if this kind and tenant have no such job.
   */
  follow(id: number, options?: FollowOptions): AsyncIterableIterator<LogEntry> {
    return this.#following.follow(this.name, id, options);
  }

  /** Returns the id of the newest unfinished job with a key, or else of the newest finished one. */
  find(
    tx: Transaction,
    key: string,
    options?: { tenant?: string | undefined },
  ): Promise<number | null> {
    return this.#recorder.findJob(tx, this.name, key, options);
  }

  /** Cancels a job of this kind when the transaction commits. Call it last. */
  cancel(tx: Transaction, id: number, options?: { tenant?: string }): Promise<Cancellation> {
    return this.#recorder.cancelJob(tx, id, { ...options, kind: this.name });
  }

  /** Creates or changes the schedule with this key, which enqueues a job at each tick of `cron`. */
  async setSchedule(
    tx: Transaction,
    key: string,
    cron: string,
    ...[args, options]: Payload<Input, ScheduleOptions>
  ): Promise<ScheduleChange> {
    const [stored] = await toStore(this.schema, [args], "arguments", this.#rules);
    return this.#recorder.setSchedule(tx, this.name, key, cron, stored, options);
  }

  /** Deletes the schedule with this key, and returns whether there was one. */
  deleteSchedule(
    tx: Transaction,
    key: string,
    options?: { tenant?: string | undefined },
  ): Promise<boolean> {
    return this.#recorder.deleteSchedule(tx, this.name, key, options);
  }

  /** Returns a tenant's schedules of this kind, the oldest first. */
  schedules(tx: Transaction, filter?: Omit<ScheduleFilter, "kind">): Promise<Schedule[]> {
    return this.#recorder.listSchedules(tx, { ...filter, kind: this.name });
  }
}

/** Keeps a failed `matches` from ruling out other event types with the same payload. */
declare const matched: unique symbol;

/** An event type, from `App.event`. */
export class EventType<Input = unknown, Output = Input> {
  readonly name: string;
  readonly schema: StandardSchema<Input, Output> | undefined;
  readonly #recorder: Recorder;
  readonly #rules: Rules;

  constructor(
    name: string,
    schema: EventType<Input, Output>["schema"],
    recorder: Recorder,
    rules: Rules,
  ) {
    this.name = name;
    this.schema = schema;
    this.#recorder = recorder;
    this.#rules = rules;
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
    const [stored] = await toStore(this.schema, [data], "data", this.#rules);
    return this.#recorder.record(tx, this.name, subject, stored, options);
  }
}
