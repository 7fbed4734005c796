// Records events and enqueues jobs in the caller's transaction. The database validates them.

import { isDate, isUint8Array } from "node:util/types";
import { milliseconds } from "../base/duration.js";
import { type EndReason, invalid, rejectUnknown } from "../base/errors.js";
import { Rules } from "../base/strict.js";
import { written } from "../values/json.js";
import { quote, run, runExact, type Transaction } from "./drivers.js";
import { activeTrace, withTrace } from "./opentelemetry.js";
import {
  type Schedule,
  type ScheduleChange,
  type ScheduleFilter,
  type ScheduleOptions,
  type ScheduleRow,
  toSchedule,
} from "./schedules.js";

/**
 * The options of {@link EventType.record} and {@link Recorder.record}.
 * @category Recording and enqueueing
 */
export interface EventOptions {
  /**
   * The ordering key, of up to 1,024 bytes. A subscription with `inOrder` gets the events of one
   * tenant and key one at a time, in order.
   * @defaultValue The subject
   */
  key?: string;

  /** The tenant that owns the event, of up to 255 bytes. By default it has none. */
  tenant?: string;

  /**
   * Values that travel with the event but are not its payload, such as a request's id. Together
   * they may have 8 KiB. The name `content-type` and the prefixes `postrider-`, `webhook-` and
   * `ce-` are reserved. The active span of OpenTelemetry is added as `traceparent` and
   * `tracestate`, unless you pass a `traceparent`.
   */
  headers?: Record<string, string>;

  /**
   * The event's id, a UUID, which makes the call idempotent. Repeating the call with the same id
   * within the `idempotency_window`, 7 days by default, records nothing. With different content it
   * throws {@link IdTakenError}. The timestamp of a UUIDv7 must be current.
   * @defaultValue A new UUIDv7
   */
  id?: string;

  /**
   * A payload that is not JSON. It needs `contentType`, and cannot be combined with a JSON payload.
   * Handlers find it in {@link Event.body}.
   */
  body?: Uint8Array;

  /** The media type of `body`, such as `image/png`. It is allowed only with `body`. */
  contentType?: string;
}

/**
 * One event for {@link Recorder.recordMany}.
 * @category Recording and enqueueing
 */
export interface NewEvent extends EventOptions {
  /** The name of a declared event type, such as `order.placed`. */
  type: string;

  /**
   * What the event is about, such as `order:42`. It has 1 to 1,024 bytes, without control
   * characters.
   */
  subject: string;

  /**
   * The JSON payload, of up to 256 KiB unless the database has another limit.
   * @defaultValue `{}`
   */
  data?: unknown;
}

/**
 * The options of {@link JobKind.enqueue} and {@link Recorder.enqueue}. An invalid value or
 * combination throws {@link InvalidError}.
 * @category Recording and enqueueing
 */
export interface JobOptions {
  /**
   * The earliest time at which the job starts, within a hundred years. Give only one of `runAt`,
   * `delayMs` and `debounceMs`. By default the job is due at once.
   */
  runAt?: Date;

  /**
   * How long after this call the job is due, in milliseconds, up to a year. Give only one of
   * `runAt`, `delayMs` and `debounceMs`. By default the job is due at once.
   */
  delayMs?: number;

  /**
   * Discards the job with the error `expired before it started`, unless it has started by this
   * time. Retries and waits of a started job go on after it. It must be after `runAt`, and cannot
   * be combined with `expiresAfterMs`. By default a job never expires.
   */
  expiresAt?: Date;

  /**
   * Discards the job with the error `expired before it started`, unless it has started this many
   * milliseconds after it is due. Retries and waits of a started job go on after that. It must be
   * above 0 and at most a year, and cannot be combined with `expiresAt`. By default a job never
   * expires.
   */
  expiresAfterMs?: number;

  /**
   * The job's priority within its queue. Due jobs start in the order `high`, `normal`, `low`,
   * `bulk`.
   * @defaultValue The priority of the job's kind
   */
  priority?: "high" | "normal" | "low" | "bulk";

  /**
   * How many attempts this job gets before it is discarded, from 1 to 1,000.
   * @defaultValue The `maxAttempts` of the job's kind
   */
  maxAttempts?: number;

