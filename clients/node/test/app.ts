// Apps with the real program. The suite that all consumers share is in the Rust library.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import * as v from "valibot";
import { z } from "zod";
import { App, Discard, Recorder, Retry } from "../src/index.js";
import { describe } from "../src/values/report.js";
import { ATTEMPTS, HISTORY, project } from "./project.js";
import { until } from "./server.js";

test("definitions declare, type and parse", async (t) => {
  const { schema, db, app, rows, has } = await project(t);
  const order = z.object({ id: z.number(), day: z.iso.date().transform((day) => new Date(day)) });
  const placed = app.event("order.placed", { data: order, description: "An order." });
  const policy = { maxAttempts: 1, timeoutMs: 90_000, queue: "slow", rate: "100/1s" };
  const ship = app.job("ship", { arguments: order, ...policy }, (job) =>
    job.arguments.day.getUTCFullYear(),
  );
  const inOrder = { inOrder: "park", backoff: [1_000, 60_000] } as const;
  app.subscription("mail", placed, inOrder, ({ event }) => event.data.day.getUTCDate());
  const data = v.object({
    id: v.pipe(
      v.number(),
      v.transform((id) => BigInt(id)),
    ),
  });
  app.subscription(
    "audit",
    "order.*",
    { data, backfill: "beginning" },
    (d) => d.event.data.id + 1n,
  );
  const first = { id: 42, day: "2027-01-02" };
  app.periodic(ship, "0 0 1 1 *", { arguments: first, timeZone: "Europe/Berlin" });
  await app.start();

  await ship.enqueue(db, first);
  await placed.record(db, "order:42", first);
  await has("select output from job_history order by 1", [[2], [43], [2027]]);
  // @ts-expect-error The definition types the arguments.
  await assert.rejects(ship.enqueue(db, { id: "1" }), { field: "arguments.id" });
  // @ts-expect-error It needs them, too.
  await assert.rejects(placed.record(db, "order:1"), { field: "data.id" });
  await new Recorder({ schema }).enqueue(db, "ship", { id: 1 });
  const failed = "select split_part(last_error, ':', 2) from job_history where state = 'discarded'";
  await has(failed, [[" arguments.day"]]);
  const declared =
    "select queue, timeout_ms::int, lane_by::text from subscription where name = 'ship'";
  assert.deepEqual(await rows(declared), [["slow", 90_000, "subscription"]]);
  assert.deepEqual(await rows("select name, time_zone from periodic"), [["ship", "Europe/Berlin"]]);
  assert.match(`${await rows("select name from session")}`, RegExp(`:${process.pid} node$`));
});

test("arguments that JSON would change are refused", async () => {
  const db = { query: assert.fail };
  const kind = new App().job("k", { arguments: z.object({ at: z.date() }) }, () => {});
  await assert.rejects(kind.enqueue(db, { at: new Date() }), /at: .*received string/);
  // @ts-expect-error BullMQ's name for the option.
  await assert.rejects(new Recorder().enqueue(db, "k", {}, { delay: 5_000 }), /is called delayMs/);
});

test("outcomes, outputs and hooks", async (t) => {
  const { db, app, rows, has } = await project(t);
  const results = [
    new Set(),
    "x".repeat(300_000),
    new Discard("no"),
    new Retry("x", { delayMs: 1e7 }),
  ];
  const seen: string[] = [];
  const kind = app.job<number>("k", (job) => {
    if (results[job.arguments] instanceof Error) throw results[job.arguments];
    return results[job.arguments];
  });
  for (const name of ["outer", "inner"]) {
    app.around((_, next) => next().finally(() => seen.push(name)));
  }
  // Neither a hook that swallows an error nor one that does not wait changes the outcome.
  app.around((_, next) => next().catch(() => {}));
  app.around((_, next) => void next());
  await app.start({ concurrency: 1 });
  await kind.enqueueMany(db, [0, 1, 2, 3]);
  await has(ATTEMPTS, [
    ["discarded", "no"],
    ["retry", "x"],
  ]);
  assert.equal(seen.join(" "), Array(4).fill("inner outer").join(" "));
  const stored = "select output ? 'output_not_stored' from job_history where state = 'completed'";
  assert.deepEqual(await rows(stored), [[true], [true]]);
  assert.deepEqual(await rows("select due_at > now() + '2 h' from job"), [[true]]);
});

test("a handler completes in its own transaction, exactly once", async (t) => {
  const { db, app, rows, has } = await project(t);
  const book = app.job("book", { backoff: "1ms" }, async ({ attempt, complete }) => {
    const tx = await db.connect();
    try {
      await assert.rejects(complete(tx), /not in a transaction/);
      await tx.query("begin; insert into ledger values (1)");
      await complete(tx, { attempt });
      await tx.query(attempt === 1 ? "rollback" : "commit");
    } finally {
      tx.release();
    }
    if (attempt === 2) throw new Error("after the commit");
  });
  await app.start();
  await db.query("create table ledger (amount int)");
  await book.enqueue(db);
  await has(HISTORY, [["completed", { attempt: 2 }]]);
  await app.stop();
  assert.deepEqual(await rows(ATTEMPTS), [["retry", "the handler's transaction did not commit"]]);
  assert.deepEqual(await rows("select amount from ledger"), [[1]]);
});

