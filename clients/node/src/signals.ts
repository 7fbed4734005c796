// Runs a worker as the process's main task.

import { constants } from "node:os";

/** Calls `stop` on SIGTERM or Ctrl-C. A second signal ends the process. */
export async function runUntilSignal(serve: () => Promise<void>, stop: () => void): Promise<void> {
  let signals = 0;
  const onSignal = (name: NodeJS.Signals) => {
    if (++signals > 1) process.exit(128 + constants.signals[name]);
    stop();
  };
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
  try {
    await serve();
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}