  /**
   * The tenant that owns the job, of up to 255 bytes. Calls that look for the job must name the
   * same tenant. By default it has none.
   */
  tenant?: string;

  /**
   * What the job is about, such as `order:42`, in up to 1,024 bytes. {@link Policy.inOrder} and
   * `lanes: "key"` order and limit jobs by it, and {@link JobKind.find} finds a job by it. It does
   * not make the job unique: `uniqueBy` does. By default the job has no key.
   */
  key?: string;

  /**
   * Makes the job unique by these top-level arguments, up to 20. If a pending job of the same kind
   * and tenant has the same values for them, the call adds nothing, and returns that job with the
   * result `exists`. `["*"]` compares all arguments, and `[]` allows one job for each kind and
   * tenant. Headers never count. By default jobs are not unique.
   *
   * Each name must be among the arguments, and is spelled as there. The existing job cannot start
   * until your transaction ends, so it sees your writes.
   *
   * @example
   * ```ts
   * await mail.enqueue(tx, { orderId: 42 }, { uniqueBy: ["orderId"] }); // result: "inserted"
   * await mail.enqueue(tx, { orderId: 42 }, { uniqueBy: ["orderId"] }); // result: "exists"
   * ```
   */
  uniqueBy?: readonly string[];

  /**
   * The states in which an existing job counts as a duplicate for `uniqueBy`. By default a running
   * job does not count, because it may have read stale data. A job that awaits a retry is
   * `pending`. For this option only, an unfinished job that has steps counts as `running`, also
   * while it sleeps or waits.
   *
   * @example
   * ```ts
   * // At most one reminder a day for each user, even after it was sent.
   * await remind.enqueue(tx, { userId: 7 }, {
   *   uniqueBy: ["userId"],
   *   uniqueStates: ["pending", "running", "completed"],
   *   uniqueForMs: 86_400_000,
   * });
   * ```
   * @defaultValue `["pending"]`
   */
  uniqueStates?: readonly ("pending" | "running" | "completed" | "discarded" | "cancelled")[];

  /**
   * How long after it was enqueued an existing job counts as a duplicate, in milliseconds, up to a
   * year. It needs `uniqueBy`, and the job must also be in one of the `uniqueStates`. By default
   * there is no time limit, but a finished job counts only while retention keeps it.
   */
  uniqueForMs?: number;

  /**
   * Runs a unique job only once no duplicate has been enqueued for this many milliseconds, up to a
   * year. Each call replaces the pending job's arguments and headers, restarts its delay, and has
   * the result `replaced`. It needs `uniqueBy`, and cannot be combined with `runAt` or `delayMs`.
   *
   * Once the job has started, a call adds a new one. The two can overlap, unless all workers of the
   * kind are `strict`.
   *
   * @example
   * ```ts
   * // Runs five seconds after the last edit, and at most a minute after the first.
   * await reindex.enqueue(tx, { documentId: 7 }, {
   *   uniqueBy: ["documentId"],
   *   debounceMs: 5_000,
   *   debounceMaxMs: 60_000,
   * });
   * ```
   */
  debounceMs?: number;

  /**
   * The longest that a debounced job is put off after the first call, in milliseconds, up to a
   * year. It needs `debounceMs`. By default there is no limit, so steady calls put the job off for
   * ever.
   */
  debounceMaxMs?: number;

  /**
   * The name of a group to add the job to, such as `import:42`. The first job creates the group.
   * After {@link Recorder.closeGroup}, one event tells you when all its jobs have ended. A finished
   * or cancelled group refuses jobs. By default the job is in no group.
   */
  group?: string;

  /**
   * Values for the handler that are not arguments, such as a language. It finds them in
   * `job.headers`. Together they may have 8 KiB. The name `content-type` and the prefixes
   * `postrider-`, `webhook-` and `ce-` are reserved. The active span of OpenTelemetry is added as
   * `traceparent` and `tracestate`, unless you pass a `traceparent`.
   */
  headers?: Record<string, string>;
}

/**
 * One job for {@link Recorder.enqueueMany}.
 * @category Recording and enqueueing
 */
