/**
 * Gives a test process a database of its own. Loading this module creates a migrated database on
 * the server of `DATABASE_URL`, and points that variable to it. The database is dropped when the
 * process ends. The module exports nothing.
 *
 * Load it before your application: with `node --import`, or in `setupFiles` of vitest or Jest.
 *
 * ```sh
 * node --import postrider-client/test-database --test
 * ```
 *
 * The database user needs `CREATEDB`. Postrider's schema has the name in `POSTRIDER_SCHEMA`, or
 * else `postrider`. The module also removes the variables that begin with `POSTRIDER_FLEET`, so
 * that tests reach no other database. Loading throws an {@link EngineError} if the program
 * `postrider` is missing or cannot create the database.
 * @module postrider-client/test-database
 */

// Loading blocks until the database exists. A top-level `await` would rule out `require`, and would
// not delay the imports that follow this one.

import { MessageChannel, receiveMessageOnPort, Worker as Thread } from "node:worker_threads";
import { exited, findProgram, notStarted, variables } from "./app/program.js";
import { fleetVariables } from "./base/fleet.js";
import { apartFromTerminal } from "./base/platform.js";

type Report =
  { url: string } | { startError: string } | { exitCode: number | null; signal: string | null };

/**
 * Starts the program, and reports its first line or its end. The program drops the database when
 * this thread has gone, and with it the pipe. It is a text so that it survives bundlers.
 */
const LENDER = `
  const { port, reported, program, options } = process.getBuiltinModule("worker_threads").workerData;
  const { spawn } = process.getBuiltinModule("child_process");
  const { writeSync } = process.getBuiltinModule("fs");
  const { createInterface } = process.getBuiltinModule("readline");

  function report(message) {
    port.postMessage(message);
    Atomics.store(reported, 0, 1);
    Atomics.notify(reported, 0);
  }
  process.on("uncaughtException", (error) => report({ startError: error.message }));

  const child = spawn(program, ["testing", "database"], options);
  child.stderr?.on("data", (chunk) => writeSync(2, chunk));
  child.on("close", (exitCode, signal) => report({ exitCode, signal }));
  createInterface(child.stdout).once("line", (url) => report({ url }));
`;

function borrowDatabase(schema: string): string {
  const { port1: reports, port2: port } = new MessageChannel();
  const reported = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const options = { env: variables({ url: undefined, schema }), ...apartFromTerminal() };
  const workerData = { port, reported, program: findProgram(), options };

  // Without the process's options, the thread does not preload this module again.
  const isolated = { eval: true, execArgv: [], env: {} };
  new Thread(LENDER, { ...isolated, workerData, transferList: [port] }).unref();

  Atomics.wait(reported, 0, 0);
  const report: Report = receiveMessageOnPort(reports)?.message;
  reports.close();

  if ("url" in report) return report.url;
  if ("startError" in report) throw notStarted(new Error(report.startError));
  throw exited(report.exitCode, report.signal);
}

process.env.DATABASE_URL = borrowDatabase(process.env.POSTRIDER_SCHEMA || "postrider");
for (const name of fleetVariables()) delete process.env[name];
