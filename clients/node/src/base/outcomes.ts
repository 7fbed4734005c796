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

/**
 * Ends the run of a handler whose job sleeps, waits, or will try a step again; that step's error is
 * then the `cause`. The job goes on later, so pass it on.
 */
export class Suspended extends Error {
  override readonly name = "Suspended";
}

/**
 * A step has used up its own attempts. Every later run gets this error too, so compensate for it in
 * a step. If nothing catches it, the job is discarded.
 */
export class StepFailed extends Error {
  override readonly name: string = "StepFailed";
  readonly step: string;
  /** The last error, as the job's history shows it. */
  readonly error: string;
  readonly attempts: number;

  constructor(step: string, error: string, attempts = 1) {
    super(`step \`${step}\` failed${attempts > 1 ? ` ${attempts} times` : ""}: ${error}`);
    this.step = step;
    this.error = error;
    this.attempts = attempts;
  }
}

/** A job from `call` or `map` was discarded or cancelled. Its `attempts` is always 0. */
export class ChildFailed extends StepFailed {
  override readonly name: string = "ChildFailed";
  readonly jobId: number;

  constructor(step: string, error: string, jobId: number) {
    super(step, error, 0);
    this.message = `step \`${step}\` failed in job ${jobId}: ${error}`;
    this.jobId = jobId;
  }
}