test("a worker runs the queues and the relay that it is told, and can run again", async (t) => {
  const { db, app, rows, has } = await project(t);
  const kinds = [app.job("quick", () => 1), app.job("slow", { queue: "slow" }, () => 2)];
  await app.start({ queues: { slow: 2 }, relay: false });
  for (const kind of kinds) await kind.enqueue(db);
  await has(HISTORY, [["completed", 2]]);
  await app.stop();
  assert.deepEqual(await rows("select runs_relay from session"), [[false]]);
  await app.start();
  await has("select count(*)::int from job_history", [[2]]);
});

test("mistakes are reported", async (t) => {
  const { db, app } = await project(t, "not_installed");
  await assert.rejects(app.serve({ migrate: false }), /EngineError.*postrider.* migrate/s);
  await app.declare();
  const kind = app.job("k", { backoff: "soon" }, () => {});
  await assert.rejects(kind.enqueue(db), /`run` or `declare`/);
  await assert.rejects(app.start(), /job kind `k`: policy\.backoff/);
  assert.throws(() => app.subscription("k", "a.*", () => {}), /already declared/);
  // @ts-expect-error BullMQ's name for the option.
  assert.throws(() => app.job("other", { attempts: 3 }, () => {}), /attempts: is no option/);
  assert.throws(() => app.job("generator", function* () {}), /must not yield/);
  await assert.rejects(app.serve({ queues: { typo: 1 } }), /no handler is in the queue typo/);
  process.env.POSTRIDER_PROGRAM = "/missing";
  t.after(() => delete process.env.POSTRIDER_PROGRAM);
  await assert.rejects(app.declare(), /cannot start the program.*postrider-server/s);
});

test("an error keeps its stack, causes and group members, but no other property", () => {
  function connect() {
    return Object.assign(new Error("refused"), { headers: "secret" });
  }
  const group = new AggregateError([connect(), new RangeError("x".repeat(2e7)), { a: "secret" }]);
  const text = describe(new TypeError("fetch failed", { cause: group }));
  assert.match(text, /^TypeError: fetch failed\n.*caused by: AggregateError/s);
  assert.match(
    text,
    /1 of 3: Error: refused\s+at connect .*2 of 3: RangeError: xx.*3 of 3: \[Object]/s,
  );
  assert.ok(!text.includes("secret") && text.length <= 3_900);
  group.cause = group;
  assert.ok(describe(group).length <= 3_900);
});

const SHOP = `
  import { App } from ${JSON.stringify(new URL("../src/index.js", import.meta.url))};
  const app = new App();
  app.job("waits", { backoff: "1h" }, () => new Promise(() => {
    setInterval(() => {}, 1000);
    console.log("started");
  }));
  app.job("blocks", { timeoutMs: 500 }, () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
  await app.run({ graceMs: 0, stuckAfterMs: Number(process.env.STUCK_AFTER_MS) });`;

/** Starts a worker with one job. `ended` resolves when its engine has exited too. */
async function startShop(t: TestContext, kind: "waits" | "blocks") {
  const { env: own, db, rows } = await project(t);
  const STUCK_AFTER_MS = kind === "blocks" ? "100" : "600000";
  const env = { ...own, STUCK_AFTER_MS };
  const worker = spawn(process.execPath, ["--input-type=module", "--eval", SHOP], { env });
  t.after(() => worker.kill("SIGKILL"));
  let output = "";
  for (const stream of [worker.stdout, worker.stderr]) {
    stream.on("data", (chunk) => {
      output += chunk;
    });
  }
  const ended = once(worker, "close").then(([code, signal]) => `${code ?? signal}: ${output}`);
  await until(() => output.includes("handling waits, blocks") || output, true);
  await db.query("select enqueue($1)", [kind]);
  if (kind === "waits") await until(() => output.includes("started"), true);
  return { worker, ended, rows };
}

test("a handler that outlasts a stop uses no attempt", async (t) => {
  const { worker, ended, rows } = await startShop(t, "waits");
  worker.kill("SIGTERM");
  assert.match(await ended, /^0: .*exiting while these still run: job/s);
  assert.deepEqual(await rows("select state::text, attempt from job"), [["pending", 0]]);
});

test("the engine ends with a killed worker", async (t) => {
  const { worker, ended, rows } = await startShop(t, "waits");
  worker.kill("SIGKILL");
  await ended;
  assert.deepEqual(await rows(ATTEMPTS), [["retry", "the worker exited during this attempt"]]);
});

test("the worker ends with a killed engine", async (t) => {
  const { worker, ended } = await startShop(t, "waits");
  const children = execFileSync("pgrep", ["-P", `${worker.pid}`]).toString();
  process.kill(Number.parseInt(children, 10), "SIGKILL");
  assert.match(await ended, /^1: .*the engine was killed by SIGKILL/s);
});

test("a worker whose loop stays blocked is killed", async (t) => {
  const { ended, rows } = await startShop(t, "blocks");
  assert.match(await ended, /^SIGKILL: .*the handler of `blocks` was interrupted/s);
  assert.match(`${await rows(ATTEMPTS)}`, /took longer than 500 ms, and did not stop/);
});
