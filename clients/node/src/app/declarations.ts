// The options of an app's declarations, and how the engine gets them.

import { DAY, milliseconds } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
import { checkBatch } from "../handlers/batch.js";
import type { Delivery } from "../handlers/messages.js";
import { checkSchema, type StandardSchema, validated } from "../values/payloads.js";

const TIMER_OFFSET_MAX_MS = 3650 * DAY;

/** A glob such as `order.*`, an event type's name, or its definition from `App.event`. */
export type Source = string | { name: string; schema: StandardSchema | undefined };

/**
 * How the jobs of a kind or subscription run. A worker stores the policy when it starts, and the
 * stored values apply to all workers.
 *
 * The engine checks the values when the declarations are stored, so most mistakes throw an
 * {@link EngineError} from `run`, `start` or `declare`.
 * @category Declarations
 */
export interface Policy {
  /**
   * The queue that runs the jobs. The kinds and subscriptions of one queue share its slots in each
   * worker, so give slow work a queue of its own. {@link RunOptions.queues} sets the number of
   * slots.
   * @defaultValue `"default"`
   */
  queue?: string;

  /**
   * How many attempts a job gets before it is discarded, from 1 to 1,000.
   * @defaultValue 20
   */
  maxAttempts?: number;

  /**
   * How long one attempt may take, in milliseconds, from 1 ms to a day. After that, the handler's
   * `signal` aborts. The attempt fails if the handler then throws, and succeeds if it returns. With
   * `strict`, each stored step restarts the timeout.
   * @defaultValue 60,000
   */
  timeoutMs?: number;

  /**
   * The priority of the jobs within their queue. Due jobs start in the order `high`, `normal`,
   * `low`, `bulk`.
   * @defaultValue `"normal"`
   */
  priority?: "high" | "normal" | "low" | "bulk";

  /**
   * The delays between attempts. An array lists them in milliseconds, and its last entry repeats. A
   * string is either such a list with units, as in `"5s,5m,2h"`, or a range such as `"2s..6h"`,
   * which begins with the first delay and doubles it up to the second. The units are `ms`, `s`,
   * `m`, `h` and `d`. Each actual delay varies by a tenth.
   * @defaultValue `"2s..6h"`
   */
  backoff?: string | readonly number[];

  /**
   * Runs the jobs with the same tenant and key one at a time and in order, across all workers. An
   * event's key is its subject by default. Enqueued jobs without a key all count as one key. By
   * default, jobs run in no fixed order.
   *
   * The value says what happens when a job fails for good:
   *
   * - `block` keeps retrying the job at the longest backoff, and its key waits.
   * - `park` discards the job, and its key waits until you release the key or retry the job.
   * - `skip` discards the job, and its key goes on.
   *
   * It cannot be combined with `coalesce`, with `lanes` other than `key`, or with a `runningMax`
   * above 1.
   *
   * @example
   * ```ts
   * app.subscription("ledger", "account.*", { inOrder: "park" }, bookEntry);
   * ```
   */
  inOrder?: "block" | "park" | "skip";

  /**
   * Divides the jobs into lanes, each of which has its own `runningMax` and `rate`: one lane for
   * each `key` of a tenant, one for each `tenant`, or one for the whole `subscription` or kind. The
   * lane that has waited longest goes next. By default there are no lanes.
   *
   * @example
   * ```ts
   * // Each tenant runs five jobs at once, and starts at most 100 a second.
   * app.job("mail.send", { lanes: "tenant", runningMax: 5, rate: "100/1s" }, sendMail);
   * ```
   */
  lanes?: "key" | "tenant" | "subscription";

  /**
   * How many jobs of one lane may run at once, across all workers, from 1 to 1,000. It needs
   * `lanes`.
   * @defaultValue 1
   */
  runningMax?: number;

  /**
   * How many jobs of one lane may start in a period, such as `"100/1s"`. Without `lanes` or
   * `inOrder`, the rate applies to all jobs together. By default there is no limit.
   */
  rate?: string;

  /**
   * The type of an event to record when a job is discarded: a definition from {@link App.event}, or
   * a name. Subscribe to it to compensate for the job. By default no event is recorded.
   *
   * The event commits with the discard, and has the job's tenant, key and payload. Its headers are
   * `postrider-discarded-job`, `postrider-discarded-from`, `postrider-reason`, `postrider-error`
   * and those that name its steps, as for `cancelEvent`.
   */
  discardEvent?: string | { name: string };