export interface NewJob extends JobOptions {
  /** The name of a declared job kind, such as `mail.receipt`. */
  kind: string;

  /**
   * The job's arguments: any JSON, of up to 256 KiB unless the database has another limit.
   * @defaultValue `{}`
   */
  arguments?: unknown;
}

/**
 * The job that `enqueue` has added, or the unique job that it has found instead.
 * @category Recording and enqueueing
 */
export interface Enqueued {
  /** The job's id, for `status`, `result`, `follow` and `cancel`. */
  id: number;

  /**
   * What the call has done:
   *
   * - `inserted`: it has added a new job.
   * - `exists`: it has found a duplicate by `uniqueBy`, and added nothing.
   * - `replaced`: it has given a pending debounced job these arguments and headers.
   */
  result: "inserted" | "exists" | "replaced";
}

/**
 * Where {@link Recorder.jobStatus} and {@link Recorder.cancelJob} look for a job. Ids can be
 * guessed, so give both fields if the id comes from a user.
 * @category Following jobs
 */
export interface JobScope {
  /** The job's tenant. Without it, only a job that has no tenant is found. */
  tenant?: string;

  /** The name of the job's kind. Without it, a job of any kind is found. */
  kind?: string;
}

/**
 * The state of an enqueued job, from {@link JobKind.status} or {@link Recorder.jobStatus}.
 * @category Following jobs
 */
export interface JobStatus<Output = unknown> {
  /**
   * The job's state. It is `pending` while the job waits for its due time, for a worker or for a
   * retry, and while it sleeps or waits in a step. It is `discarded` if the job has failed for good
   * or expired.
   */
  state: "pending" | "running" | "completed" | "discarded" | "cancelled";

  /**
   * How many attempts the job has used, including one that is running. A run that ends in a snooze,
   * a sleep or a wait does not count. So this is 0 before the job starts, and again while it sleeps
   * in its first attempt.
   */
  attempt: number;

  /** The last value that the handler has passed to {@link Steps.reportProgress}, or null. */
  progress: unknown;

  /** The name of the step in which the job sleeps or waits, or null. */
  waitsIn: string | null;

  /** What the handler has returned. It is null until the job has completed. */
  output: Output | null;

  /** The job's last error. It is null if there was none, or if the job has completed. */
  error: string | null;

  /**
   * Why the job was discarded or cancelled, or while it is pending how its last attempt ended. Like
   * `dueAt` and `expiresAt`, it is not enumerable, so a spread and `JSON.stringify` leave it out.
   */
  readonly reason?: EndReason | null;

  /** When a pending job is due, or null. For a job that waits, this is the wait's timeout. */
  readonly dueAt?: Date | null;

  /** When the job is discarded unless it has started, or null. */
  readonly expiresAt?: Date | null;
}

/** A row of the SQL function `job_details`. */
interface JobDetailsRow extends JobStatus {
  due_at: string | null;
  expires_at: string | null;
}

function toJobStatus({ reason, due_at, expires_at, ...status }: JobDetailsRow): JobStatus {
  const time = (text: string | null) => (text === null ? null : new Date(text));

  return Object.defineProperties(status, {
    reason: { value: reason },
    dueAt: { value: time(due_at) },
    expiresAt: { value: time(expires_at) },
  });
}

/**
 * The result of {@link JobKind.cancel} or {@link Recorder.cancelJob}:
 *
 * - `cancelled`: the job was pending, and is cancelled when the transaction commits.
 * - `asked_to_stop`: the job is running, and its handler is interrupted after the commit.
 * - `already_finished`: the job has completed, or was discarded or cancelled.
 * - `not_found`: this tenant and kind have no such job.
 * @category Following jobs
 */
export type Cancellation = "cancelled" | "asked_to_stop" | "already_finished" | "not_found";

/**
 * The result of {@link Recorder.cancelGroup}:
 *
 * - `cancelled`: the group's unfinished jobs are cancelled when the transaction commits.
 * - `already_finished`: the group has finished, so nothing is left to cancel.
 * - `not_found`: this tenant has no such group.
 * @category Following jobs
 */
export type GroupCancellation = "cancelled" | "already_finished" | "not_found";

