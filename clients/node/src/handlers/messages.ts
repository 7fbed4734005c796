// The deliveries and jobs that handlers and their hooks receive.

import type { Database } from "../base/fleet.js";
import { type Event, type EventFields, toEvent } from "../recording/events.js";
import { stepKey } from "../steps/idempotency.js";
import type { Steps, WorkflowSteps } from "../steps/methods.js";
import { logNothing } from "./job-log.js";

interface Message {
  /** The number of this attempt, 1 for the first. */
  attempt: number;
  /** Whether a failure would discard the job. Missing for an event that is pulled over HTTP. */
  isLastAttempt?: boolean;
  /** Aborts when the handler must stop. It must then throw, because returning completes the job. */
  signal: AbortSignal;
  /** The database that holds the job. Missing over HTTP. */
  readonly database?: Database | undefined;
  /** A UUID for other systems. It is the same on every attempt, and no other job has it. */
  idempotencyKey?: string;
  /** Returns a UUID for one step or effect of this job, which is the same on every attempt. */
  readonly stepIdempotencyKey?: (name: string) => string;
  /**
   * Appends a JSON value to the job's log, which an application can follow. It never waits or
   * throws. In a batch handler and over HTTP it does nothing.
   */
  readonly log?: (value: unknown) => void;
}

type Supplied =
  "enqueuedAt" | "headers" | "idempotencyKey" | "log" | "stepIdempotencyKey" | "subscription";

/**
 * A job, delivery or batch as an `App` passes it to a handler. The plain types leave the headers,
 * keys and `enqueuedAt` optional, because tests build such objects, and older servers send none.
 * They also lack the `WorkflowSteps`, and leave `log` and `isHeldBack` optional.
 */
export type Received<M> = M extends { deliveries: readonly (infer Member)[] }
  ? { readonly deliveries: readonly Received<Member>[] } & M &
      Required<Pick<M, Extract<keyof M, "isHeldBack">>>
  : M & Required<Pick<M, Extract<keyof M, Supplied>>> & (M extends Steps ? WorkflowSteps : unknown);

/** An attempt to deliver an event to a subscription. */
export interface Delivery<T = unknown> extends Message {
  event: Event<T>;
  subscription?: string;
  /** Whether this is a replay or a manual redelivery. */
  isReplay: boolean;
  /** The replay that sent the event, if any. */
  replayId: number | null;
  /** The batch that contains this delivery, if a batch handler gets it. */
  readonly batch?: Batch<T>;
}

/** The deliveries for one call of a batch handler. Returning completes all but the failed. */
export interface Batch<T = unknown> {
  readonly subscription: string;
  /** The database that holds all of its deliveries. Missing over HTTP. */
  readonly database?: Database | undefined;
  /** Without those whose payload does not fit its definition, and those they hold back. */
  readonly deliveries: readonly (Delivery<T> & { subscription: string })[];
  /** Aborts when the handler must stop. It must then throw. */
  readonly signal: AbortSignal;
  /** The deliveries that failed alone, each with its error. */
  readonly failures: ReadonlyMap<Delivery<T>, unknown>;
  /** Ends one delivery as if its own handler had thrown `error`, such as a `Discard`. */
  fail(this: void, delivery: Delivery<T>, error: unknown): void;
  /**
   * Returns whether to skip a delivery, because an earlier one of its key has failed. It is not
   * completed, cannot fail, and comes again after that one. This happens only in a `pipelined`
   * subscription.
   */
  isHeldBack?(this: void, delivery: Delivery<T>): boolean;
}

/** An attempt to run an enqueued job. */
export interface Job<T = unknown> extends Message {
  id: number;
  kind: string;
  arguments: T;
  tenant: string;
  key: string | null;
  headers?: Record<string, string>;
  /** When the job was enqueued, by the database's clock. It is the same on every attempt. */
  enqueuedAt?: Date;
  /** The scheduled time, if a periodic job or a schedule enqueued this job. */
  tickAt: Date | null;
}

/**
 * Calls `next` to run the handler. It can replace the handler's error, but not its outcome. Around
 * a batch handler it runs once, and gets the first delivery.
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
): Delivery<T> {
  const { attempt, is_replay: isReplay, replay_id: replayId = null } = pulled;
  const event = toEvent(pulled.event);

  return supplied({ event, subscription, attempt, isReplay, replayId, signal }, pulled);
}

export function toJob<T>(pulled: PulledJob<T>, signal: AbortSignal): Job<T> {
  const { id, kind, attempt, tenant, key, is_last_attempt: isLastAttempt } = pulled;
  const tickAt = pulled.tick_at === null ? null : new Date(pulled.tick_at);
  const given = { arguments: pulled.arguments, headers: pulled.headers ?? {}, tenant, key };

  const job: Job<T> = { id, kind, ...given, attempt, isLastAttempt, tickAt, signal };
  if (pulled.enqueued_at) job.enqueuedAt = new Date(pulled.enqueued_at);
  return supplied(job, pulled);
}

/** Adds the idempotency keys and `log`. The functions are not enumerable, as in an app's jobs. */
function supplied<M extends Message>(message: M, pulled: { idempotency_key: string }): M {
  const key = pulled.idempotency_key;
  message.idempotencyKey = key;

  return Object.defineProperties(message, {
    stepIdempotencyKey: { value: (name: string) => stepKey(key, name), configurable: true },
    log: { value: logNothing, writable: true, configurable: true },
  });
}
