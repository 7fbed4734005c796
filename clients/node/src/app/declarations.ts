// The options of an app's declarations, and how the engine gets them.

import { DAY, milliseconds } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
import { checkBatch } from "../handlers/batch.js";
import type { Delivery } from "../handlers/messages.js";
import { checkSchema, type StandardSchema, validated } from "../values/payloads.js";

const TIMER_OFFSET_MAX_MS = 3650 * DAY;

/** An event type, or a glob such as `order.*`. */
export type Source = string | { name: string; schema: StandardSchema | undefined };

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
  /** The same for a cancelled job. The event's headers name its finished steps. */
  cancelEvent?: string | { name: string };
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

export interface ForwardOptions
  extends Omit<SubscriptionOptions<unknown>, "data" | "completesInTransaction"> {
  /** Where the events go, such as `kafka`. */
  sink: string;
  settings?: Readonly<Record<string, string | number | boolean>>;
}

export interface WatchOptions {
  /** The columns whose changes are recorded; all by default. */
  columns?: readonly string[];
  /** Which values an event carries. */
  include?: "none" | "new" | "old" | "both";
  /** The ordering key, a template like the subject, which is its default. */
  key?: string;
  /** A template for the tenant. */
  tenant?: string;
  /** Spares updates that name no watched column. */
  namedOnly?: boolean;
}

export interface TimerOptions {
  /** How long before the column's time the job is due, up to ten years; by default, at it. */
  beforeMs?: number;
  /** How long after that time the job is due, up to ten years. Not together with `beforeMs`. */
  afterMs?: number;
  /** The job's key, a template over NOT NULL columns; by default like `appointments:{id}`. */
  key?: string;
  /** A template for the job's tenant, such as `{clinic}`; none by default. */
  tenant?: string;
  /** The zone of a `timestamp` or `date` column, such as `Europe/Berlin`; UTC by default. */
  timeZone?: string;
  /** Whether existing rows get a job if their time and due time have passed; false by default. */
  includePast?: boolean;
}

/** Arranges a timer as the engine reads it. */
export function timerOf(
  kind: { name: string },
  table: string,
  column: string,
  options: TimerOptions,
) {
  const { beforeMs, afterMs, key, tenant, timeZone, includePast, ...rest } = options;
  rejectUnknown(rest);
  if (typeof kind?.name !== "string") throw invalid("kind", "must be what app.job returns");
  if (beforeMs !== undefined && afterMs !== undefined) {
    throw invalid("afterMs", "cannot be combined with `beforeMs`");
  }

  const offset = (field: string, value: number | undefined) =>
    value === undefined ? undefined : `${milliseconds(field, value, 0, TIMER_OFFSET_MAX_MS)}ms`;
  const offsets = { before: offset("beforeMs", beforeMs), after: offset("afterMs", afterMs) };
  const settings = { key, tenant, time_zone: timeZone, include_past: includePast };
  return { kind: kind.name, table, column, ...offsets, ...settings };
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
  const parse = async ({ event }: Delivery) => {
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
