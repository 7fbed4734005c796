// The deliveries and jobs that handlers and their hooks receive.

import type { Database } from "../base/fleet.js";
import type { Rules } from "../base/strict.js";
import { type Event, type EventFields, toEvent } from "../recording/events.js";
import { stepKey } from "../steps/idempotency.js";
import type { Steps, WorkflowSteps } from "../steps/methods.js";
import type { StepsWithSchema } from "../steps/schemas.js";
import { missingLog } from "./job-log.js";

interface Message {
  /** The number of this attempt, beginning with 1. */
  attempt: number;

  /**
   * Whether a failure of this attempt discards the job. It is missing for an event that a
   * {@link Worker} has pulled from a server older than version 0.4.
   */
  isLastAttempt?: boolean;

  /**
   * Aborts when the handler must stop: at its timeout, a cancellation, a lost lease, or the end of
   * a stopping worker's grace period. Its reason is an {@link Interrupted}.
   *
   * Pass it to whatever you await, or call `signal.throwIfAborted()` now and then. An interrupted
   * handler must throw, because returning completes the job.
   */
  signal: AbortSignal;

  /** The database that has the job. It is missing in a {@link Worker} over HTTP. */
  readonly database?: Database | undefined;

  /**
   * A UUID to give to other systems, such as a payment provider, so that they can recognize a
   * repeated call. It is the same on every attempt, and no other job has it.
   *
   * Each subscription's delivery of an event has its own key, and so has each replay. A debounced
   * job gets a new key with its new arguments.
   */
  idempotencyKey?: string;

  /**
   * Returns a UUID for one of several effects of this job. It is the same on every attempt, and
   * differs for each name.
   *
   * @example
   * ```ts
   * await job.step("charge", () => payments.charge(id, job.stepIdempotencyKey("charge")));
   * ```
   * @param name - Any text of 1 to 255 bytes, usually the name of a step.
   * @throws An {@link InvalidError} if the name is empty or too long.
   */
  readonly stepIdempotencyKey?: (name: string) => string;

  /**
   * Appends a JSON value to the job's log, which any process can read with {@link JobKind.follow}.
   * The log outlasts retries. This call never waits and never throws. A batch handler and a
   * {@link Worker} over HTTP have no log, so there it warns once and stores nothing.
   *
   * An entry is dropped, and counted in {@link LogEntry.dropped}, in these cases:
   *
   * - The log is full. It takes 10,000 entries, and four times the payload limit, so 1 MiB by
   *   default.
   * - The value is larger than the payload limit, or is not JSON.
   * - 8 MiB of this worker's entries are waiting for the engine. At most 10,000 such drops in a row
   *   are counted.
   */
  readonly log?: (value: unknown) => void;
}

type Supplied =
  "enqueuedAt" | "headers" | "idempotencyKey" | "log" | "stepIdempotencyKey" | "subscription";

/**
 * The type of what the handler of an {@link App} receives: `Received<RunningJob<T>>`,
 * `Received<RunningDelivery<T>>` or `Received<RunningBatch<T>>`. Use it for a handler or helper
 * that you write as a function of its own.
 *
 * The plain types, such as {@link RunningJob}, leave some members optional or out, so that a test
 * can build such an object by hand. `Received` makes `headers`, `enqueuedAt`, `idempotencyKey`,
 * `stepIdempotencyKey`, `log`, `subscription` and `isHeldBack` required. To a job or a delivery it
 * also adds the {@link WorkflowSteps} and the {@link StepsWithSchema}, and it makes a {@link Batch}
 * iterable.
 *
 * @example
 * ```ts
 * async function publish(job: Received<RunningJob<{ photos: string[] }>>) {
 *   await job.map("resize", resizePhoto, job.arguments.photos);
 * }
 * ```
 * @category Handlers
 */
export type Received<M> = M extends { deliveries: readonly (infer Member)[] }
  ? { readonly deliveries: readonly Received<Member>[] } & M &
      Iterable<Received<Member>> &
      Required<Pick<M, Extract<keyof M, "isHeldBack">>>
  : (M extends Steps ? StepsWithSchema : unknown) &
      M &
      Required<Pick<M, Extract<keyof M, Supplied>>> &
      (M extends Steps ? WorkflowSteps : unknown);

