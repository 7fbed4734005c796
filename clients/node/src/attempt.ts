// One attempt: runs the handler, extends the lease, and reports the outcome.
//
// The outcome is reported only after the handler has ended. While the lease lasts, a job therefore
// never runs twice at once, even if its handler ignores an interruption.

import { inspect } from "node:util";
import { RejectedError } from "./errors.js";
import type { Api } from "./http.js";
import { Discard, Interrupted, Retry, Snooze } from "./outcomes.js";
import { backoff, pause } from "./wait.js";

/** Extensions also discover cancelled jobs, so they are frequent even under a long lease. */
const EXTEND_INTERVAL_MAX_MS = 2_000;
const ERROR_BYTES_MAX = 2_000;
export const STOPPING = "the worker is stopping";

export interface Logger {
  warn(message: string): void;
  error(message: string): void;
}

/** The worker's settings that its attempts need. */
export interface Context {
  api: Api;
  leaseMs: number;
  logger: Logger;
}

/** A leased job or event, bound to its handler. */
export interface Leased {
  name: string;
  receipt: string;
  timeoutMs: number;
  handle(signal: AbortSignal): unknown;
}

type Outcome = [action: "acknowledge" | "refuse" | "snooze", fields: object];

export class Attempt {
  readonly #context: Context;
  readonly #leased: Leased;
  readonly #interrupted = new AbortController();
  /** Aborts when the lease needs no more extensions. */
  readonly #ended = new AbortController();
  readonly #abandoned = new AbortController();
  #expiresAt = 0;
  #expiry: ReturnType<typeof setTimeout> | undefined;

  constructor(context: Context, leased: Leased) {
    this.#context = context;
    this.#leased = leased;
  }

  interrupt(reason: string): void {
    if (this.#interrupted.signal.aborted || this.#ended.signal.aborted) return;
    this.#context.logger.warn(`${this.#leased.name} is interrupted: ${reason}`);
    this.#interrupted.abort(new Interrupted(reason));
  }

  /** Stops extending and retrying, so that the process can exit. */
  abandon(): void {
    const { name } = this.#leased;
    this.#context.logger.warn(`${name} did not end in time, and runs again when its lease expires`);
    this.#ended.abort();
    this.#abandoned.abort();
  }

  async run(): Promise<void> {
    const { name, timeoutMs, handle } = this.#leased;
    const timer = setTimeout(() => this.interrupt(`timed out after ${timeoutMs} ms`), timeoutMs);
    this.#ended.signal.addEventListener("abort", () => {
      clearTimeout(timer);
      clearTimeout(this.#expiry);
    });
    this.#expireAfter(performance.now());
    void this.#extend();
    let outcome: Outcome = ["acknowledge", {}];
    try {
      this.#interrupted.signal.throwIfAborted();
      await handle(this.#interrupted.signal);
    } catch (thrown) {
      outcome = this.#outcome(thrown);
    } finally {
      this.#ended.abort();
    }
    if (!(await this.#submit(outcome))) {
      this.#context.logger.warn(`the outcome of ${name} was not confirmed, so it may run again`);
    }
  }

  #outcome(thrown: unknown): Outcome {
    if (thrown instanceof Snooze) return ["snooze", { delay_ms: thrown.delayMs }];
    const isChosen = thrown instanceof Retry || thrown instanceof Discard;
    // Each library throws an error of its own when a signal aborts.
    const reason: Interrupted | undefined = this.#interrupted.signal.reason;
    if (reason && !isChosen) {
      if (reason.message === STOPPING) return ["snooze", { delay_ms: 0 }];
      return ["refuse", { error: reason.message }];
    }
    const details = isChosen ? thrown.message : inspect(thrown);
    this.#context.logger.error(`${this.#leased.name} failed: ${details}`);
    const text = !isChosen && thrown instanceof Error ? String(thrown) : details;
    // Cutting bytes cannot leave a lone surrogate, which the server would reject.
    const error = Buffer.from(text).toString("utf8", 0, ERROR_BYTES_MAX);
    const delay_ms = thrown instanceof Retry ? thrown.delayMs : undefined;
    return ["refuse", { error, delay_ms, permanent: thrown instanceof Discard }];
  }

  #expireAfter(start: number): void {
    this.#expiresAt = start + this.#context.leaseMs;
    clearTimeout(this.#expiry);
    if (this.#ended.signal.aborted) return;
    const leftMs = Math.max(0, this.#expiresAt - performance.now());
    this.#expiry = setTimeout(() => this.interrupt("the lease expired"), leftMs);
  }

  /** Sends the receipt, and returns whether it was accepted. */
  async #send(action: string, fields: object): Promise<boolean> {
    const body = { receipts: [this.#leased.receipt], ...fields };
    const [result] = await this.#context.api.post(`pull/${action}`, body);
    return result === "taken";
  }

  async #extend(): Promise<void> {
    const { leaseMs, logger } = this.#context;
    while (await pause(Math.min(leaseMs / 3, EXTEND_INTERVAL_MAX_MS), this.#ended.signal)) {
      const sentAt = performance.now();
      try {
        if (!(await this.#send("extend", { lease_ms: leaseMs }))) {
          this.interrupt("the job was cancelled, timed out or lost its lease");
          return;
        }
        this.#expireAfter(sentAt);
      } catch (error) {
        logger.warn(`cannot extend the lease of ${this.#leased.name}: ${error}`);
      }
    }
  }

  /** Reports an outcome, retrying while the lease lasts. Returns whether it was accepted. */
  async #submit([action, fields]: Outcome): Promise<boolean> {
    let failures = 0;
    do {
      try {
        return await this.#send(action, fields);
      } catch (error) {
        this.#context.logger.warn(`cannot ${action} ${this.#leased.name}: ${error}`);
        if (error instanceof RejectedError || performance.now() >= this.#expiresAt) break;
      }
    } while (await pause(backoff(failures++), this.#abandoned.signal));
    return false;
  }
}