/**
 * The state of a group and the counts of its jobs, from {@link Recorder.groupStatus}.
 * @category Following jobs
 */
export interface GroupStatus {
  /**
   * `open` until {@link Recorder.closeGroup}, then `closed`, and `finished` once all its jobs have
   * ended and its event is recorded.
   */
  state: "open" | "closed" | "finished";

  /** How many jobs the group has. */
  total: number;

  /** How many of its jobs are pending or running. */
  unfinished: number;

  /** How many of its jobs have completed. */
  completed: number;

  /** How many of its jobs were discarded. */
  discarded: number;

  /** How many of its jobs were cancelled. */
  cancelled: number;
}

const JOB = "(input ->> 'id')::bigint, coalesce(input ->> 'tenant', ''), input ->> 'kind'";
const KIND_AND_KEY = "input ->> 'kind', input ->> 'key'";
const TENANT = "coalesce(input ->> 'tenant', '')";
const SCHEDULES_PER_PAGE = 1_000;
const TIMES = new Set(["runAt", "expiresAt"]);
const DURATIONS = new Set(["delay", "expiresAfter", "uniqueFor", "debounce", "debounceMax"]);

/** Converts an option to the form that the batch functions read. */
function convert(name: string, value: unknown, rules: Rules): unknown {
  if (value === undefined || value === null) return value;
  if (name === "arguments" || name === "data") return written(value, name, rules);
  if (name.endsWith("Ms")) return `${milliseconds(name, value as number)} milliseconds`;
  if (DURATIONS.has(name) && typeof value === "number") {
    throw invalid(name, `is called ${name}Ms, and takes milliseconds`);
  }
  if (TIMES.has(name) && !(isDate(value) && Number.isFinite(value.getTime()))) {
    throw invalid(name, "must be a valid Date");
  }
  if (name !== "body") return value;
  if (!isUint8Array(value)) throw invalid(name, "must be a Buffer or Uint8Array");
  return Buffer.from(value).toString("hex");
}

function element(item: NewEvent | NewJob, rules: Rules): object {
  const sqlName = (name: string) => name.replace(/Ms$/, "").replace(/[A-Z]/g, "_$&").toLowerCase();
  const fields: [string, unknown][] = [];

  // Loops, because a stack has ten frames, which must reach the application.
  for (const [name, value] of Object.entries(item)) {
    fields.push([sqlName(name), convert(name, value, rules)]);
  }
  return Object.fromEntries(fields);
}

/** Returns the input of a batch function, whose events or jobs continue the active trace. */
export function elements(items: readonly (NewEvent | NewJob)[], rules: Rules): object[] {
  const trace = activeTrace();
  const all: object[] = [];

  for (const item of items) {
    all.push(element(trace ? { ...item, headers: withTrace(item.headers, trace) } : item, rules));
  }
  return all;
}

/**
 * Records events and enqueues jobs by name, in your transaction. It needs neither an {@link App}
 * nor the program `postrider`, so use it for types and kinds that another service declares. It also
 * has the calls for groups and `lockKey`.
 *
 * A recorder uses no connection. Each call runs on the one that you pass, and needs only the
 * database role `producer`. A refusal by the database aborts your transaction. Any call throws
 * {@link SchemaError} if the database lacks Postrider's schema.
 *
 * @example
 * ```ts
 * const recorder = new Recorder({ strict: true });
 *
 * await prisma.$transaction(async (tx) => {
 *   const order = await tx.order.create({ data: { amount: 12 } });
 *   await recorder.record(tx, "order.placed", `order:${order.id}`, { amount: 12 });
 *   await recorder.enqueue(tx, "mail.receipt", { order_id: order.id });
 * });
 * ```
 * @category Recording and enqueueing
 */
export class Recorder {
  readonly #schema: string;
  readonly #rules: Rules;