  /**
   * The type of an event to record when a job is cancelled: a definition from {@link App.event}, or
   * a name. A cancelled job does not run again, so undo its steps in a subscriber. By default no
   * event is recorded.
   *
   * The event has the job's tenant, key and payload. Its headers are `postrider-cancelled-job`,
   * `postrider-cancelled-from`, `postrider-reason` and `postrider-finished-steps`, which is a JSON
   * array of step names. `postrider-unfinished-steps` has those that failed or were interrupted.
   */
  cancelEvent?: string | { name: string };

  /**
   * The version of this kind or subscription. A declaration never overwrites a stored one with a
   * higher version. Raise it with each change, so that older code cannot undo the change during a
   * deployment.
   *
   * Also raise it when you change a handler's steps. Once this workflow version has continued a
   * job, workers with a lower version do not run that job. {@link WorkflowSteps.firstVersion} says
   * which version began it.
   * @defaultValue 1
   */
  version?: number;

  /**
   * Says that the handler calls {@link RunningJob.complete | complete}. If the subscription stores
   * its deliveries in batches, each delivery then gets its own row before the handler runs.
   * Otherwise their transactions compete for one row, and can deadlock.
   * @defaultValue false
   */
  completesInTransaction?: boolean;
}

/**
 * The options of {@link App.job}: a {@link Policy}, and the schema of the arguments.
 * @category Declarations
 */
export interface KindOptions<Input, Output> extends Policy {
  /**
   * The schema of the job's arguments, from zod, valibot or another Standard Schema library.
   * `enqueue` takes its input type and checks the value. The handler gets its output. Stored
   * arguments that do not fit fail the attempt, which is retried. By default the arguments are not
   * checked.
   */
  arguments?: StandardSchema<Input, Output>;
}

/**
 * The options of {@link App.subscription} and {@link App.batchSubscription}: a {@link Policy},
 * which events to receive, and how to store their deliveries.
 * @category Declarations
 */
export interface SubscriptionOptions<Data> extends Policy {
  /**
   * The schema that parses the payloads of the types that you give as names or globs. A type that
   * you give as a definition uses its own schema. A payload that does not fit fails the attempt,
   * which is retried. By default such payloads are not parsed, and have the type `unknown`.
   */
  data?: StandardSchema<unknown, Data>;

  /** Receives only the events of this tenant. By default the subscription covers all tenants. */
  tenant?: string;

  /**
   * Receives only the events that match a PostgreSQL JSON path, such as `$.data.amount > 100`. The
   * path can read `$.type`, `$.subject`, `$.key`, `$.tenant`, `$.occurred_at`, `$.data` and
   * `$.headers`. An event matches if the first result is neither false nor null. If the path fails
   * on an event, that event becomes a discarded job. By default there is no filter.
   */
  filter?: string;

  /**
   * Creates a single delivery, for the latest event, when several events of one tenant and subject
   * are fanned out together. Use it only for a handler that reads the current state. It cannot be
   * combined with `inOrder`.
   * @defaultValue false
   */
  coalesce?: boolean;

  /**
   * Stores up to this many deliveries in one row, which costs the database less when events come in
   * bursts. From 2 to 1,000. Each delivery keeps its own attempts and outcome. For a batch handler,
   * this is also the most deliveries in one call.
   *
   * It cannot be combined with `rate`, or with `lanes` that have no order. By default each delivery
   * has its own row.
   */
  batch?: number;

  /**
   * Claims several consecutive events of a key at once, and delivers them in order. That is much
   * faster for a busy key than `inOrder` alone, but a crash may repeat several events, again in
   * order. It implies `inOrder: "block"` and `batch: 500`, unless you set others.
   * @defaultValue false
   */
  pipelined?: boolean;

  /**
   * Lets a new subscription receive past events too: all since the `"beginning"`, those of an age
   * such as `"2d"`, or those since a time such as `"2027-01-31T06:00:00Z"`. It has no effect on a
   * subscription that exists already. By default a subscription gets only the events that follow
   * its creation.
   */
  backfill?: string;
}

/**
 * The options of {@link App.event}.
 * @category Declarations
 */
export interface TypeOptions<Input, Output> {
  /**
   * The schema of the payload, from zod, valibot or another Standard Schema library. `record` takes
   * its input type and checks the value. Handlers and waits get its output. Only this process
   * checks it: for a check in the database, set `jsonSchema`. By default the payload is not
   * checked.
   */
  data?: StandardSchema<Input, Output>;

