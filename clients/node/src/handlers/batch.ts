// The batches that batch handlers receive.

import { invalid } from "../base/errors.js";
import type { Database } from "../base/fleet.js";
import type { Rules } from "../base/strict.js";
import { type Event, toEvent } from "../recording/events.js";
import { stepKey } from "../steps/idempotency.js";
import { refusedSteps } from "../steps/methods.js";
import { missingLog, replaceLog } from "./job-log.js";
import type { Batch, Delivery, DeliveryFields } from "./messages.js";

const BATCH_MAX = 1_000;
const NO_STEPS = refusedSteps("a batch handler has no steps; use a handler for single events");

export function checkBatch(batch: unknown): void {
  if (typeof batch !== "number" || !Number.isInteger(batch) || batch < 2 || batch > BATCH_MAX) {
    throw invalid("batch", `must be between 2 and ${BATCH_MAX} events, got ${batch}`);
  }
}

class Member<T> implements Delivery<T> {
  /** Not enumerable, so that a delivery can be logged or written as JSON. */
  readonly #batch: Batch<T>;
  readonly #rules: Rules;
  event: Event<T>;
  attempt: number;
  isLastAttempt?: boolean;
  isReplay: boolean;
  replayId: number | null;
  idempotencyKey: string;
  signal: AbortSignal;
  subscription: string;

  static {
    Object.defineProperties(Member.prototype, NO_STEPS);
  }

  constructor(fields: DeliveryFields<T>, batch: Batch<T>, rules: Rules) {
    this.#batch = batch;
    this.#rules = rules;
    this.event = toEvent(fields.event);
    this.attempt = fields.attempt;
    if (fields.is_last_attempt !== undefined) this.isLastAttempt = fields.is_last_attempt;
    this.isReplay = fields.is_replay;
    this.replayId = fields.replay_id ?? null;
    this.idempotencyKey = fields.idempotency_key;
    this.signal = batch.signal;
    this.subscription = batch.subscription;
  }

  get database(): Database | undefined {
    return this.#batch.database;
  }

  get stepIdempotencyKey(): (name: string) => string {
    return (name) => stepKey(this.idempotencyKey, name);
  }

  get log(): (value: unknown) => void {
    return missingLog(this.subscription, "a batch handler", this.#rules);
  }

  set log(value: unknown) {
    replaceLog(this, value);
  }

  get batch(): Batch<T> {
    return this.#batch;
  }
}

export class BatchOf<T = unknown> implements Batch<T> {
  readonly subscription: string;
  readonly signal: AbortSignal;
  readonly failures = new Map<Delivery<T>, unknown>();
  /** Also those that the handler does not get, and in their first order. */
  readonly all: Batch<T>["deliveries"];
  deliveries: Batch<T>["deliveries"];
  protected isCompleted = false;
  readonly #isPipelined: boolean;
  readonly #heldBack = new Set<Delivery<T>>();

  static {
    Object.defineProperties(BatchOf.prototype, NO_STEPS);
  }

  constructor(
    subscription: string,
    given: readonly DeliveryFields<T>[],
    signal: AbortSignal,
    rules: Rules,
    isPipelined = false,
  ) {
    this.#isPipelined = isPipelined;
    this.subscription = subscription;
    this.signal = signal;
    this.all = given.map((each) => new Member(each, this, rules));
    this.deliveries = [...this.all];
  }

  /** What hooks get, so that every hook works for batches too. */
  get first(): Delivery<T> {
    return this.all[0] as Delivery<T>;
  }

  *[Symbol.iterator](): Iterator<Batch<T>["deliveries"][number]> {
    for (const each of this.deliveries) if (!this.#heldBack.has(each)) yield each;
  }

  readonly fail = (delivery: Delivery<T>, error: unknown): void => {
    if (this.isHeldBack(delivery)) return;
    if (this.isCompleted && !this.failures.has(delivery)) {
      throw new Error("this delivery is completed: call `fail` before `complete`");
    }

    this.failures.set(delivery, error);
    if (this.#isPipelined) this.#holdBackAfter(delivery);
  };

  readonly isHeldBack = (delivery: Delivery<T>): boolean => {
    if (delivery?.batch !== this)
      throw invalid("delivery", "must be one of this batch's deliveries");
    return this.#heldBack.has(delivery);
  };

  /** Returns the deliveries that have neither failed nor are held back. */
  remaining(): Batch<T>["deliveries"] {
    return this.all.filter((each) => !this.failures.has(each) && !this.#heldBack.has(each));
  }

  /** Parses the payloads, and leaves out the deliveries for which that fails. */
  async prepare(parse: (delivery: Delivery<T>) => Promise<void>): Promise<void> {
    for (const each of this.all) await parse(each).catch((error) => this.fail(each, error));
    this.deliveries = this.remaining();
  }

  #holdBackAfter(failed: Delivery<T>): void {
    const { tenant, key } = failed.event;
    const all: readonly Delivery<T>[] = this.all;

    for (const each of all.slice(all.indexOf(failed) + 1)) {
      if (each.event.key !== key || each.event.tenant !== tenant) continue;

      this.#heldBack.add(each);
      this.failures.delete(each);
    }
  }
}
