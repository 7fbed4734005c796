// Records events and enqueues jobs in the caller's transaction. The database validates them.

import { isDate, isUint8Array } from "node:util/types";
import { milliseconds } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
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

export interface EventOptions {
  /** The ordering key; defaults to the subject. */
  key?: string;
  tenant?: string;
  /** The active span of OpenTelemetry is added, unless these have a `traceparent`. */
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
  /** Discards the job if it has not started by then. */
  expiresAt?: Date;
  /** The same, counted from when the job is due. */
  expiresAfterMs?: number;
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
  /** The name of a group to add the job to. */
  group?: string;
  /** The active span of OpenTelemetry is added, unless these have a `traceparent`. */
  headers?: Record<string, string>;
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

/** Where to look for a job. Ids can be guessed, so give both if the id comes from a user. */
export interface JobScope {
  /** Without it, only jobs without a tenant are found. */
  tenant?: string;
  kind?: string;
}

export interface JobStatus<Output = unknown> {
  state: "pending" | "running" | "completed" | "discarded" | "cancelled";
  attempt: number;
  /** The last value that the handler reported, or null. */
  progress: unknown;
  /** The step in which the job sleeps or waits. */
  waitsIn: string | null;
  /** Null until the job has completed. */
  output: Output | null;
  /** The last error, unless the job has completed. */
  error: string | null;
}

export type Cancellation = "cancelled" | "asked_to_stop" | "already_finished" | "not_found";

export type GroupCancellation = "cancelled" | "already_finished" | "not_found";

export interface GroupStatus {
  state: "open" | "closed" | "finished";
  total: number;
  unfinished: number;
  completed: number;
  discarded: number;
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

/** Records events and enqueues jobs. It holds no connection. */
export class Recorder {
  readonly #schema: string;
  readonly #rules: Rules;

  /** `strict` defaults to POSTRIDER_STRICT. */
  constructor(options: { schema?: string; strict?: boolean | undefined } = {}) {
    this.#schema = quote(options.schema);
    this.#rules = new Rules(options.strict);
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
    return run(tx, `${this.#schema}.record_many(input)`, elements(events, this.#rules));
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
    return run(tx, `array(${rows})`, elements(jobs, this.#rules));
  }

  /** Returns the state, progress and result of an enqueued job, or null if there is none. */
  async jobStatus(tx: Transaction, id: number, scope?: JobScope): Promise<JobStatus | null> {
    const row = `select state, attempt, progress, waits_in as "waitsIn", output, error
      from ${this.#schema}.job_status(${JOB})`;
    return runExact(tx, `select to_json(s) from (${row}) s`, { ...scope, id });
  }

  /** Returns the id of the newest unfinished job with a key, or else of the newest finished one. */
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

  /** Cancels a job when the transaction commits. Call it last, because it locks the job. */
  async cancelJob(tx: Transaction, id: number, scope?: JobScope): Promise<Cancellation> {
    return run(tx, `${this.#schema}.cancel_job(${JOB})`, { ...scope, id });
  }

  /** Creates or changes the schedule with this tenant, kind and key. Its jobs get all three. */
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

  /** Deletes a schedule, and returns whether there was one. */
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

  /** Returns all schedules of a tenant, or those of a kind or key, the oldest first. */
  async listSchedules(tx: Transaction, filter: ScheduleFilter = {}): Promise<Schedule[]> {
    const { tenant, kind, key, ...rest } = filter;
    rejectUnknown(rest);

    const call = `${this.#schema}.list_schedules(
      ${TENANT}, ${KIND_AND_KEY}, (input ->> 'after')::bigint)`;
    const query = `select coalesce(json_agg(s order by s.id), '[]') from ${call} s`;

    for (const all: Schedule[] = []; ; ) {
      const after = all.at(-1)?.id ?? 0;
      const page = await runExact<ScheduleRow[]>(tx, query, { tenant, kind, key, after });

      all.push(...page.map(toSchedule));
      if (page.length < SCHEDULES_PER_PAGE) return all;
    }
  }

  /** Closes a group. Once its jobs have ended, one event of this type gives their counts. */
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

  /** Cancels a group's unfinished jobs when the transaction commits. It then refuses new ones. */
  async cancelGroup(
    tx: Transaction,
    name: string,
    options: { tenant?: string } = {},
  ): Promise<GroupCancellation> {
    const call = `${this.#schema}.cancel_group(input ->> 0, input ->> 1)`;
    return run(tx, call, [name, options.tenant ?? ""]);
  }

  /** Counts the jobs of a group. Returns null if there is no such group. */
  async groupStatus(
    tx: Transaction,
    name: string,
    options: { tenant?: string } = {},
  ): Promise<GroupStatus | null> {
    const call = `${this.#schema}.group_status(input ->> 0, input ->> 1)`;
    return runExact(tx, `select to_json(s) from ${call} s`, [name, options.tenant ?? ""]);
  }

  /** Locks an ordering key until the transaction ends, so that its events commit in order. */
  async lockKey(tx: Transaction, key: string, options: { tenant?: string } = {}): Promise<string> {
    const input = [key, options.tenant ?? ""];
    return run(tx, `${this.#schema}.lock_key(input ->> 0, input ->> 1)`, input);
  }
}
