// The hook that reports each failed attempt to the application's Sentry.
//
// Left alone, the SDK drops an event that looks like the one before, an error object that it has
// seen, and all events beyond 64 at a time. Retries and outages cause all three.

import { AsyncResource } from "node:async_hooks";
import { invalid } from "../base/errors.js";
import { Suspended } from "../base/outcomes.js";
import { isError } from "../values/losses.js";
import type { Logger } from "../values/report.js";
import type { Hook } from "./messages.js";
import { type Delivery, databaseOf, type Job } from "./messages.js";
import { Scope, UnhandledError } from "./scope.js";
import { failedDeliveries, failureOf, isInterruption, type Verdict } from "./verdict.js";

/** How many events the SDK gets before it must have sent them. */
const EVENTS_AT_ONCE = 32;
/** Further events are dropped, so that a Sentry that is down does not fill the memory. */
const WAITING_MAX = 2_000;
const SEND_WITHIN_MS = 10_000;
const DROPPING = `over ${WAITING_MAX} reports wait for Sentry, so some are dropped; is it reachable?`;

/**
 * The module `@sentry/node`, or one that is built on it, such as `@sentry/nestjs`. Pass the whole
 * module as {@link AppOptions.sentry} or {@link WorkerOptions.sentry}.
 *
 * @example
 * ```ts
 * import * as Sentry from "@sentry/node";
 *
 * const app = new App({ strict: true, sentry: Sentry });
 * ```
 * @category Logs
 */
export interface SentrySdk {
  /** Called to give each handler a scope of its own. */
  withIsolationScope<T>(work: (scope: SentryScope) => T): T;

  /** Called to set the tags of one report. */
  withScope<T>(work: (scope: SentryScope) => T): T;

  /**
   * Called once for each failed attempt.
   * @param hint - Marks the error as unhandled.
   */
  captureException(error: unknown, hint: { mechanism: { type: string; handled: false } }): unknown;

  /** Called to send the waiting reports, also when the worker ends. */
  flush(timeoutMs: number): PromiseLike<unknown>;
}

interface SentryScope {
  clearBreadcrumbs(): unknown;
  setTransactionName(name: string): unknown;
  setTags(tags: Record<string, string | undefined>): unknown;
  getScopeData(): { fingerprint: string[] };
  setFingerprint(fingerprint: string[]): unknown;
  addEventProcessor(process: <Event extends SentryEvent>(event: Event) => Event): unknown;
}

interface SentryEvent {
  fingerprint?: string[];
}

/** Returns the id of a delivery's job. A server before version 0.4 does not send it over HTTP. */
type JobIdOf = (delivery: Delivery) => number | undefined;

export class SentryReporter {
  readonly #sdk: SentrySdk;
  readonly #logger: Logger;
  readonly #jobIdOf: JobIdOf;
  /** Each hands one event to the SDK. */
  readonly #waiting: (() => void)[] = [];
  #sending: Promise<void> | undefined;
  /** The events that were dropped since none was waiting. */
  #dropped = 0;

  constructor(sdk: SentrySdk, logger: Logger, jobIdOf: JobIdOf) {
    if (typeof sdk?.withIsolationScope !== "function") {
      throw invalid("sentry", 'must be the SDK, from `import * as Sentry from "@sentry/node"`');
    }

    this.#sdk = sdk;
    this.#logger = logger;
    this.#jobIdOf = jobIdOf;
  }

