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
 * A job kind, as {@link App.job} returns it. It enqueues jobs, reads their state, waits for them,
 * and keeps schedules. The process that uses it need not run a worker.
 *
 * Its methods that take a transaction run on your own connection, and need only the database role
 * `producer`. A refusal by the database aborts that transaction.
 * @typeParam Input - The arguments that `enqueue` takes.
 * @typeParam Output - What the handler returns, after it has passed through JSON. See
 *   {@link Stored}.
 * @typeParam Checked - The type by which the compiler compares the outputs of two kinds. With
 *   `strict: true` it is `Output`. Otherwise it is `any`, so that a variable can hold kinds with
 *   different outputs, and a type that you declare for an output wins.
 * @category Recording and enqueueing
 */
export class JobKind<Input = unknown, Output = unknown, Checked = Output> {
  // No member may mention `Output`, or the compiler would compare that too.
  /** @hidden */
  declare readonly [checkedType]?: [Checked];

  /** The name of the kind, such as `mail.receipt`. */
  readonly name: string;

  /** The schema from {@link KindOptions.arguments}, if the kind has one. */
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

  /**
   * Enqueues a job in your transaction. The job exists only if the transaction commits.
   *
   * @example
   * ```ts
   * await knex.transaction(async (tx) => {
   *   await tx("orders").insert({ id: 42 });
   *   await mail.enqueue(tx, { orderId: 42 }, { delayMs: 300_000 });
   * });
   * ```
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param argumentsAndOptions - The job's arguments, and then optionally its {@link JobOptions}.
   *   You can leave out the arguments if `{}` fits their type.
   * @returns The job's id, and whether it is new or an existing unique job.
   * @throws
   * - {@link InvalidError} if the arguments do not fit the schema or cannot be written as JSON, or
   *   if an option is invalid (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async enqueue(
    tx: Transaction,
    ...[args, options]: Payload<Input, JobOptions>
  ): Promise<Enqueued> {
    const [stored] = await toStore(this.schema, [args], "arguments", this.#rules);
    return this.#recorder.enqueue(tx, this.name, stored, options);
  }

  /**
   * Enqueues up to 10,000 jobs with the same options in one statement, all or none. Without unique
   * jobs, that is several times faster than single calls. To give each job its own options, use
   * {@link Recorder.enqueueMany}.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param all - The arguments of each job.
   * @returns One result for each job, in the same order.
   * @throws
   * - {@link InvalidError} if any arguments do not fit the schema or cannot be written as JSON, or
   *   if an option is invalid or there are too many jobs (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async enqueueMany(
    tx: Transaction,
    all: readonly Input[],
    options?: JobOptions,
  ): Promise<Enqueued[]> {
    const stored = await toStore(this.schema, all, "arguments", this.#rules);
    const jobs = stored.map((args) => ({ ...options, kind: this.name, arguments: args }));
    return this.#recorder.enqueueMany(tx, jobs);
  }

  /**
   * Returns the state, progress and output of a job, without waiting for it. Returns null if this
   * kind and tenant have no such job. The output has the type that the kind's handler returns.
   * @param tx - A connection, pool or transaction to read through.
   * @param options - `tenant` is the job's tenant. Without it, only a job that has none is found.
   */
  status<Kind, Expected>(
    this: Kind,
    tx: Transaction,
    id: number,
    options?: { tenant?: string },
  ): Promise<JobStatus<OutputOf<Kind, Expected>> | null>;
  // This signature lets a test replace the method with a plain function.
  /**
   * Returns the state, progress and output of a job, or null if this kind and tenant have none.
   * @hidden
   */
  status(tx: Transaction, id: number, options?: { tenant?: string }): Promise<JobStatus | null>;
  status(tx: Transaction, id: number, options?: { tenant?: string }): Promise<JobStatus | null> {
    return this.#recorder.jobStatus(tx, id, { ...options, kind: this.name });
  }

