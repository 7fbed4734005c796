// One attempt of a worker over HTTP: its handler's call, its timeout and its outcome.
//
// The outcome is reported only after the handler has ended. A job therefore never runs twice at
// once, even if its handler ignores an interruption, until the worker gives up on it.

import { Discard, Interrupted, Retry, Snooze } from "./outcomes.js";
import { failure, type Logger, outputJson } from "./report.js";

export const STOPPING = "the worker is stopping";

/** The worker's settings that its attempts need. */
export interface Context {
  logger: Logger;
  storeOutputs: boolean;
}

/** A leased job or event, bound to its handler. */
export interface Leased {
  name: string;
  receipt: string;
  isInLane: boolean;
  timeoutMs: number;
  /** How long after its timeout a handler may keep the job. Without it, there is no limit. */
  stuckAfterMs?: number;
  handle(signal: AbortSignal): unknown;
}

export type Outcome =
  { action: "acknowledge"; outputJson?: string } | { action: "refuse" | "snooze"; fields: object };

export class Attempt {
  readonly session: string;
  readonly leased: Leased;
  readonly #context: Context;
  readonly #interrupted = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isOver = false;

  constructor(context: Context, session: string, leased: Leased) {
    this.#context = context;
    this.session = session;
    this.leased = leased;
  }

  interrupt(reason: string): void {
    if (this.#isOver || this.#interrupted.signal.aborted) return;
    this.#context.logger.warn(`${this.leased.name} is interrupted: ${reason}`);
    this.#interrupted.abort(new Interrupted(reason));
  }

  /** Makes sure that no outcome follows, and leaves no timer. Returns whether none came before. */
  end(): boolean {
    clearTimeout(this.#timer);
    const isFirst = !this.#isOver;
    this.#isOver = true;
    return isFirst;
  }

  /** Runs the handler, and calls `answer` at most once. */
  async run(answer: (outcome: Outcome) => void): Promise<void> {
    const { name, timeoutMs, handle } = this.leased;
    const { logger, storeOutputs } = this.#context;
    this.#timer = setTimeout(() => this.#timeOut(answer), timeoutMs);
    let outcome: Outcome = { action: "acknowledge" };
    try {
      this.#interrupted.signal.throwIfAborted();
      const output = await handle(this.#interrupted.signal);
      if (storeOutputs && output !== undefined)
        outcome.outputJson = outputJson(name, output, logger);
    } catch (thrown) {
      outcome = this.#outcome(thrown);
    }
    if (this.end()) answer(outcome);
  }

  #timeOut(answer: (outcome: Outcome) => void): void {
    const { name, timeoutMs, stuckAfterMs } = this.leased;
    const reason = `timed out after ${timeoutMs} ms`;
    this.interrupt(reason);
    if (stuckAfterMs === undefined) return;
    this.#timer = setTimeout(() => {
      this.#context.logger.error(`${name} did not stop, so its attempt fails while it still runs`);
      if (this.end())
        answer({ action: "refuse", fields: { error: `${reason}, and did not stop` } });
    }, stuckAfterMs);
  }

  #outcome(thrown: unknown): Outcome {
    if (thrown instanceof Snooze) return { action: "snooze", fields: { delay_ms: thrown.delayMs } };
    const isChosen = thrown instanceof Retry || thrown instanceof Discard;
    // Each library throws an error of its own when a signal aborts.
    const reason: Interrupted | undefined = this.#interrupted.signal.reason;
    if (reason && !isChosen) {
      if (reason.message === STOPPING) return { action: "snooze", fields: { delay_ms: 0 } };
      return { action: "refuse", fields: { error: reason.message } };
    }
    const fields = failure(thrown);
    this.#context.logger.error(`${this.leased.name} failed: ${fields.error}`);
    return { action: "refuse", fields };
  }
}
