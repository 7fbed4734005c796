#!/usr/bin/env node
// The handlers of a torture run in Node: `postrider torture --worker THIS_FILE`.
//
// It exchanges the lines of `postrider torture-worker` with the driver, and now and then blocks its
// event loop for longer than a lease. Run `npm install` and `npm run build` in clients/node first.

import { once, setMaxListeners } from "node:events";
import { writeSync } from "node:fs";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { Run } from "./interpreter.mjs";

const client = new URL("../../../clients/node/", import.meta.url);
/** @type {typeof import("postrider-client")} */
const { App, parse, Retry, Snooze, StepFailed, stringify } = await import(
  new URL("dist/index.js", client).href
);
/** @type {typeof import("pg")} */
const pg = createRequire(client)("pg");

const EFFECT = "insert into torture.effect (subscription, event_id) select $1, unnest($2::uuid[])";
/** @type {Record<string, [string, (text: string) => unknown]>} */
const OPTIONS = {
  "--backoff": ["backoff", String],
  "--batch": ["batch", Number],
  "--coalesce": ["coalesce", () => true],
  "--in-order": ["inOrder", String],
  "--lanes": ["lanes", String],
  "--max-attempts": ["maxAttempts", Number],
  "--queue": ["queue", String],
  "--rate": ["rate", String],
  "--running": ["runningMax", Number],
  "--timeout-ms": ["timeoutMs", Number],
};

/** How long a guilty job blocks: longer than the timeout of healthy jobs. */
const BLOCK_MS = 12_000;

// Guilty jobs replace the random blocks, and one that hangs should end its worker within the run.
const hasGuilty = process.argv.some((declaration) => declaration.startsWith("guilty "));
const app = new App();
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 2 });
pool.on("connect", (db) => db.on("error", () => {})).on("error", () => {});
/** @type {Map<number, (outcome: string) => void>} */
const waiting = new Map();
let [calls, blockAt] = [0, Date.now() + 5_000 + Math.random() * 25_000];

/** @param {object} line */
function report(line) {
  // At once, because the engine must not learn of an end before the driver does.
  writeSync(1, `${JSON.stringify(line)}\n`);
}

/** @param {number} milliseconds */
function block(milliseconds) {
  console.error("blocking the event loop");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
}

/**
 * Reports the start and the end of a call, and returns the outcome that the driver decides.
 *
 * @param {object} start
 * @param {AbortSignal} signal
 * @returns {Promise<string>}
 */
async function ask(start, signal, mayBlock = false) {
  const call = calls++;
  signal.throwIfAborted();
  report({ call, ...start });
  if (mayBlock && Date.now() > blockAt) {
    block(Math.random() < 0.5 ? 2_000 : 20_000);
    blockAt = Date.now() + 30_000 + Math.random() * 60_000;
  }

  const outcome = await new Promise((resolve) => {
    waiting.set(call, resolve);
    signal.addEventListener("abort", () => resolve("stopped"));
  });
  waiting.delete(call);
  report({ call, end: outcome });
  return outcome;
}

/**
 * @param {import("postrider-client").RunningJob | import("postrider-client").Delivery} message
 * @param {string} subscription
 */
async function attempt(message, subscription) {
  const item =
    "kind" in message
      ? { job: message.id, arguments: stringify(message.arguments) }
      : { event: message.event.id };
  const start = { subscription, attempt: message.attempt, ...item };

  const outcome = await ask(start, message.signal, !hasGuilty);
  if (outcome === "snooze") throw new Snooze(200);
  if (outcome !== "done") throw new Retry("failed on purpose");
}

/** @param {import("./interpreter.mjs").Job} job */
async function interpret(job) {
  setMaxListeners(0, job.signal);
  return await new Run(job, { report, ask, parse, stringify, StepFailed }).interpret();
}

/**
 * Commits the misdeed that the job names, and then waits for its interruption.
 *
 * @param {import("postrider-client").RunningJob} job
 */
async function misbehave({ arguments: misdeed, signal }) {
  report({ misdeed });
  if (misdeed === "throw") void Promise.reject(new Error("thrown on purpose"));
  if (misdeed === "block") block(BLOCK_MS);
  if (misdeed === "abort") process.abort();
  if (misdeed === "exit") process.exit(3);
  if (misdeed === "hang") await new Promise(() => {});

  if (!signal.aborted) await once(signal, "abort");
  signal.throwIfAborted();
}

/** @param {import("postrider-client").RunningDelivery} delivery */
async function attemptInTransaction(delivery) {
  await inTransaction(async (db) => {
    await db.query(EFFECT, [delivery.subscription, [delivery.event.id]]);
    await attempt(delivery, delivery.subscription);
    await delivery.complete(db);
  });
}

/** @param {import("postrider-client").RunningBatch} batch */
async function attemptBatch(batch) {
  /** @type {string[]} */
  const done = [];
  setMaxListeners(0, batch.signal);
  await Promise.all(
    batch.deliveries.map((delivery) =>
      attempt(delivery, batch.subscription).then(
        () => done.push(delivery.event.id),
        (error) => batch.fail(delivery, error),
      ),
    ),
  );
  if (!batch.subscription.endsWith("transactional")) return;
  await inTransaction(async (db) => {
    await db.query(EFFECT, [batch.subscription, done]);
    await batch.complete(db);
  });
}

/** @param {(db: import("pg").PoolClient) => Promise<void>} work */
async function inTransaction(work) {
  const db = await pool.connect();
  let isBroken = true;
  try {
    await db.query("begin");
    await work(db);
    await db.query("commit");
    isBroken = false;
  } finally {
    db.release(isBroken);
  }
}

for (const [name = "", ...words] of process.argv.slice(2).map((text) => text.split(/ +/))) {
  const types = words.filter((_, index) => words[index - 1] === "--type");
  const options = Object.fromEntries(
    words.flatMap((word, index) => {
      const option = OPTIONS[word];
      return option ? [[option[0], option[1](words[index + 1] ?? "")]] : [];
    }),
  );
  if (name === "programs") app.job(name, options, interpret);
  else if (name === "guilty") app.job(name, options, misbehave);
  else if (types.length === 0) app.job(name, options, (job) => attempt(job, name));
  else if (name.startsWith("batch-handler"))
    app.batchSubscription(name, types, { ...options, batch: Number(options.batch) }, attemptBatch);
  else
    app.subscription(
      name,
      types,
      options,
      name === "transactional" ? attemptInTransaction : (delivery) => attempt(delivery, name),
    );
}
createInterface(process.stdin).on("line", (line) => {
  const [call, outcome = ""] = line.split(" ");
  waiting.get(Number(call))?.(outcome);
});
await app.run({
  concurrency: 50,
  migrate: false,
  name: `${process.env.HOSTNAME}:${process.pid}`,
  stuckAfterMs: hasGuilty ? 30_000 : 600_000,
});
process.exit(0);