  /**
   * Waits until a job has ended, and returns its output, with the type that the kind's handler
   * returns. Commit the job's transaction first. Inside a handler, use {@link WorkflowSteps.call}
   * instead, which frees the worker's slot.
   *
   * This process need not run a worker. But its first wait starts the program `postrider` as a
   * child process, so deploy the package `postrider-server` with it. Up to 10,000 waits share that
   * child and its one connection.
   *
   * @example
   * ```ts
   * const { id } = await report.enqueue(pool, { month }, { key: `report:${month}` });
   * const { url } = await report.result(id, { timeoutMs: 10_000, signal: request.signal });
   * ```
   * @throws
   * - {@link JobFailedError} if the job was discarded or cancelled.
   * - {@link OutputLostError} if the job has completed, but its output was not stored or is erased.
   * - {@link WaitTimeoutError} if the job has not ended in time, by default 30 seconds. It goes on.
   * - {@link JobNotFoundError} if this kind and tenant have no such job.
   * - {@link InvalidError} if `id` is no whole number, or an option is invalid.
   * - {@link EngineError} if the program cannot start, or has died three times during this wait.
   * - The reason of `options.signal`, if that aborts. The job goes on.
   */
  result<Kind, Expected>(
    this: Kind,
    id: number,
    options?: ResultOptions,
  ): Promise<OutputOf<Kind, Expected>>;
  // This signature lets a test replace the method with a plain function.
  /**
   * Waits until a job has ended, and returns its output.
   * @hidden
   */
  result(id: number, options?: ResultOptions): Promise<unknown>;
  result(id: number, options?: ResultOptions): Promise<unknown> {
    return this.#following.result(this.name, id, options);
  }

  /**
   * Yields the entries of a job's log as they come, from the first one or from `options.after`. A
   * handler writes them with {@link Job.log}. The iteration ends when the job does, even if that
   * has failed, and {@link JobKind.result} then says how. Like `result`, it needs the program
   * `postrider`.
   *
   * A retry appends to the same log, so start anew when an entry's `attempt` changes.
   *
   * @example
   * ```ts
   * for await (const entry of answer.follow(id, { after: Number(lastEventId ?? 0), signal })) {
   *   if (entry.level !== null || entry.dropped > 0) continue;
   *   response.write(`id: ${entry.number}\ndata: ${stringify(entry.value)}\n\n`);
   * }
   * ```
   * @throws
   * - {@link InvalidError} at once, if `id` is no whole number or an option is invalid. The other
   *   errors come from the iteration.
   * - {@link WaitTimeoutError} if no entry has come in time, by default five minutes. The job goes
   *   on.
   * - {@link JobNotFoundError} if this kind and tenant have no such job.
   * - {@link EngineError} if the program cannot start, or has died three times during one wait.
   * - The reason of `options.signal`, if that aborts.
   */
  follow(id: number, options?: FollowOptions): AsyncIterableIterator<LogEntry> {
    return this.#following.follow(this.name, id, options);
  }

  /**
   * Returns the id of the newest unfinished job of this kind with this {@link JobOptions.key}, or
   * else that of the newest finished one that retention still keeps. Returns null if there is none.
   *
   * @example
   * ```ts
   * const id = await report.find(pool, `report:${month}`);
   * ```
   * @param tx - A connection, pool or transaction to read through.
   * @param options - `tenant` is the job's tenant. Without it, only a job that has none is found.
   * @throws An {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database,
   *   and an {@link InvalidError} if an argument or option is invalid.
   */
  find(
    tx: Transaction,
    key: string,
    options?: { tenant?: string | undefined },
  ): Promise<number | null> {
    return this.#recorder.findJob(tx, this.name, key, options);
  }

  /**
   * Cancels a job of this kind when your transaction commits. A running handler is interrupted
   * within five seconds, and the job's children are cancelled too, unless they are detached. Make
   * this the last call of the transaction, because it locks the job.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param options - `tenant` is the job's tenant. Without it, only a job that has none is found.
   */
  cancel(tx: Transaction, id: number, options?: { tenant?: string }): Promise<Cancellation> {
    return this.#recorder.cancelJob(tx, id, { ...options, kind: this.name });
  }

