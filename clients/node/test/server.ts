// A real server. The tests need `postrider` on the PATH and a database in DATABASE_URL.

import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { after } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import pg from "pg";
import { Inbox, Recorder } from "../src/index.js";

const PATIENCE_MS = 60_000;
/** Contains the placeholders of every driver. */
export const schema = `Js ? :a $1 "${randomUUID().slice(0, 8)}`;

export const connectionString = process.env.DATABASE_URL ?? assert.fail("set DATABASE_URL");
export const db = new pg.Client({ connectionString });
export const recorder = new Recorder({ schema });
export const inbox = new Inbox("ledger", { schema });
export const server = { url: "http://127.0.0.1:0", token: "" };
let child: ChildProcess;

export function postrider(command: string): string {
  return execFileSync("postrider", ["--schema", schema, ...command.split(" ")]).toString();
}

export async function start(): Promise<void> {
  const words = ["serve", "--json", "--schema", schema, "--listen", new URL(server.url).host];
  const started = spawn("postrider", words, { stdio: ["ignore", "pipe", "inherit"] });
  child = started;
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const [line] = await once(createInterface(started.stdout), "line", { signal });
  server.url = JSON.parse(line).http_url;
}

export async function kill(): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

export async function rows(text: string): Promise<unknown[][]> {
  return (await db.query({ text, rowMode: "array" })).rows;
}

/** Waits until `read` returns the expected value. */
export async function until(read: () => unknown, expected: unknown): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;

  // A long wait asks less often, because each question takes the processor from its answer.
  for (let pauseMs = 20; ; pauseMs = Math.min(1.2 * pauseMs, 200)) {
    const actual = await read();
    if (isDeepStrictEqual(actual, expected)) return;
    if (performance.now() > deadline) assert.deepEqual(actual, expected);
    await sleep(pauseMs);
  }
}

postrider("migrate");
postrider("types declare order.placed order.paid --external");
postrider("jobs declare mail");
server.token = JSON.parse(postrider("tokens create tests --role consumer --json")).token;
await db.connect();
await db.query(`set search_path = ${pg.escapeIdentifier(schema)}`);
await start();

after(async () => {
  await kill();
  await db.query(`drop schema ${pg.escapeIdentifier(schema)} cascade`);
  await db.end();
});