/**
 * An attempt to deliver an event to a subscription. Hooks, batch handlers and the handlers of a
 * {@link Worker} get this type. The handler of {@link App.subscription} gets a
 * {@link RunningDelivery}, which also has steps and `complete`.
 * @typeParam T - The type of the event's payload.
 * @category Handlers
 */
export interface Delivery<T = unknown> extends Message {
  /** The event to handle. Its payload is `event.data`. */
  event: Event<T>;

  /** The name of the subscription that this delivery belongs to. */
  subscription?: string;

  /** Whether an operator has sent the event again, by a replay or a manual redelivery. */
  isReplay: boolean;

  /**
   * The id of the replay that has sent the event, or null. Pass it to {@link Inbox.firstTime} as
   * `replay` to apply a replayed event once more.
   */
  replayId: number | null;

  /**
   * The batch that contains this delivery, if a batch handler gets it. A hook finds the other
   * deliveries of the call here.
   */
  readonly batch?: Batch<T>;
}

/**
 * The deliveries for one call of a batch handler. When the handler returns, all are completed
 * except those that it has passed to `fail`, and those that are held back.
 *
 * The batch that a handler of an {@link App} gets is iterable. A loop over it gives the deliveries
 * in order, and skips those that a failure holds back, also if that failure comes during the loop.
 * Over HTTP none is held back, so loop over `deliveries`.
 * @typeParam T - The type of the events' payloads.
 * @category Handlers
 */
export interface Batch<T = unknown> {
  /** The name of the subscription that the deliveries belong to. */
  readonly subscription: string;

  /**
   * The database that has all deliveries of the batch. It is missing in a {@link Worker} over
   * HTTP.
   */
  readonly database?: Database | undefined;

  /**
   * The deliveries to handle. They may belong to different tenants. A delivery whose payload does
   * not fit its schema has failed before the call and is left out, as are those that it holds back.
   * Those that `fail` holds back stay here, so loop over the batch itself if you call that.
   */
  readonly deliveries: readonly (Delivery<T> & { subscription: string })[];

  /**
   * Aborts when the handler must stop, for example at its timeout. The handler must then throw,
   * because returning completes the deliveries.
   */
  readonly signal: AbortSignal;

  /** The deliveries that have failed alone, each with its error. */
  readonly failures: ReadonlyMap<Delivery<T>, unknown>;

  /**
   * Ends one delivery as if its own handler had thrown `error`. So a {@link Discard} discards it, a
   * {@link Snooze} postpones it, and any other error fails its attempt. A retry runs alone.
   *
   * @example
   * ```ts
   * for (const delivery of batch) {
   *   await index(delivery.event).catch((error) => batch.fail(delivery, error));
   * }
   * ```
   * @throws An {@link InvalidError} if the delivery is not of this batch, and a plain `Error` if
   *   `complete` has already completed it.
   */
  fail(this: void, delivery: Delivery<T>, error: unknown): void;

  /**
   * Returns whether to skip a delivery, because an earlier one of its key has failed in this call.
   * A held-back delivery is not completed, cannot fail, and comes again after the failed one. That
   * happens only in a `pipelined` subscription of an {@link App}. A loop over the batch skips such
   * deliveries by itself.
   * @throws An {@link InvalidError} if the delivery is not of this batch.
   */
  isHeldBack?(this: void, delivery: Delivery<T>): boolean;
}

/**
 * An attempt to run an enqueued job. Hooks and the handlers of a {@link Worker} get this type. The
 * handler of {@link App.job} gets a {@link RunningJob}, which also has steps and `complete`.
 * @typeParam T - The type of the arguments.
 * @category Handlers
 */
export interface Job<T = unknown> extends Message {
  /**
   * The job's id, as `enqueue` has returned it. In a fleet it is unique only within its database.
   */
  id: number;

  /** The name of the job's kind. */
  kind: string;

  /** The job's arguments. If its kind has a schema, the handler gets that schema's output. */
  arguments: T;

  /** The tenant that owns the job, or `""` if it has none. */
  tenant: string;

  /**
   * The job's {@link JobOptions.key}, or null. The job of a periodic job has that one's name here,
   * and the job of a schedule has the schedule's key.
   */
  key: string | null;