  /** Gives a call a scope of its own, which the handler's own events get too. */
  readonly hook: Hook = (message, next) =>
    this.#sdk.withIsolationScope((scope) => {
      const isBatch = "event" in message && message.batch !== undefined;
      scope.clearBreadcrumbs();
      scope.setTransactionName(`${"kind" in message ? message.kind : message.subscription}`);
      scope.setTags({ ...handlerTags(message), ...(isBatch ? {} : this.#attemptTags(message)) });
      setApart(scope);

      const call = Scope.current();
      call?.onVerdict(AsyncResource.bind((verdict: Verdict) => this.#judge(message, verdict)));
      if (call) call.reportLateError = this.#reportLateError;

      return next();
    });

  /** Resolves when the SDK has sent all events, or has given up. */
  async flush(): Promise<void> {
    await this.#sending;
    await this.#sdk.flush(SEND_WITHIN_MS);
  }

  #judge(message: Job | Delivery, verdict: Verdict): void {
    for (const { delivery, error } of failedDeliveries(message, verdict)) {
      this.#report(error, this.#attemptTags(delivery));
    }

    const { stepFailures = [] } = verdict;
    for (const { error } of stepFailures) this.#report(error, this.#attemptTags(message));

    // After a call with several deliveries has failed, each runs alone in the same attempt.
    const batch = "kind" in message ? undefined : message.batch;
    const hasOwnOutcome = batch && (sizeOf(batch) > 1 || batch.failures.size > 0);
    const failure = hasOwnOutcome ? undefined : failureOf(verdict);
    const isReported = stepFailures.some(({ stored }) => stored && stored === failure?.error);
    if (failure && !isReported) this.#report(failure.error, this.#attemptTags(message));
  }

  #attemptTags(message: Job | Delivery): Record<string, string> {
    const attempt = { "postrider.attempt": `${message.attempt}` };
    if ("kind" in message) return { "postrider.job_id": `${message.id}`, ...attempt };

    const [{ id, type }, jobId] = [message.event, this.#jobIdOf(message)];
    const tags = { "postrider.event_id": id, "postrider.event_type": type, ...attempt };

    return jobId === undefined ? tags : { ...tags, "postrider.job_id": `${jobId}` };
  }

  readonly #reportLateError = (error: UnhandledError): void => {
    if (!isInterruption(error.cause) && !(error.cause instanceof Suspended)) this.#report(error);
  };

  #report(thrown: unknown, tags: Record<string, string> = {}): void {
    // Only the cause of an unhandled error has the application's frames.
    const error = thrown instanceof UnhandledError && isError(thrown.cause) ? thrown.cause : thrown;

    const capture = (scope: SentryScope) => {
      scope.setTags(tags);
      setApart(scope);
      this.#sdk.captureException(error, { mechanism: { type: "postrider", handled: false } });

      // This mark has kept an error that the handler reported itself from arriving twice.
      if (typeof error === "object" && error) Reflect.deleteProperty(error, "__sentry_captured__");
    };

    if (this.#waiting.length >= WAITING_MAX) {
      if (this.#dropped++ === 0) this.#logger.warn(DROPPING);
      return;
    }

    this.#waiting.push(AsyncResource.bind(() => this.#sdk.withScope(capture)));
    this.#sending ??= this.#send();
  }

  async #send(): Promise<void> {
    while (this.#waiting.length > 0) {
      const captures = this.#waiting.splice(0, EVENTS_AT_ONCE);

      // A failure of the SDK must not reach a job.
      await Promise.allSettled(captures.map(async (capture) => capture()));
      await Promise.allSettled([this.#sdk.flush(SEND_WITHIN_MS)]);
    }

    this.#sending = undefined;

    if (this.#dropped > 0) {
      this.#logger.warn(`no more reports wait for Sentry; ${this.#dropped} were dropped`);
      this.#dropped = 0;
    }
  }
}

/** Counts the deliveries of a batch, also those whose payload has kept them from the handler. */
function sizeOf({ deliveries, failures }: NonNullable<Delivery["batch"]>): number {
  return new Set([...deliveries, ...failures.keys()]).size;
}

function handlerTags(message: Job | Delivery): Record<string, string | undefined> {
  return "kind" in message
    ? { "postrider.kind": message.kind, ...databaseOf(message) }
    : { "postrider.subscription": message.subscription, ...databaseOf(message) };
}

let markers = 0;

/**
 * Keeps the SDK from taking a scope's events for duplicates of others. It compares their
 * fingerprints before the scope's processors run, so the marker does not change their grouping.
 */
function setApart(scope: SentryScope): void {
  const marker = `postrider:${++markers}`;
  scope.setFingerprint([...scope.getScopeData().fingerprint, marker]);

  scope.addEventProcessor((event) => {
    const rest = event.fingerprint?.filter((part) => part !== marker);
    return { ...event, fingerprint: rest?.length ? rest : undefined };
  });
}
