// Kills the programs of unfinished handlers when the process exits, because their jobs run again.

import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { killTrees } from "../base/process-tree.js";

interface Starter {
  readonly isRunning: boolean;
  readonly wasInterrupted: boolean;
}

const starters = new Map<ChildProcess, Starter>();
let isListening = false;

/** `currentStarter` returns the call of a handler to which the running code belongs. */
export function killSubprocessesAtExit(currentStarter: () => Starter | undefined): void {
  if (isListening) return;
  isListening = true;

  subscribe("child_process", (message) => {
    const { process: child } = message as { process: ChildProcess };
    const starter = currentStarter();
    if (!starter) return;

    // A program that cannot start has no `spawn`, and no `exit` either.
    child.once("spawn", () => {
      if (starters.size === 0) process.on("exit", killUnfinished);
      starters.set(child, starter);
    });
    child.once("exit", () => {
      starters.delete(child);
      if (starters.size === 0) process.off("exit", killUnfinished);
    });
  });
}

function killUnfinished(): void {
  const unfinished = [...starters].filter(([, call]) => call.isRunning || call.wasInterrupted);
  killTrees(unfinished.flatMap(([child]) => child.pid ?? []));
}