  /** The headers that the job was enqueued with, such as `traceparent`. */
  headers?: Record<string, string>;

  /**
   * When the job was enqueued, by the database's clock. It is the same on every attempt, so a
   * handler can use it to give up on old work.
   */
  enqueuedAt?: Date;

  /**
   * The tick for which a periodic job or a schedule has enqueued this job, or null for other jobs.
   */
  tickAt: Date | null;
}

/**
 * A function that runs around each handler, for {@link App.around} and {@link Worker.around}. It
 * must call `next`, which runs the inner hooks and the handler. Otherwise the attempt fails.
 *
 * `next()` settles as the handler does. A hook can replace the handler's error by throwing another,
 * but catching the error does not hide it. What the hook returns is ignored. `next()` also rejects
 * with {@link Suspended} and {@link Interrupted}, which a hook that logs errors should skip.
 *
 * Before `next`, no schema has parsed the payload yet. Around a batch handler, a hook runs once and
 * gets the first delivery.
 *
 * @example
 * ```ts
 * app.around((message, next) => {
 *   const headers = "event" in message ? message.event.headers : message.headers;
 *   return logContext.run({ requestId: headers?.["request-id"] }, next);
 * });
 * ```
 * @category Handlers
 */
export type Hook = (message: Job | Delivery, next: () => Promise<unknown>) => unknown;

export interface DeliveryFields<T> {
  attempt: number;
  is_last_attempt?: boolean;
  is_replay: boolean;
  replay_id?: number | null;
  idempotency_key: string;
  event: EventFields<T>;
}

export interface PulledEvent<T> extends DeliveryFields<T> {
  receipt: string;
  is_in_lane: boolean;
  job_id?: number;
  timeout_ms?: number;
}

export interface PulledJob<T>
  extends Omit<Job<T>, "enqueuedAt" | "tickAt" | "signal" | "isLastAttempt"> {
  idempotency_key: string;
  receipt: string;
  is_in_lane: boolean;
  is_last_attempt: boolean;
  enqueued_at?: string;
  tick_at: string | null;
  timeout_ms: number;
}

/** Returns the tag that names a message's database, if that is a further one of a fleet. */
export function databaseOf({ database }: Job | Delivery): { "postrider.database"?: string } {
  return database && database.name !== "main" ? { "postrider.database": database.name } : {};
}

export function toDelivery<T>(
  subscription: string,
  pulled: DeliveryFields<T>,
  signal: AbortSignal,
  rules: Rules,
): Delivery<T> {
  const { attempt, is_replay: isReplay, replay_id: replayId = null } = pulled;
  const event = toEvent(pulled.event);

  const delivery: Delivery<T> = { event, subscription, attempt, isReplay, replayId, signal };
  if (pulled.is_last_attempt !== undefined) delivery.isLastAttempt = pulled.is_last_attempt;
  return supplied(delivery, subscription, pulled, rules);
}

export function toJob<T>(pulled: PulledJob<T>, signal: AbortSignal, rules: Rules): Job<T> {
  const { id, kind, attempt, tenant, key, is_last_attempt: isLastAttempt } = pulled;
  const tickAt = pulled.tick_at === null ? null : new Date(pulled.tick_at);
  const given = { arguments: pulled.arguments, headers: pulled.headers ?? {}, tenant, key };

  const job: Job<T> = { id, kind, ...given, attempt, isLastAttempt, tickAt, signal };
  if (pulled.enqueued_at) job.enqueuedAt = new Date(pulled.enqueued_at);
  return supplied(job, kind, pulled, rules);
}

/** Adds the idempotency keys and `log`. The functions are not enumerable, as in an app's jobs. */
function supplied<M extends Message>(
  message: M,
  handlerName: string,
  pulled: { idempotency_key: string },
  rules: Rules,
): M {
  const key = pulled.idempotency_key;
  message.idempotencyKey = key;
  const log = missingLog(handlerName, "a worker over HTTP", rules);

  return Object.defineProperties(message, {
    stepIdempotencyKey: { value: (name: string) => stepKey(key, name), configurable: true },
    log: { value: log, writable: true, configurable: true },
  });
}
