// A result is the handler's value or an error with the true reason, and no value goes unheard.

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { JobFailedError, OutputLostError } from "../src/index.js";
import { project } from "./project.js";
import { until } from "./server.js";

const PATIENT = { timeoutMs: 600_000 };

test("a value that is lost", async (t) => {
  const { app, db, logged, has } = await project(t);
  const linesWith = (words: string) => logged.filter((line) => line.includes(words)).length;

  const large = app.job("large", () => "x".repeat(300_000));
  const flaky = app.job("flaky", { backoff: [3_600_000] }, () => assert.fail("no ink"));
  const create = app.job<{ givesNul?: boolean }>("create", async (job) => {
    const tx = await db.connect();
    await tx.query("begin");
    await job.complete(tx, job.arguments.givesNul ? "\0" : undefined);
    await tx.query("commit");
    tx.release();
    return { invoice: 7 };
  });
  const parent = app.job("parent", { maxAttempts: 1 }, (job) =>
    job.call("invoice", "create", {}, { output: z.object({ invoice: z.number() }) }),
  );
  const placed = app.event("placed");
  app.batchSubscription("index", placed, { batch: 10 }, () => [false]);
  await app.start();

  await t.test("for its size or its text is an error of `result`", async () => {
    const tooLarge = large.result((await large.enqueue(db)).id, PATIENT);
    await assert.rejects(tooLarge, OutputLostError);
    await assert.rejects(tooLarge, /has completed, but its output is lost: it is longer than/);

    const { id } = await create.enqueue(db, { givesNul: true });
    await assert.rejects(create.result(id, PATIENT), OutputLostError);
    assert.equal(linesWith("an output of `create` is not stored"), 1);
  });

  await t.test("after `complete` is warned of once, and a parent's error says why", async () => {
    const { id } = await parent.enqueue(db);
    await assert.rejects(parent.result(id, PATIENT), /has completed without one/);

    await has("select count(*)::int from job_step where has_dropped_output", [[2]]);
    await until(async () => linesWith("returned after `complete` is dropped"), 1);
  });

  await t.test("by a batch handler is warned of", async () => {
    await placed.record(db, "order:7", {});
    await until(async () => linesWith("the handler of `index` returns is dropped"), 1);
  });

  await t.test("by a cancellation is not blamed on an earlier error", async () => {
    const { id } = await flaky.enqueue(db);
    await has("select count(*)::int from job where last_error is not null", [[1]]);
    await flaky.cancel(db, id);

    await assert.rejects(flaky.result(id, PATIENT), /was cancelled \(last error: .*no ink/);
  });
});

test("a batch handler is warned once that it has no log", async (t) => {
  const { app, db, logged } = await project(t);
  const placed = app.event("placed");
  app.batchSubscription("logging", placed, { batch: 10 }, (batch) => {
    for (const delivery of batch.deliveries) delivery.log("indexed");
  });
  await app.declare({ migrate: false });

  await placed.record(db, "order:7", {});
  await placed.record(db, "order:8", {});
  await app.runOnce({ migrate: false });
  assert.equal(logged.filter((line) => line.includes("nothing in a batch handler")).length, 1);
});

test("the status and the error of a job say why it has ended", async (t) => {
  const { app, db } = await project(t);
  const late = app.job("late", () => {});
  await app.start();

  const runAt = new Date("2090-01-01T00:00:00Z");
  const waiting = await late.enqueue(db, {}, { runAt, expiresAfterMs: 3_600_000 });
  const status = await late.status(db, waiting.id);
  assert.deepEqual(
    [status?.reason, status?.dueAt, status?.expiresAt],
    [null, runAt, new Date("2090-01-01T01:00:00Z")],
  );

  const expired = await late.enqueue(db, {}, { expiresAt: new Date("2020-01-01T00:00:00Z") });
  await assert.rejects(late.result(expired.id, PATIENT), { reason: "expired" });
  assert.equal((await late.status(db, expired.id))?.reason, "expired");

  const skipped = new JobFailedError("late", 7, "discarded", "no\nstack", "skipped");
  assert.equal(skipped.message, "job 7 of late was skipped (last error: no)");
});
