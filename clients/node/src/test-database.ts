// Points DATABASE_URL to a new, migrated database on the same server, until this process ends.
//
// Load it before the application: with `node --import`, or in vitest's `setupFiles`.

import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { fleetVariables } from "./fleet.js";
import { exited, notStarted, startProgram } from "./program.js";

const schema = process.env.POSTRIDER_SCHEMA || "postrider";
const child = startProgram({ url: undefined, schema }, ["testing", "database"]);

process.env.DATABASE_URL = await new Promise<string>((resolve, reject) => {
  createInterface(child.stdout).once("line", resolve);
  child.on("error", (error) => reject(notStarted(error)));
  child.on("close", (code, signal) => reject(exited(code, signal)));
});
for (const name of fleetVariables()) delete process.env[name];
// The program drops the database when this process has gone, and with it the pipe.
for (const handle of [child, child.stdin as Socket, child.stdout as Socket]) handle.unref();