  /**
   * Creates a recorder. One is enough for a whole process.
   * @throws An {@link InvalidError} if `schema` is empty or longer than 63 bytes, or `strict` is no
   *   boolean.
   */
  constructor(
    options: {
      /**
       * The PostgreSQL schema that has Postrider's functions, `"postrider"` by default. Unlike an
       * `App`, this class does not read `POSTRIDER_SCHEMA`.
       */
      schema?: string;
      /**
       * Refuses a payload of which JSON would lose a part, instead of warning. Set it in new code.
       * By default the environment variable `POSTRIDER_STRICT` decides. Without it, this is false.
       */
      strict?: boolean | undefined;
    } = {},
  ) {
    this.#schema = quote(options.schema);
    this.#rules = new Rules(options.strict);
  }

  /**
   * Records an event in your transaction. The event exists only if the transaction commits.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param type - The name of a declared event type, such as `order.placed`.
   * @param subject - What the event is about, such as `order:42`. It has 1 to 1,024 bytes, without
   *   control characters.
   * @param data - The JSON payload, `{}` by default.
   * @returns The event's id, a UUID.
   * @throws
   * - {@link InvalidError} if the payload cannot be written as JSON, or if it violates the type's
   *   JSON Schema or an argument is invalid (`PR002`).
   * - {@link UndeclaredTypeError} (`PR001`) if the type is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the payload exceeds the limit, 256 KiB by default.
   * - {@link IdTakenError} (`PR004`) if the `id` was already recorded with different content.
   * - {@link BackpressureError} (`PR010`) if the backlog of the tenant or type is at its limit.
   */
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

