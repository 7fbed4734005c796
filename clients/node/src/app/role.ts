// What a worker may do with its process, and how it is told to end.

import type { Logger } from "../values/report.js";
import type { Session } from "./session.js";

/** How long the application may clean up after a signal, while work of its jobs may go on. */
const EXIT_WITHIN_MS = 3_000;

export interface Role {
  ownsProcess: boolean;
  /** Further flags of the engine. */
  flags?: string[];
  onReady?: () => void;
  onEnd?: (session: Session, error: unknown) => void;
}

/** Holds the wish to end a worker, which can come before or between its sessions. */
export class Control {
  readonly stopped = new AbortController();
  readonly retired = new AbortController();

  /** Passes each wish on to a session, until the returned function is called. */
  attach(session: Session): () => void {
    const [stopped, retired] = [this.stopped.signal, this.retired.signal];
    const passOn = () => {
      if (stopped.aborted) session.stop();
      else if (retired.aborted) session.retire();
    };

    passOn();
    for (const signal of [stopped, retired]) signal.addEventListener("abort", passOn);

    return () => {
      for (const signal of [stopped, retired]) signal.removeEventListener("abort", passOn);
    };
  }
}

/** Ends the process unless it ends by itself, so that nothing works on for a returned job. */
export function exitSoon(logger: Logger): void {
  const exit = () => {
    logger.warn("exiting, because the work of interrupted jobs may still go on");
    process.exit();
  };

  setTimeout(exit, EXIT_WITHIN_MS).unref();
}

export function namesOfRunning(session: Session): string {
  return [...session.running.values()].join(", ");
}