  /**
   * Whether the events may leave the database, to customers' webhook endpoints, to brokers and to
   * the sink `pull`. Handlers receive internal types too.
   * @defaultValue false
   */
  external?: boolean;

  /** What the event means, in up to 16 KiB of Markdown, for the catalogue of event types. */
  description?: string;

  /**
   * A JSON Schema (2020-12) against which the database checks each payload, whichever program
   * records it. `check` says what happens after a violation. By default there is none.
   */
  jsonSchema?: object;

  /**
   * What the database does with a payload that violates `jsonSchema`. `enforce` refuses it, so that
   * `record` throws {@link InvalidError}. `warn` records it with a warning. `off` checks nothing,
   * and keeps the schema as documentation.
   * @defaultValue `"enforce"`
   */
  check?: "enforce" | "warn" | "off";

  /**
   * The version of this type and of its watches. A declaration never overwrites a stored one with a
   * higher version. Raise it with each change, so that older code cannot undo the change during a
   * deployment.
   * @defaultValue 1
   */
  version?: number;
}

/**
 * The options of {@link App.periodic}.
 * @category Declarations
 */
export interface PeriodicOptions<Input> {
  /**
   * The arguments of each job. The kind's schema checks them when the declarations are stored.
   * @defaultValue `{}`
   */
  arguments?: Input;

  /**
   * The name of the periodic job, which is also the `key` of its jobs. Set it if a kind has several
   * periodic jobs.
   * @defaultValue The name of the job kind
   */
  name?: string;

  /**
   * The IANA name of the time zone in which the cron expression is read, such as `Europe/Berlin`.
   * @defaultValue `"UTC"`
   */
  timeZone?: string;

  /**
   * The priority of the jobs within their queue. Due jobs start in the order `high`, `normal`,
   * `low`, `bulk`.
   * @defaultValue The priority of the job kind
   */
  priority?: "high" | "normal" | "low" | "bulk";

  /**
   * Which ticks get a job after a time in which no engine ran. `once` enqueues one job, for the
   * latest missed tick. `skip` enqueues none for a tick that is over a minute late. `all` enqueues
   * one for each, up to `catchUpMax`.
   * @defaultValue `"once"`
   */
  catchUp?: "skip" | "once" | "all";

  /**
   * How many missed ticks get a job at a time with `catchUp: "all"`, from 1 to 1,000.
   * @defaultValue 100
   */
  catchUpMax?: number;

  /**
   * The version of this periodic job. A declaration never overwrites a stored one with a higher
   * version. Raise it with each change, so that older code cannot undo the change during a
   * deployment.
   * @defaultValue 1
   */
  version?: number;
}

/**
 * The options of {@link App.forward}: a sink with its settings, and the options of a subscription.
 * @category Declarations
 */
export interface ForwardOptions
  extends Omit<SubscriptionOptions<unknown>, "data" | "completesInTransaction"> {
  /**
   * Where the events go, such as `kafka`. The command `postrider subscriptions sinks` lists all
   * sinks.
   */
  sink: string;

  /**
   * The settings of the sink, such as `{ url: "kafka://localhost:9092", topic: "orders" }`. They
   * have the names that the manual's page of sink settings gives, and are not in camel case.
   * Storing a secret among them needs the master key.
   */
  settings?: Readonly<Record<string, string | number | boolean>>;
}

/**
 * The options of {@link App.watch}.
 * @category Declarations
 */
export interface WatchOptions {
  /**
   * The columns whose changes cause an event, besides the primary key. By default these are all but
   * virtual columns, including those that are added later.
   */
  columns?: readonly string[];

  /**
   * Which values of the row an event carries, in its payload's fields `new` and `old`.
   * @defaultValue `"none"`
   */
  include?: "none" | "new" | "old" | "both";

  /**
   * The events' ordering key, as a template over the columns, such as `customer:{customer_id}`.
   * @defaultValue The subject
   */
  key?: string;

  /**
   * The events' tenant, as a template over the columns, such as `{shop_id}`. By default the events
   * have no tenant.
   */
  tenant?: string;

  /**
   * Examines only the updates whose statement names a watched column, so that other updates cost
   * nothing. That would miss the changes of `BEFORE` triggers, so a table that has one cannot use
   * it.
   * @defaultValue false
   */
  namedOnly?: boolean;

  /**
   * Marks deletions as tombstones, for a compacted topic. An update that changes a row's subject,
   * key or tenant then first records a deletion under the old ones.
   * @defaultValue What the watch has, and false for a new one
   */
  tombstones?: boolean;
}