  /**
   * Records up to 10,000 events in one statement, in order, all or none. An error of the database
   * gives the event's position, beginning with 1.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @returns The events' ids, in the same order.
   * @throws
   * - {@link InvalidError} if a payload cannot be written as JSON, or if an event is invalid or
   *   there are too many (`PR002`).
   * - {@link UndeclaredTypeError} (`PR001`) if the type is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the payload exceeds the limit, 256 KiB by default.
   * - {@link IdTakenError} (`PR004`) if the `id` was already recorded with different content.
   * - {@link BackpressureError} (`PR010`) if the backlog of the tenant or type is at its limit.
   */
  async recordMany(tx: Transaction, events: readonly NewEvent[]): Promise<string[]> {
    return run(tx, `${this.#schema}.record_many(input)`, elements(events, this.#rules));
  }

  /**
   * Enqueues a job in your transaction. The job exists only if the transaction commits. Nothing
   * checks the arguments against the schema of the job's handler.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param kind - The name of a declared job kind, such as `mail.receipt`.
   * @param args - The job's arguments as any JSON, `{}` by default.
   * @returns The job's id, and whether it is new or an existing unique job.
   * @throws
   * - {@link InvalidError} if the arguments cannot be written as JSON, or if an option is invalid
   *   (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async enqueue(
    tx: Transaction,
    kind: string,
    args?: unknown,
    options?: JobOptions,
  ): Promise<Enqueued> {
    const [enqueued] = await this.enqueueMany(tx, [{ ...options, kind, arguments: args }]);
    return enqueued as Enqueued;
  }

  /**
   * Enqueues up to 10,000 jobs in one statement, in order, all or none. Each has its own kind and
   * options. Without unique jobs, this is several times faster than single calls.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @returns One result for each job, in the same order.
   * @throws
   * - {@link InvalidError} if any arguments cannot be written as JSON, or if an option is invalid
   *   or there are too many jobs (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async enqueueMany(tx: Transaction, jobs: readonly NewJob[]): Promise<Enqueued[]> {
    const rows = `select json_build_object('id', job_id, 'result', result)
      from ${this.#schema}.enqueue_many(input) order by batch_place`;
    return run(tx, `array(${rows})`, elements(jobs, this.#rules));
  }

  /**
   * Returns the state, progress and output of an enqueued job, without waiting for it. Returns null
   * if there is no such job in the scope.
   * @param tx - A connection, pool or transaction to read through.
   */
  async jobStatus(tx: Transaction, id: number, scope?: JobScope): Promise<JobStatus | null> {
    const row = `select state, attempt, progress, waits_in as "waitsIn", output, error, reason,
      due_at, expires_at from ${this.#schema}.job_details(${JOB})`;
    const query = `select to_json(s) from (${row}) s`;

    const found: JobDetailsRow | null = await runExact(tx, query, { ...scope, id });
    return found && toJobStatus(found);
  }

  /**
   * Returns the id of the newest unfinished job of this kind with this {@link JobOptions.key}, or
   * else that of the newest finished one that retention still keeps. Returns null if there is none.
   * @param tx - A connection, pool or transaction to read through.
   * @param options - `tenant` is the job's tenant. Without it, only a job that has none is found.
   * @throws An {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database,
   *   and an {@link InvalidError} if an argument or option is invalid.
   */
  async findJob(
    tx: Transaction,
    kind: string,
    key: string,
    options: { tenant?: string | undefined } = {},
  ): Promise<number | null> {
    const { tenant, ...rest } = options;
    rejectUnknown(rest);

    return run(tx, `${this.#schema}.find_job(${KIND_AND_KEY}, ${TENANT})`, { kind, key, tenant });
  }

  /**
   * Cancels an enqueued job when your transaction commits. A running handler is interrupted within
   * five seconds, and the job's children are cancelled too, unless they are detached. Make this the
   * last call of the transaction, because it locks the job.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   */
  async cancelJob(tx: Transaction, id: number, scope?: JobScope): Promise<Cancellation> {
    return run(tx, `${this.#schema}.cancel_job(${JOB})`, { ...scope, id });
  }

  /**
   * Creates or changes a schedule in your transaction. Each tick of the cron expression then
   * enqueues a job with the schedule's tenant, kind, key and arguments. Setting a schedule again
   * keeps its next tick, unless its times change.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param kind - The name of a declared job kind.
   * @param key - Names the schedule, together with the kind and the tenant. Up to 1,024 bytes.
   * @param cron - Five fields (minute, hour, day of the month, month, weekday), or a name such as
   *   `@daily`.
   * @param args - The arguments of each job, `{}` by default.
   * @throws
   * - {@link InvalidError} if an option is unknown, or if the key, the cron expression or the time
   *   zone is invalid (`PR002`).
   * - {@link UndeclaredKindError} (`PR007`) if the kind is not declared in the database.
   * - {@link TooLargeError} (`PR003`) if the arguments exceed the payload limit, 256 KiB by
   *   default.
   */
  async setSchedule(
    tx: Transaction,
    kind: string,
    key: string,
    cron: string,
    args?: unknown,
    options: ScheduleOptions = {},
  ): Promise<ScheduleChange> {
    const { timeZone = "UTC", tenant, catchUp = "once", ...rest } = options;
    rejectUnknown(rest);

    const stored = written(args, "arguments", this.#rules) ?? {};
    const call = `${this.#schema}.set_schedule(${KIND_AND_KEY}, input ->> 'cron',
      input -> 'arguments', input ->> 'timeZone', ${TENANT}, input ->> 'catchUp')`;
    return run(tx, call, { kind, key, cron, arguments: stored, timeZone, tenant, catchUp });
  }

  /**
   * Deletes a schedule in your transaction, and returns whether there was one. The jobs that it has
   * enqueued stay.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param options - `tenant` is the schedule's tenant. Without it, only a schedule that has none
   *   is found.
   * @throws An {@link InvalidError} if the kind, the key or an option is invalid.
   */
  async deleteSchedule(
    tx: Transaction,
    kind: string,
    key: string,
    options: { tenant?: string | undefined } = {},
  ): Promise<boolean> {
    const { tenant, ...rest } = options;
    rejectUnknown(rest);

    const call = `${this.#schema}.delete_schedule(${KIND_AND_KEY}, ${TENANT})`;
    return run(tx, call, { kind, key, tenant });
  }

  /**
   * Returns all schedules of one tenant, or only those of a kind or key, the oldest first.
   * @param tx - A connection, pool or transaction to read through.
   * @throws An {@link InvalidError} if the filter has an unknown field.
   */
  async listSchedules(tx: Transaction, filter: ScheduleFilter = {}): Promise<Schedule[]> {
    const { tenant, kind, key, ...rest } = filter;
    rejectUnknown(rest);

    const call = `${this.#schema}.list_schedules(
      ${TENANT}, ${KIND_AND_KEY}, (input ->> 'after')::bigint)`;
    const query = `select coalesce(json_agg(s order by s.id), '[]') from ${call} s`;

    for (const all: Schedule[] = []; ;) {
      const after = all.at(-1)?.id ?? 0;
      const page = await runExact<ScheduleRow[]>(tx, query, { tenant, kind, key, after });

      all.push(...page.map(toSchedule));
      if (page.length < SCHEDULES_PER_PAGE) return all;
    }
  }

  /**
   * Closes a group in your transaction. Once all its jobs have ended, exactly one event is
   * recorded. Its subject is the group's name, and its payload has the counts `total`, `completed`,
   * `discarded` and `cancelled`.
   *
   * Until then, the group's jobs can add more jobs to it. Closing twice changes nothing, and
   * closing an empty group finishes it.
   *
   * @example
   * ```ts
   * await importFile.enqueueMany(tx, files, { group: "import:42" });
   * await recorder.closeGroup(tx, "import:42", importFinished);
   * ```
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param name - The {@link JobOptions.group} of the jobs.
   * @param type - The type of the event: a definition from {@link App.event}, or a declared type's
   *   name.
   * @param options - `tenant` is the tenant of the group's jobs. Leave it out if they have none.
   * @throws
   * - {@link UndeclaredTypeError} (`PR001`) if the type is not declared in the database.
   * - {@link InvalidError} (`PR002`) if the group was closed with another type. With `strict`, also
   *   if the group is empty while an open one of the same name suggests that you forgot its tenant.
   */
  async closeGroup(
    tx: Transaction,
    name: string,
    type: string | { name: string },
    options: { tenant?: string } = {},
  ): Promise<void> {
    const input = [name, typeof type === "string" ? type : type?.name, options.tenant ?? ""];
    const call = `${this.#schema}.close_group(input ->> 0, input ->> 1, input ->> 2)`;
    const rules = this.#rules.isStrict ? " from set_config('postrider.strict', 'on', true)" : "";
    await run(tx, `(select ${call} is null${rules})`, input);
  }

  /**
   * Cancels a group's unfinished jobs when your transaction commits. The transaction cancels up to
   * 1,000 of them, and engines cancel the rest. The group then refuses new jobs. If it is closed,
   * it still finishes with its event.
   * @param tx - The driver's object for your transaction. With a pool, the call commits by
   *   itself.
   * @param options - `tenant` is the tenant of the group's jobs. Leave it out if they have none.
   */
  async cancelGroup(
    tx: Transaction,
    name: string,
    options: { tenant?: string } = {},
  ): Promise<GroupCancellation> {
    const call = `${this.#schema}.cancel_group(input ->> 0, input ->> 1)`;
    return run(tx, call, [name, options.tenant ?? ""]);
  }

  /**
   * Returns a group's state and the counts of its jobs, or null if there is no such group. It reads
   * all the jobs, so it takes longer for a large group.
   * @param tx - A connection, pool or transaction to read through.
   * @param options - `tenant` is the tenant of the group's jobs. Leave it out if they have none.
   */
  async groupStatus(
    tx: Transaction,
    name: string,
    options: { tenant?: string } = {},
  ): Promise<GroupStatus | null> {
    const call = `${this.#schema}.group_status(input ->> 0, input ->> 1)`;
    return runExact(tx, `select to_json(s) from ${call} s`, [name, options.tenant ?? ""]);
  }

  /**
   * Locks an ordering key until your transaction ends, and returns the key. It waits for other
   * transactions that have locked the key.
   *
   * Call it before `record`, so that the key's events are delivered in the order of their commits.
   * You do not need it if the writers already lock a common row first. Lock several keys in a
   * consistent order, to avoid deadlocks.
   *
   * @example
   * ```ts
   * const key = await recorder.lockKey(tx, "account:7");
   * await accountMoved.record(tx, key, { amount: 12 });
   * ```
   * @param tx - The open transaction that records the events. With a pool, the lock would end at
   *   once.
   * @param options - `tenant` is the tenant of the key's events. Leave it out if they have none.
   */
  async lockKey(tx: Transaction, key: string, options: { tenant?: string } = {}): Promise<string> {
    const input = [key, options.tenant ?? ""];
    return run(tx, `${this.#schema}.lock_key(input ->> 0, input ->> 1)`, input);
  }
}
