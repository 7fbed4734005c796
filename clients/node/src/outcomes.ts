// The errors with which a handler chooses its outcome.

import { milliseconds } from "./duration.js";

/** Fails the attempt. The next one follows after `delayMs`, or else after the backoff. */
export class Retry extends Error {
  override readonly name = "Retry";
  readonly delayMs: number | undefined;

  constructor(reason: string, options: ErrorOptions & { delayMs?: number } = {}) {
    super(reason, options);
    if (options.delayMs !== undefined) this.delayMs = milliseconds("delayMs", options.delayMs);
  }
}

/** Postpones the job without using an attempt. */
export class Snooze extends Error {
  override readonly name = "Snooze";
  readonly delayMs: number;

  constructor(delayMs: number) {
    super(`snoozed for ${delayMs} ms`);
    this.delayMs = milliseconds("delayMs", delayMs);
  }
}

/** Fails the job without further attempts. */
export class Discard extends Error {
  override readonly name = "Discard";
}

/** Why a handler's signal aborted: a timeout, a cancellation, a lost lease or a shutdown. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

/** Ends the run of a handler whose job sleeps or waits. It is no failure, so pass it on. */
export class Suspended extends Error {
  override readonly name = "Suspended";
}
