// Tells which call of a handler the running code belongs to, so that no job pays for another.
//
// An error that nothing handles fails its own job, and a job gets back the time for which others
// have blocked the event loop. Errors outside of jobs take their usual way.

import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers";
import { type Place, TOP } from "../steps/place.js";
import { describe, type Logger } from "../values/report.js";
import type { JobLog } from "./job-log.js";
import { killSubprocessesAtExit } from "./subprocesses.js";
import type { Verdict } from "./verdict.js";

/** The event loop counts as blocked once it has been busy for this long without a pause. */
const BLOCKED_AFTER_MS = 50;
/** On a busy machine any code can seem to block, which must not hide the call that has. */
const BLOCKER_KEPT_MS = 2_000;

export type StrayEvent = "uncaughtException" | "unhandledRejection";

/** An error that no code of its job has handled. */
export class UnhandledError extends Error {
  override readonly name = "UnhandledError";
}

interface Context {
  scope: Scope;
  place: Place;
}

const storage = new AsyncLocalStorage<Context | undefined>();

/** Charges the time for which the event loop is blocked to the calls that run on it. */
class LoopClock {
  blockedMs = 0;
  /** The value of `blockedMs` when the loop last paused. */
  blockedAtPauseMs = 0;
  /** The last call that has blocked the loop by itself, unless a longer block came just before. */
  blocker: Scope | undefined;

  #running: Scope | undefined;
  /** The value of `blockedMs` up to which the blocker is not replaced. */
  #blockerUntilMs = 0;
  #idleMs = 0;
  #busyMs = 0;
  #busyAtPauseMs = 0;
  #users = 0;