  /**
   * Creates or changes a schedule in your transaction. Each tick of the cron expression then
   * enqueues a job with the schedule's tenant, key and arguments. Use it for times that your
   * customers choose, and {@link App.periodic} for times that your code fixes.
   *
   * Setting a schedule again keeps its next tick, unless its times change.
   *
   * @example
   * ```ts
   * const options = { timeZone: "Europe/Berlin", tenant: "acme" };
   * await digest.setSchedule(tx, "user:7", "0 8 * * MON", { userId: 7 }, options);
   * ```
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param key - Names the schedule, together with the kind and the tenant. Up to 1,024 bytes.
   * @param cron - Five fields (minute, hour, day of the month, month, weekday), or a name such as
   *   `@daily`.
   * @param argumentsAndOptions - The arguments of each job, and then optionally the
   *   {@link ScheduleOptions}. You can leave out the arguments if `{}` fits their type.
   * @throws
   * - {@link InvalidError} if the arguments do not fit the schema, or if the key, the cron
   *   expression or the time zone is invalid (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async setSchedule(
    tx: Transaction,
    key: string,
    cron: string,
    ...[args, options]: Payload<Input, ScheduleOptions>
  ): Promise<ScheduleChange> {
    const [stored] = await toStore(this.schema, [args], "arguments", this.#rules);
    return this.#recorder.setSchedule(tx, this.name, key, cron, stored, options);
  }

  /**
   * Deletes the schedule with this key in your transaction, and returns whether there was one. The
   * jobs that it has enqueued stay.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param options - `tenant` is the schedule's tenant. Without it, only a schedule that has none
   *   is found.
   * @throws An {@link InvalidError} if the key or an option is invalid.
   */
  deleteSchedule(
    tx: Transaction,
    key: string,
    options?: { tenant?: string | undefined },
  ): Promise<boolean> {
    return this.#recorder.deleteSchedule(tx, this.name, key, options);
  }

  /**
   * Returns one tenant's schedules of this kind, the oldest first.
   * @param tx - A connection, pool or transaction to read through.
   * @param filter - The `tenant`, and optionally one `key`. Without a tenant, only the schedules
   *   that have none are found.
   * @throws An {@link InvalidError} if the filter has an unknown field.
   */
  schedules(tx: Transaction, filter?: Omit<ScheduleFilter, "kind">): Promise<Schedule[]> {
    return this.#recorder.listSchedules(tx, { ...filter, kind: this.name });
  }
}

/** Keeps a failed `matches` from ruling out other event types with the same payload. */
declare const matched: unique symbol;

/**
 * An event type, as {@link App.event} returns it. It records events. Pass it to
 * {@link App.subscription} or to a wait, and its schema parses the payload there.
 * @typeParam Input - The payload that `record` takes.
 * @typeParam Output - The payload that handlers get, which is the schema's output.
 * @category Recording and enqueueing
 */
export class EventType<Input = unknown, Output = Input> {
  /** The name of the type, such as `order.placed`. */
  readonly name: string;

  /** The schema from {@link TypeOptions.data}, if the type has one. */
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

  /**
   * Returns whether an event has this type, and narrows the type of its payload. Use it after a
   * wait for several definitions. It compares only the type's name, and returns false for null.
   *
   * @example
   * ```ts
   * const answer = await job.waitForEvent("bank", [paid, declined], subject, { timeoutMs });
   * if (paid.matches(answer)) console.log(answer.data.amount);
   * ```
   */
  matches(event: Event | null): event is Event<Output> & { [matched]: true } {
    return event?.type === this.name;
  }

  /**
   * Records an event in your transaction. The event exists only if the transaction commits. A
   * refusal by the database aborts the transaction.
   *
   * @example
   * ```ts
   * await knex.transaction(async (tx) => {
   *   await tx("orders").insert({ id: 42 });
   *   await orderPlaced.record(tx, "order:42", { amount: 12 }, { tenant: "acme" });
   * });
   * ```
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param subject - What the event is about, such as `order:42`. It has 1 to 1,024 bytes, without
   *   control characters.
   * @param dataAndOptions - The payload, and then optionally the {@link EventOptions}. You can
   *   leave out the payload if `{}` fits its type.
   * @returns The event's id, a UUID.
   * @throws
   * - {@link InvalidError} if the payload does not fit its schema or cannot be written as JSON, or
   *   if the subject or an option is invalid (`PR002`).
   * - {@link UndeclaredTypeError} (`PR001`) if the type is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the payload exceeds the limit, 256 KiB by default.
   * - {@link IdTakenError} (`PR004`) if the `id` was already recorded with different content.
   * - {@link BackpressureError} (`PR010`) if the backlog of the tenant or type is at its limit.
   */
  async record(
    tx: Transaction,
    subject: string,
    ...[data, options]: Payload<Input, EventOptions>
  ): Promise<string> {
    const [stored] = await toStore(this.schema, [data], "data", this.#rules);
    return this.#recorder.record(tx, this.name, subject, stored, options);
  }
}
