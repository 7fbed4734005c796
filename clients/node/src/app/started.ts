// A worker beside a server. When its engine ends, it starts another or ends the process.

import { EngineError } from "../base/errors.js";
import { backoff, pause } from "../base/timers.js";
import { SharedSignals } from "../handlers/signals.js";
import type { Logger } from "../values/report.js";
import { INVALID_USAGE } from "./program.js";
import { type Control, exitSoon, namesOfRunning, type Role } from "./role.js";
import type { Session } from "./session.js";

/** The delay between engines grows, until one has worked for this long. */
const STEADY_AFTER_MS = 10_000;

export interface Setup {
  control: Control;
  logger: Logger;
  restart: boolean;
  graceMs: number;
  /** Runs one engine to its end. */
  serve(role: Role): Promise<void>;
  stopApp(): Promise<void>;
}

export class StartedWorker {
  /** Resolves when the worker takes jobs, or will try again. Rejects if it never will. */
  readonly started: Promise<void>;
  /** Never rejects. */
  readonly ended: Promise<void>;

  readonly #setup: Setup;
  readonly #signals: SharedSignals;
  readonly #start = Promise.withResolvers<void>();
  #hasStarted = false;
  #isReplaced = false;
  /** Whether a handler runs on whose job has gone back, which only the process's end can stop. */
  #isStuck = false;

  constructor(setup: Setup) {
    this.#setup = setup;
    this.#signals = new SharedSignals(setup.stopApp);
    this.started = this.#start.promise;
    this.ended = this.#work();
  }

  /** Lets the running jobs finish, and leaves the process to a successor. */
  giveWay(): void {
    this.#isReplaced = true;
    this.#setup.control.retired.abort();
  }

  async #work(): Promise<void> {
    const { control, logger } = this.#setup;

    // A server such as Next exits soon after a signal. That is no crash, and uses no attempt.
    const stopAtExit = () => this.#signals.wasReceived && control.stopped.abort();
    process.prependListener("exit", stopAtExit);

    const error = await this.#serveUntilEnd();
    process.off("exit", stopAtExit);
    this.#signals.close();

    if (error && !this.#hasStarted) return this.#start.reject(error);
    this.#start.resolve();

    // systemd signals the engine too. A second SIGTERM would cut the application's own shutdown.
    const isExpected = control.stopped.signal.aborted || (this.#isReplaced && !this.#isStuck);
    if (!error && (isExpected || this.#signals.wasReceived)) return;

    logger.error(`the worker has ended: ${error ?? "the engine was stopped"}`);
    if (!isExpected) this.#signals.terminate();
  }

  /** Returns the error of the last engine, if it had one. */
  async #serveUntilEnd(): Promise<unknown> {
    const { control, logger, serve } = this.#setup;
    const isOver = AbortSignal.any([control.stopped.signal, control.retired.signal]);

    for (let failures = 1; ; failures++) {
      let readyAt = Number.POSITIVE_INFINITY;
      const onReady = () => {
        readyAt = performance.now();
        this.#markStarted();
      };

      const role = { ownsProcess: true, onReady, onEnd: this.#afterSession };
      const error = await serve(role).catch((thrown: unknown) => thrown);
      if (!this.#mayRestartAfter(error)) return error;

      this.#markStarted();
      if (isOver.aborted) return error;
      if (this.#signals.wasReceived) return undefined;

      if (performance.now() - readyAt > STEADY_AFTER_MS) failures = 1;
      const delayMs = Math.round(backoff(failures));
      logger.error(
        `the worker starts again in ${delayMs} ms: ${error ?? "its engine was stopped"}`,
      );

      if (!(await pause(delayMs, isOver)) || this.#signals.wasReceived) return undefined;
    }
  }

  #markStarted(): void {
    this.#hasStarted = true;
    this.#start.resolve();
  }

  #mayRestartAfter(error: unknown): boolean {
    if (!this.#setup.restart || this.#isStuck) return false;
    if (this.#hasStarted) return true;

    // The caller of `start` must hear of a mistake that no waiting mends, or of a missing program.
    if (!(error instanceof EngineError)) return !error;
    return error.code !== INVALID_USAGE && Reflect.get(Object(error.cause), "code") !== "ENOENT";
  }

  readonly #afterSession = (session: Session): void => {
    const { control, logger, restart, graceMs } = this.#setup;
    if (session.running.size === 0) return;

    logger.error(`these still run after the worker has ended: ${namesOfRunning(session)}`);
    if (control.stopped.signal.aborted && !this.#signals.wasReceived) return;

    if (this.#signals.wasReceived) {
      exitSoon(logger);
    } else if (restart && session.hasOnlyOrphans) {
      setTimeout(() => this.#endIfRunning(session), graceMs).unref();
    } else {
      this.#isStuck = true;
      exitSoon(logger);
    }
  };

  /** The jobs of a killed engine start elsewhere once their lease has expired. */
  #endIfRunning(session: Session): void {
    const { control, logger } = this.#setup;
    if (session.running.size === 0 || control.stopped.signal.aborted) return;

    logger.error(`ending the process, because these still run: ${namesOfRunning(session)}`);
    exitSoon(logger);
    if (!this.#signals.wasReceived) this.#signals.terminate();
  }
}