/**
 * The options of {@link App.timer}.
 * @category Declarations
 */
export interface TimerOptions {
  /**
   * How long before the column's time the job is due, in milliseconds, up to ten years. It cannot
   * be combined with `afterMs`. By default the job is due at the column's time.
   */
  beforeMs?: number;

  /**
   * How long after the column's time the job is due, in milliseconds, up to ten years. It cannot be
   * combined with `beforeMs`. By default the job is due at the column's time.
   */
  afterMs?: number;

  /**
   * The job's key, as a template over columns that are never null, such as `appointment:{id}`.
   * {@link JobKind.find} finds the job by it.
   * @defaultValue The table's name and its primary key, as in `appointments:{id}`
   */
  key?: string;

  /**
   * The job's tenant, as a template over columns that are never null, such as `{clinic}`. By
   * default the jobs have no tenant.
   */
  tenant?: string;

  /**
   * The time zone of a `timestamp` or `date` column, such as `Europe/Berlin`. A date stands for its
   * midnight.
   * @defaultValue `"UTC"`
   */
  timeZone?: string;

  /**
   * Whether an existing row gets a job even if both its time and the job's due time have passed.
   * Those jobs run at once. A row that is written after the timer was set gets a job without this
   * option. `expiresAfterMs` limits both.
   * @defaultValue false
   */
  includePast?: boolean;

  /**
   * How long after its time a row can still get a run, in milliseconds, from a second to ten years.
   * It counts from the row's time, or from the job's due time if that is later. A row that is
   * written with an older time gets no job, and a job that has not started by then expires. By
   * default no time is too old.
   */
  expiresAfterMs?: number;
}

/** Arranges a timer as the engine reads it. */
export function timerOf(
  kind: { name: string },
  table: string,
  column: string,
  options: TimerOptions,
) {
  const { beforeMs, afterMs, expiresAfterMs, key, tenant, timeZone, includePast, ...rest } =
    options;
  rejectUnknown(rest);
  if (typeof kind?.name !== "string") throw invalid("kind", "must be what app.job returns");
  if (beforeMs !== undefined && afterMs !== undefined) {
    throw invalid("afterMs", "cannot be combined with `beforeMs`");
  }

  const span = (field: string, value: number | undefined, min = 0) =>
    value === undefined ? undefined : `${milliseconds(field, value, min, TIMER_OFFSET_MAX_MS)}ms`;
  const spans = {
    before: span("beforeMs", beforeMs),
    after: span("afterMs", afterMs),
    expires_after: span("expiresAfterMs", expiresAfterMs, 1_000),
  };

  const settings = { key, tenant, time_zone: timeZone, include_past: includePast };
  return { kind: kind.name, table, column, ...spans, ...settings };
}

/** Arranges a policy as the engine reads it. */
export function declaration(name: string, options: Policy) {
  const { queue = "default", maxAttempts, timeoutMs, priority, backoff, ...more } = options;
  const { inOrder, lanes, runningMax, rate, discardEvent, cancelEvent, version, ...rest } = more;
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
  const cancel_event = typeof cancelEvent === "object" ? cancelEvent?.name : cancelEvent;
  return { name, policy, discard_event, cancel_event, version };
}

/** Returns a subscription's declaration, and a function that parses a payload in place. */
export function subscribed(
  name: string,
  types: Source | readonly Source[],
  options: SubscriptionOptions<unknown>,
) {
  const { data, tenant, filter, coalesce, batch, pipelined, ...more } = options;
  const { backfill, completesInTransaction, ...policy } = more;
  checkSchema("data", data);
  if (batch !== undefined) checkBatch(batch);
  const sources = [types].flat();
  const defined = sources.filter((source) => typeof source !== "string");
  const schemas = new Map(defined.map((type) => [type.name, type.schema]));
  const parse = async ({ event }: Pick<Delivery, "event">) => {
    const schema = schemas.has(event.type) ? schemas.get(event.type) : data;
    if (schema) event.data = await validated(schema, event.data, "data");
  };
  const hasSchema = data !== undefined || defined.some((type) => type.schema);
  const globs = sources.map((source) => (typeof source === "string" ? source : source.name));
  // An older program refuses the field `pipelined`, even if it is false.
  const settings = { globs, tenant, filter, coalesce, batch, pipelined: pipelined || undefined };
  const declared = { ...declaration(name, policy), ...settings };
  const section = "subscriptions" as const;
  return { section, declared, backfill, completesInTransaction, parse, hasSchema };
}
