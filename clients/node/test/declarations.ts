// What an app declares beside its handlers, and what follows when it drops or renames something.

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { DAY } from "../src/base/duration.js";
import { App } from "../src/index.js";
import { Testing } from "../src/testing.js";
import { project } from "./project.js";

test("an app declares a watch and a forward, and its next version renames and drops", async (t) => {
  const { url, schema, db, rows } = await project(t);
  await db.query("create table public.orders (id int primary key, state text)");

  function version(kindName: string) {
    const app = new App({ name: "shop", databaseUrl: url, schema, strict: true });
    const changed = app.event("order.changed", { external: true });
    const settings = { url: "nats://127.0.0.1:9", subject: "orders" };
    app.watch("orders", changed, "order:{id}", { columns: ["state"], include: "new" });
    app.forward("orders.out", changed, { sink: "nats", settings, maxAttempts: 3 });
    return { app, kind: app.job(kindName, () => "done") };
  }

  const first = version("purge");
  first.app.periodic(first.kind, "0 3 * * *");
  await first.app.declare();
  await db.query("insert into public.orders values (7, 'paid')");
  assert.deepEqual(await rows("select subject, data #>> '{new,state}' from event"), [
    ["order:7", "paid"],
  ]);

  const second = version("cleanup");
  second.app.rename("purge", "cleanup");
  await second.app.declare();
  assert.deepEqual(await rows("select name, sink, max_attempts from subscription order by 1"), [
    ["cleanup", "handler", 20],
    ["orders.out", "nats", 3],
  ]);
  assert.deepEqual(await rows("select name, is_paused from dropped_declarations()"), [
    ["cleanup", true],
  ]);
});

test("a timer follows its rows", async (t) => {
  const { url, schema, db, app } = await project(t);
  await db.query("create table public.visits (id bigint primary key, starts_at timestamp)");
  const testing = new Testing(app);

  const reminded: [number, Date][] = [];
  const remind = app.job("remind", { arguments: z.object({ id: z.number() }) }, (job) => {
    reminded.push([job.arguments.id, new Date(job.headers["postrider-timer"] ?? "")]);
  });
  const options = { beforeMs: DAY, key: "visit:{id}", timeZone: "Asia/Tokyo", includePast: true };
  app.timer(remind, "visits", "starts_at", { ...options, expiresAfterMs: 7 * DAY });

  const past = new Date(Date.now() - 2 * DAY);
  const inTokyo = "$1::timestamptz at time zone 'Asia/Tokyo'";
  await db.query(`insert into public.visits values (1, ${inTokyo})`, [past]);
  await app.declare();
  assert.ok(await remind.find(db, "visit:1"));

  await db.query("insert into public.visits values (5, '2020-01-01 09:00')");
  assert.equal(await remind.find(db, "visit:5"), null);

  const soon = new Date(Date.now() + 2 * DAY);
  await db.query(`insert into public.visits select generate_series(2, 4), ${inTokyo}`, [soon]);
  await db.query("update public.visits set starts_at = starts_at + '7 days' where id = 3");
  await db.query("delete from public.visits where id = 4");

  await testing.advance(DAY);
  await testing.runDue();
  assert.deepEqual(reminded, [
    [1, past],
    [2, soon],
  ]);
  const waiting = (await testing.enqueued(db, remind)).filter((job) => job.state === "pending");
  assert.deepEqual(
    waiting.map((job) => job.key),
    ["visit:3"],
  );

  const wrong = new App({ databaseUrl: url, schema });
  const late = wrong.job("late", () => {});
  wrong.timer(late, "visits", "start_at", { afterMs: DAY });
  await assert.rejects(wrong.declare(), { name: "EngineError", message: /timer .*late.*start_at/ });
});

test("a timer refuses mistakes at once", () => {
  const app = new App();
  const remind = app.job("remind", () => {});
  const declare = (options: object) => () => app.timer(remind, "visits", "starts_at", options);

  // @ts-expect-error: A name is no kind.
  assert.throws(() => app.timer("remind", "visits", "starts_at"), /kind: must be what app.job/);
  assert.throws(declare({ beforeMs: 1, afterMs: 1 }), /afterMs: cannot be combined/);
  assert.throws(declare({ beforeMs: -1 }), /beforeMs: must be a number between/);
  assert.throws(declare({ expiresAfterMs: 999 }), /expiresAfterMs: must be a number between/);
  assert.throws(declare({ before: "1d" }), /before: /);

  app.timer(remind, "visits", "starts_at");
  assert.throws(declare({}), /remind already has a timer/);
});
