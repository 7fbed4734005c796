// One attempt of a worker over HTTP: its handler's call, its timeout and its outcome.
//
// The outcome is reported only after the handler has ended. A job therefore never runs twice at
// once, even if its handler ignores an interruption, until the worker gives up on it.

import { Discard, Interrupted, Retry, Snooze } from "../base/outcomes.js";
import { Rules } from "../base/strict.js";
import type { BatchOf } from "../handlers/batch.js";
import type { Delivery } from "../handlers/messages.js";
import { Scope, stolenMsMax } from "../handlers/scope.js";
import type { Ending } from "../handlers/verdict.js";
import {
  describe,
  failure,
  type Logger,
  outputJson,
  warnOfDroppedOutput,
} from "../values/report.js";

export const STOPPING = "the worker is stopping";
const NOT_ASKED = "set `storeOutputs` to true, or to false if that is meant";

/** The worker's settings that its attempts need. */
export interface Context {
  logger: Logger;
  storeOutputs: boolean | undefined;
}

/** A leased job or event, bound to its handler. */
export interface Leased {
  name: string;
  /** The job's kind or subscription. */
  handlerName: string;
  receipt: string;
  isInLane: boolean;
  timeoutMs: number;
  /** How long after its timeout a handler may keep the job. Without it, there is no limit. */
  stuckAfterMs?: number;
  handle(signal: AbortSignal): unknown;
}

export type Outcome =
  { action: "acknowledge"; outputJson?: string } | { action: "refuse" | "snooze"; fields: object };

export const RETURNED: Outcome = { action: "snooze", fields: { delay_ms: 0 } };

/** Several leased events, bound to one call of their batch handler. */
export interface LeasedBatch {
  name: string;
  timeoutMs: number;
  start(signal: AbortSignal): { batch: BatchOf; ended: Promise<unknown> };
}

export class Attempt {
  readonly session: string;
  readonly leased: Leased;
  /** The call of the handler, which the attempts of a batch share. */
  scope: Scope | undefined;

  readonly #context: Context;
  readonly #interrupted = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isOver = false;
  #hasTimedOut = false;
  /** Fails the attempt, whatever the handler does. */
  #fault: Error | undefined;
  /** Interrupts the call that this attempt shares with others, while that runs. */
  #interruptBatch: ((reason: string) => void) | undefined;

  constructor(context: Context, session: string, leased: Leased) {
    this.#context = context;
    this.session = session;
    this.leased = leased;
  }

