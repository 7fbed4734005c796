// Decides which errors of a handler's call are failures, for traces and error reports.
//
// A hook cannot tell from the error of `next`: each library throws an error of its own when a
// signal aborts, an outer hook can still fail the attempt, and a stuck handler never ends.

import { Interrupted, Retry, Snooze } from "../base/outcomes.js";
import type { StepFailure } from "../steps/runner.js";
import { isError } from "../values/losses.js";
import { isPermanent } from "../values/report.js";
import type { Delivery, Job } from "./messages.js";

export type Ending = { output: unknown } | { thrown: unknown };

/** How a call stands when its job is answered, or when the worker gives up on it. */
export interface Verdict {
  /** Missing if the job is given back or suspended. */
  ending: Ending | undefined;
  /** An error that fails the attempt, whatever the handler does. */
  fault: Error | undefined;
  interruption: Interrupted | undefined;
  /** Whether the interruption is the timeout. The others are no failures. */
  hasTimedOut: boolean;
  stepFailures?: readonly StepFailure[] | undefined;
}

/** Returns the failure of a step that has ended the run, and will be tried again. */
export function retriedStep({ stepFailures }: Verdict): StepFailure | undefined {
  return stepFailures?.find(({ stored }) => !stored);
}

/** Returns the error with which a call has failed as a whole, if it has. */
export function failureOf(verdict: Verdict): { error: unknown } | undefined {
  const { ending, fault, interruption, hasTimedOut } = verdict;
  if (!ending || "output" in ending || ending.thrown instanceof Snooze) return undefined;

  const error = ending.thrown;
  const isChosen = error instanceof Retry || isPermanent(error);
  if (!interruption || fault || isChosen) return { error };
  if (!hasTimedOut) return undefined;

  // What the handler has thrown shows where it was, but may not say that it timed out.
  const timeout = new Interrupted(interruption.message, { cause: error });
  return { error: error === interruption ? error : timeout };
}

/** Returns the deliveries that have failed alone in the call of a batch handler. */
export function failedDeliveries(
  message: Job | Delivery,
  verdict: Verdict,
): { delivery: Delivery; error: unknown }[] {
  const failures = "batch" in message ? [...(message.batch?.failures ?? [])] : [];
  const isFailure = (error: unknown) =>
    !(error instanceof Snooze) && (verdict.hasTimedOut || !isInterruption(error));

  return failures.flatMap(([delivery, error]) => (isFailure(error) ? [{ delivery, error }] : []));
}

/** Returns whether an error is an interruption, or the error that a library has made of one. */
export function isInterruption(error: unknown): boolean {
  return error instanceof Interrupted || (isError(error) && error.cause instanceof Interrupted);
}
