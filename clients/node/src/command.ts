#!/usr/bin/env node
// Runs the worker of an app: `postrider-worker dist/jobs.js`.

import { HELP, parseOptions, UsageError } from "./command/options.js";
import { isSupervised, Supervisor } from "./command/supervisor.js";
import { rehearse, work } from "./command/work.js";

async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  if (!options) {
    console.log(HELP);
    return 0;
  }

  const { processes, maxJobs, maxMemory, reload, declareOnly } = options;
  const needsSupervisor = !declareOnly && Boolean(processes || maxJobs || maxMemory || reload);
  if (needsSupervisor && options.once) {
    throw new UsageError("--once excludes --processes, --max-jobs, --max-memory and --reload");
  }
  if (options.rehearse && (needsSupervisor || declareOnly || options.once || options.run.queues)) {
    throw new UsageError(
      "--rehearse excludes --once, --queue, --declare-only and the options for processes",
    );
  }
  if (options.rehearse) return rehearse(options);
  if (needsSupervisor && !isSupervised) return new Supervisor(options).run();

  await work(options);
  return 0;
}

/** Reports an error that needs no stack, and returns the exit code. */
function report(error: unknown): number {
  // By name, because the app may be bundled with a copy of the package.
  const isRefusal = error instanceof Error && ["EngineError", "InvalidError"].includes(error.name);
  if (!isRefusal && !(error instanceof UsageError)) throw error;

  console.error(`error: ${error.message}`);
  return isRefusal ? 1 : 2;
}

// The application's connections would keep the process alive.
process.exit(await main().catch(report));