  /** Runs attempts in one call. If it fails as a whole, returns those that must now run alone. */
  static async runTogether(
    attempts: readonly Attempt[],
    { name, timeoutMs, start }: LeasedBatch,
    logger: Logger,
    answer: (attempt: Attempt, outcome: Outcome) => void,
  ): Promise<Attempt[]> {
    // One was interrupted while the call waited for a slot.
    if (attempts.some((attempt) => attempt.#stopped())) return [...attempts];
    const interrupted = new AbortController();
    const interrupt = (reason: string) => {
      if (interrupted.signal.aborted) return;
      logger.warn(`${name} is interrupted: ${reason}`);
      scope.wasInterrupted = true;
      interrupted.abort(new Interrupted(reason));
    };

    const scope = new Scope(name, logger);
    for (const attempt of attempts) {
      attempt.#interruptBatch = interrupt;
      attempt.scope = scope;
    }

    let hasTimedOut = false;
    const timeOut = () => {
      hasTimedOut = !interrupted.signal.aborted;
      interrupt(`timed out after ${timeoutMs} ms`);
    };
    const timer = setTimeout(() => scope.postpone(stolenMsMax(), timeOut), timeoutMs).unref();

    let fault: Error | undefined;
    const fail = (error: Error) => {
      logger.warn(`${name} failed, so each runs alone: ${describe(error)}`);
      fault ??= error;
      interrupted.abort(new Interrupted(error.message));
    };

    const { batch, ended } = scope.run(() => start(interrupted.signal), fail);
    let shared: Outcome | undefined;
    let ending: Ending;
    try {
      const output = await ended;
      ending = fault ? { thrown: fault } : { output };
      if (!fault) shared = { action: "acknowledge" };
    } catch (thrown) {
      ending = { thrown: fault ?? thrown };
      if (thrown instanceof Snooze) shared = snoozed(thrown);
      else if (!interrupted.signal.aborted)
        logger.warn(`${name} failed, so each runs alone: ${describe(thrown)}`);
    }
    clearTimeout(timer);
    scope.end();
    scope.conclude({ ending, fault, interruption: interrupted.signal.reason, hasTimedOut });

    const alone: Attempt[] = [];
    for (const [index, attempt] of attempts.entries()) {
      attempt.#interruptBatch = undefined;
      const delivery = batch.all[index] as Delivery;
      const outcome = batch.failures.has(delivery)
        ? attempt.#outcome(batch.failures.get(delivery))
        : (shared ?? attempt.#stopped());
      if (!outcome) alone.push(attempt);
      else if (attempt.end()) answer(attempt, outcome);
    }
    return alone;
  }

  interrupt(reason: string): void {
    if (this.#isOver || this.#interrupted.signal.aborted) return;
    if (this.#interruptBatch) this.#interruptBatch(reason);
    else this.#context.logger.warn(`${this.leased.name} is interrupted: ${reason}`);
    if (this.scope) this.scope.wasInterrupted = true;
    this.#interrupted.abort(new Interrupted(reason));
  }

  /**
   * Makes sure that no outcome follows, and leaves no timer. Returns whether none came before.
   * Without an ending, the job is given back.
   */
  end(ending?: Ending): boolean {
    clearTimeout(this.#timer);

    const interruption = this.#interrupted.signal.reason;
    const [fault, hasTimedOut] = [this.#fault, this.#hasTimedOut];
    this.scope?.conclude({ ending, fault, interruption, hasTimedOut });

    const isFirst = !this.#isOver;
    this.#isOver = true;
    return isFirst;
  }

  /** Runs the handler, and calls `answer` at most once. */
  async run(answer: (outcome: Outcome) => void): Promise<void> {
    const { name, handlerName, timeoutMs, handle } = this.leased;
    const { logger, storeOutputs } = this.#context;

    const scope = new Scope(name, logger);
    this.scope = scope;
    const timeOut = () => this.#isOver || this.#timeOut(answer);
    this.#timer = setTimeout(() => scope.postpone(stolenMsMax(), timeOut), timeoutMs);

    const fail = (error: Error) => {
      logger.error(describe(error));
      this.#fault ??= error;
      this.interrupt(error.message);
    };

    let outcome: Outcome = { action: "acknowledge" };
    let ending: Ending = { output: undefined };
    try {
      this.#interrupted.signal.throwIfAborted();
      const output = await scope.run(() => handle(this.#interrupted.signal), fail);
      const rules = new Rules(undefined, logger);
      if (storeOutputs === undefined) warnOfDroppedOutput(handlerName, output, NOT_ASKED, rules);
      if (storeOutputs && output !== undefined)
        outcome.outputJson = outputJson(name, output, logger, rules);
    } catch (thrown) {
      ending = { thrown };
      outcome = this.#outcome(thrown);
    }

    scope.end();

    const fault = this.#fault;
    if (!this.end(fault ? { thrown: fault } : ending)) return;
    answer(fault ? { action: "refuse", fields: failure(fault) } : outcome);
  }

  #timeOut(answer: (outcome: Outcome) => void): void {
    const { name, timeoutMs, stuckAfterMs } = this.leased;
    const reason = `timed out after ${timeoutMs} ms`;
    this.#hasTimedOut = !this.#interrupted.signal.aborted;
    this.interrupt(reason);
    if (stuckAfterMs === undefined) return;
    this.#timer = setTimeout(() => {
      this.#context.logger.error(`${name} did not stop, so its attempt fails while it still runs`);
      if (this.end({ thrown: this.#fault ?? this.#interrupted.signal.reason }))
        answer({ action: "refuse", fields: { error: `${reason}, and did not stop` } });
    }, stuckAfterMs);
  }

  /** Returns the outcome of this attempt's interruption, if it had one. */
  #stopped(): Outcome | undefined {
    const reason: Interrupted | undefined = this.#interrupted.signal.reason;
    if (reason?.message === STOPPING) return RETURNED;
    return reason && { action: "refuse", fields: { error: reason.message } };
  }

  #outcome(thrown: unknown): Outcome {
    if (thrown instanceof Snooze) return snoozed(thrown);
    const isChosen = thrown instanceof Retry || thrown instanceof Discard;
    // Each library throws an error of its own when a signal aborts.
    const stopped = this.#stopped();
    if (stopped && !isChosen) return stopped;
    const fields = failure(thrown);
    this.#context.logger.error(`${this.leased.name} failed: ${fields.error}`);
    return { action: "refuse", fields };
  }
}

function snoozed({ delayMs }: Snooze): Outcome {
  return { action: "snooze", fields: { delay_ms: delayMs } };
}