  readonly #hook = createHook({
    before: () => {
      const scope = storage.getStore()?.scope;
      if (scope !== this.#running) this.switchTo(scope);
    },
  });

  /** Measures until the returned function is called. */
  start(): () => void {
    if (this.#users++ === 0) {
      this.#hook.enable();
      this.#idleMs = performance.nodeTiming.idleTime;
      this.#busyMs = this.#busyAtPauseMs = performance.now() - this.#idleMs;
    }

    return () => {
      if (--this.#users === 0) this.#hook.disable();
    };
  }

  update(): void {
    this.switchTo(this.#running);
  }

  /** Brings a call's `blockedMs` up to date. It grows only while the call runs. */
  updateFor(scope: Scope): void {
    if (this.#running === scope) this.update();
  }

  switchTo(scope: Scope | undefined): void {
    const idleMs = performance.nodeTiming.idleTime;
    const busyMs = performance.now() - idleMs;
    const lateMs = busyMs - this.#busyAtPauseMs - BLOCKED_AFTER_MS;
    const chargeMs = Math.min(busyMs - this.#busyMs, lateMs);

    if (chargeMs > 0) {
      this.blockedMs += chargeMs;
      if (this.#running) this.#running.blockedMs += chargeMs;
    }

    if (chargeMs > BLOCKED_AFTER_MS && this.blockedMs > this.#blockerUntilMs) {
      this.blocker = this.#running;
      this.#blockerUntilMs = this.blockedMs + Math.min(chargeMs, BLOCKER_KEPT_MS);
    }

    if (idleMs !== this.#idleMs) {
      this.#busyAtPauseMs = busyMs;
      this.blockedAtPauseMs = this.blockedMs;
    }

    this.#running = scope;
    this.#idleMs = idleMs;
    this.#busyMs = busyMs;
  }
}

export const loopClock = new LoopClock();

const dueAtEndOfTurn: (() => void)[] = [];

/** Calls back outside any scope, when promises have done all that they can now. */
export function atEndOfTurn(callback: () => void): void {
  if (dueAtEndOfTurn.push(callback) > 1) return;

  // Callers share one immediate, which is cheaper.
  storage.run(undefined, setImmediate, () => {
    for (const due of dueAtEndOfTurn.splice(0)) due();
  });
}

/** Runs code that belongs to no call of a handler, even if one has caused it. */
export function outsideOfScopes<T>(work: () => T): T {
  // Where no handler has run, the storage is still off, and promises cost less.
  return storage.getStore() ? storage.run(undefined, work) : work();
}

/** Returns how much of its time a call may get back, so that it is never taken for a stuck one. */
export function stolenMsMax(stuckAfterMs = 600_000): number {
  return Math.max(stuckAfterMs / 3, 1_000);
}

/** One call of a handler, with all the callbacks and promises that it causes. */
export class Scope {
  readonly name: string;
  /** For how long this call has blocked the event loop. */
  blockedMs = 0;
  /** Whether the call was told to stop, after which it may have left work behind. */
  wasInterrupted = false;
  /** Set where the package reports to Sentry. Gets the errors that come after the call's end. */
  reportLateError: ((error: UnhandledError) => void) | undefined;
  /** Where loggers write during the call. A batch, and a call over HTTP, have none. */
  log: JobLog | undefined;

  readonly #logger: Logger;
  readonly #loopBlockedAtStartMs: number;
  /** Cleared at the end, because a pooled connection can keep its first scope for ever. */
  #fail: ((error: UnhandledError, event: StrayEvent) => void) | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #verdictListeners: ((verdict: Verdict) => void)[] | undefined;

  constructor(name: string, logger: Logger, loopBlockedAtStartMs = loopClock.blockedMs) {
    this.name = name;
    this.#logger = logger;
    this.#loopBlockedAtStartMs = loopBlockedAtStartMs;
  }

  static current(): Scope | undefined {
    return storage.getStore()?.scope;
  }

  /** Whether the call has begun, and not ended. */
  get isRunning(): boolean {
    return this.#fail !== undefined;
  }

  /** For how long other code has blocked the event loop during this call. */
  get stolenMs(): number {
    loopClock.update();
    return loopClock.blockedMs - this.#loopBlockedAtStartMs - this.blockedMs;
  }

  /** Whether this call has delayed others noticeably. */
  get hasBlocked(): boolean {
    loopClock.updateFor(this);
    return this.blockedMs > BLOCKED_AFTER_MS;
  }

  /** Where in this call's handler the running code is. */
  get place(): Place {
    const context = storage.getStore();
    return context?.scope === this ? context.place : TOP;
  }

  /** Starts the call. Until `end`, `fail` gets the errors that nothing in it handles. */
  run<T>(call: () => T, fail: (error: UnhandledError, event: StrayEvent) => void): T {
    interceptStrayErrors();
    killSubprocessesAtExit(Scope.current);
    this.#fail = fail;
    loopClock.switchTo(this);

    return this.enter(call);
  }

  /** Runs code as a part of this call, or of one of its steps or branches. */
  enter<T>(work: () => T, place = TOP): T {
    return storage.run({ scope: this, place }, work);
  }

  end(): void {
    this.#fail = undefined;
    clearTimeout(this.#timer);
  }

  /** Lets a hook learn how the call ends, even if its handler never does. Inner hooks go first. */
  onVerdict(listener: (verdict: Verdict) => void): void {
    this.#verdictListeners = [listener, ...(this.#verdictListeners ?? [])];
  }

  /** Tells the hooks how the call has ended. Only the first verdict counts. */
  conclude(verdict: Verdict): void {
    const listeners = this.#verdictListeners;
    if (!listeners) return;
    this.#verdictListeners = undefined;

    for (const listener of listeners) {
      try {
        listener(verdict);
      } catch (error) {
        this.#logger.warn(`cannot report the end of ${this.name}: ${describe(error)}`);
      }
    }
  }

  /**
   * Postpones a timeout by the time that others have taken, also meanwhile. If they take more than
   * `limitMs`, it ends early, and says that the call has not had its time.
   */
  postpone(limitMs: number, timeOut: (hadItsTime: boolean) => void): void {
    let repaidMs = 0;

    const check = () => {
      const { stolenMs } = this;
      if (stolenMs - repaidMs < BLOCKED_AFTER_MS) return timeOut(true);
      if (stolenMs > limitMs) return timeOut(false);

      if (repaidMs === 0) {
        const { blocker } = loopClock;
        const cause = blocker && blocker !== this ? blocker.name : "other code";
        this.#logger.warn(`${this.name} gets more time, because ${cause} blocked the event loop`);
      }

      this.#timer = setTimeout(check, stolenMs - repaidMs);
      repaidMs = stolenMs;
    };

    check();
  }

  /** Returns the error for a call that ends the process. Its stack has that of `process.exit`. */
  exitError(code: number): Error {
    const error = new Error(`${this.name} ended the worker's process with the exit code ${code}`);

    Error.captureStackTrace(error, process.exit);
    return error;
  }

  noteRejection(cause: unknown): void {
    this.#logger.warn(`${this.name} caused an unhandled rejection: ${describe(cause)}`);
  }

  takeStrayError(event: StrayEvent, cause: unknown): void {
    const what = event === "uncaughtException" ? "an uncaught exception" : "an unhandled rejection";
    const [summary] = describe(cause).split("\n");
    const error = new UnhandledError(`${this.name} caused ${what}: ${summary}`, { cause });
    // Only the cause has frames of the application.
    error.stack = `${error}`;

    if (this.#fail) {
      this.#fail(error, event);
    } else {
      this.#logger.error(`after its end, ${this.name} caused ${what}: ${describe(cause)}`);
      this.reportLateError?.(error);
    }
  }
}

/** Sentry always listens. That decides nothing where the package reports the rejection to it. */
function hasRejectionListener(scope: Scope): boolean {
  // A minifier would change the listener's name, but not this field of its events.
  const isSentry = (listener: object) => `${listener}`.includes("unhandledPromiseRejection");

  const listeners = process.listeners("unhandledRejection");
  return listeners.some((listener) => !scope.reportLateError || !isSentry(listener));
}

let isIntercepting = false;

/** A listener would not do: it keeps Node from ending the process for the application's errors. */
function interceptStrayErrors(): void {
  if (isIntercepting) return;
  isIntercepting = true;

  const emit = process.emit;
  process.emit = function (this: unknown, event: string, ...values: unknown[]) {
    const isStray = event === "uncaughtException" || event === "unhandledRejection";
    const scope = isStray ? Scope.current() : undefined;
    if (!isStray || !scope) return Reflect.apply(emit, this, [event, ...values]);

    // An application that listens has decided what a rejection means, and Node would go on.
    if (event === "unhandledRejection" && hasRejectionListener(scope)) {
      scope.noteRejection(values[0]);
      return Reflect.apply(emit, this, [event, ...values]);
    }

    scope.takeStrayError(event, values[0]);
    return true;
  } as typeof process.emit;
}
