// Schedules, expiry, keys and logs, as an application's own tests see them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { ChildFailed, InvalidError, Recorder, UndeclaredKindError } from "../src/index.js";
import { Testing } from "../src/testing.js";
import { project } from "./project.js";

const HOUR = 3_600_000;
const ACME = { tenant: "acme" };

test("a tenant's schedule is set in a transaction, ticks, and is deleted", async (t) => {
  const { app, db, schema } = await project(t);
  const [testing, recorder] = [new Testing(app), new Recorder({ schema })];
  const digest = app.job("digest", { arguments: z.object({ to: z.bigint() }) }, (job) => {
    return [job.tenant, job.key, job.arguments, job.tickAt instanceof Date];
  });
  await app.declare({ migrate: false });

  const given = { to: 2n ** 64n };
  const options = { ...ACME, timeZone: "Europe/Berlin" };
  const set = (cron: string) => digest.setSchedule(db, "user:7", cron, given, options);
  assert.deepEqual(
    [await set("@daily"), await set("@daily"), await set("@yearly")],
    ["created", "unchanged", "changed"],
  );

  await testing.advance(366 * 24 * HOUR);
  const outputs = (await testing.runDue()).map((run) => run.output);
  assert.deepEqual(outputs, [["acme", "user:7", given, true]]);

  const [schedule = assert.fail()] = await digest.schedules(db, ACME);
  const lastJobId = await digest.find(db, "user:7", ACME);
  const expected = { cron: "@yearly", timeZone: "Europe/Berlin", catchUp: "once", lastJobId };
  assert.deepEqual(schedule, { ...schedule, ...expected, arguments: given, problem: null });
  assert.ok(
    lastJobId && schedule.nextTickAt instanceof Date && schedule.lastTickAt instanceof Date,
  );
  assert.deepEqual([await digest.schedules(db), await digest.find(db, "user:7")], [[], null]);

  const remove = () => digest.deleteSchedule(db, "user:7", ACME);
  assert.deepEqual([await remove(), await remove()], [true, false]);

  await assert.rejects(set("every day"), InvalidError);
  await assert.rejects(recorder.setSchedule(db, "typo", "a", "@daily"), UndeclaredKindError);
  // @ts-expect-error The arguments must fit the kind.
  await assert.rejects(digest.setSchedule(db, "a", "@daily", { to: "" }), {
    field: "arguments.to",
  });
  // @ts-expect-error The option is called `timeZone`.
  await assert.rejects(digest.setSchedule(db, "a", "@daily", given, { tz: "" }), { field: "tz" });

  const tx = await db.connect();
  await tx.query("begin");
  await recorder.setSchedule(tx, "digest", "own", "@daily");
  await tx.query(
    "select set_schedule('digest', n::text, '@daily') from generate_series(1, 1000) n",
  );
  const [listed, [own]] = [await digest.schedules(tx), await digest.schedules(tx, { key: "own" })];
  await tx.query("rollback");
  tx.release();

  assert.deepEqual([listed.length, own?.arguments, await digest.schedules(db)], [1_001, {}, []]);
});

test("a job or child that has not started in time is discarded", async (t) => {
  const { app, db } = await project(t);
  const testing = new Testing(app);
  const code = app.job("code", (job) => job.enqueuedAt);
  const login = app.job("login", (job) =>
    job
      .call("send", code, {}, { expiresAt: new Date(0) })
      .catch((error) => (error instanceof ChildFailed ? error.error : Promise.reject(error))),
  );
  await app.declare({ migrate: false });

  const expiresAt = new Date(Date.now() + 9 * HOUR);
  const late = await code.enqueue(db, {}, { expiresAfterMs: HOUR });
  await code.enqueue(db, {}, { expiresAt });
  assert.deepEqual((await testing.enqueued(db)).at(-1)?.expiresAt, expiresAt);

  const parent = await login.enqueue(db);
  await testing.advance(2 * HOUR);
  const runs = (await testing.runDue()).filter(({ name }) => name === "code");

  assert.equal(runs.length, 1);
  assert.ok(runs[0]?.output instanceof Date && runs[0].output < expiresAt);
  assert.equal((await code.status(db, late.id))?.error, "expired before it started");
  assert.match(`${(await login.status(db, parent.id))?.output}`, /expired before it started/);

  for (const options of [{ expiresAt: new Date("never") }, { expiresAfter: 5 }]) {
    await assert.rejects(code.enqueue(db, {}, options), /InvalidError: expiresA/);
  }
});

test("a test reads the log of a delivery, and a batch has none", async (t) => {
  const { app, db } = await project(t);
  const [testing, placed] = [new Testing(app), app.event("order.placed")];
  app.subscription("single", placed, ({ log, event }) => log(event.subject));
  app.batchSubscription("batched", placed, { batch: 2 }, ({ deliveries }) => {
    for (const each of deliveries) each.log("ignored");
  });
  await app.declare({ migrate: false });

  await placed.record(db, "order:7", {}, ACME);
  const single = (await testing.runDue()).find(({ name }) => name === "single") ?? assert.fail();
  const [entry] = await testing.logged(db, single);
  assert.equal(entry?.value, "order:7");
});
