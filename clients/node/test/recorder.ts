// Options, errors and numbers.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import pg from "pg";
import * as client from "../src/index.js";
import { db, inbox, postrider, recorder, rows, until } from "./server.js";

test("jobs can be scheduled, unique and debounced", async () => {
  const unique = { kind: "mail", arguments: { n: 1 }, uniqueBy: ["n"] };
  const debounced = { ...unique, debounceMs: 3_600_000, debounceMaxMs: 30 * 86_400_000 };
  const jobs = await recorder.enqueueMany(db, [unique, unique, debounced]);
  assert.equal(jobs.map((job) => job.result).join(), "inserted,exists,replaced");
  const hours = "select (extract(epoch from due_at - now()) / 3600)::int from job";
  assert.deepEqual(await rows(`${hours} where id = ${jobs[0]?.id}`), [[1]]);
  const runAt = new Date(Date.now() + 86_400_000);
  const { id } = await recorder.enqueue(db, "mail", undefined, { runAt });
  assert.deepEqual(await rows(`select due_at, arguments from job where id = ${id}`), [[runAt, {}]]);
  assert.deepEqual(await recorder.recordMany(db, []), []);
});

test("each refusal has its own error", async (t) => {
  const id = randomUUID();
  assert.equal(await recorder.record(db, "order.placed", "a", {}, { id }), id);
  await assert.rejects(recorder.record(db, "order.placed", "b", {}, { id }), client.IdTakenError);
  await assert.rejects(recorder.enqueue(db, "mail", "x".repeat(300_000)), client.TooLargeError);
  const batch = recorder.enqueueMany(db, [{ kind: "mail" }, { kind: "male" }]);
  await assert.rejects(batch, /UndeclaredKindError: job 2 of the batch/);
  const missing = new client.Recorder({ schema: "missing" });
  await assert.rejects(missing.enqueue(db, "mail"), client.SchemaError);
  for (const payload of ["\0", "\ud800", Number.NaN, new Set([1])]) {
    await assert.rejects(recorder.enqueue(db, "mail", payload), client.InvalidError);
  }
  for (const options of [{ runAt: new Date("never") }, { delayMs: -1 }, { key: "a", typo: 1 }]) {
    await assert.rejects(recorder.enqueue(db, "mail", {}, options), client.InvalidError);
  }
  // The server's first housekeeping, which starts the inbox's retention, may not have run yet.
  await until(() => rows("select forget_inbox(now(), 1000) <> 'busy'"), [[true]]);
  t.after(() => db.query("rollback"));
  await db.query("begin");
  const old = { id, occurredAt: new Date("2001-01-01") };
  await assert.rejects(inbox.firstTime(db, old), client.ForgottenError);
  await assert.rejects(recorder.enqueue(db, "mail"), pg.DatabaseError);
});

test("a full backlog refuses events", async () => {
  postrider("subscriptions create idle --type order.placed --tenant full --sink pull");
  const record = () => recorder.record(db, "order.placed", "a", {}, { tenant: "full" });
  await record();
  postrider("backpressure set --tenant full --backlog-max 1");
  await assert.rejects(record, { name: "BackpressureError", field: "tenant" });
});

test("an error of postgres.js has its field", async () => {
  const cause = { code: "PR002", message: "type: is empty", column_name: "type" };
  const failing = { query: () => Promise.reject(new Error("failed", { cause })) };
  await assert.rejects(recorder.record(failing, "a", "b"), { field: "type" });
});

test("JSON keeps every digit", () => {
  const { parse, stringify, ExactNumber } = client;
  const text = '[0.1,9007199254740991,-9007199254740993,1e-400,"\\"99999999999999999999"]';
  const numbers = [0.1, 2 ** 53 - 1, -(2n ** 53n) - 1n, new ExactNumber("1e-400")];
  assert.deepEqual(parse(text), [...numbers, '"99999999999999999999']);
  assert.equal(stringify(parse(text)), text);
  assert.deepEqual(parse("[1.50, 0.00000001, 0.0, 12.0]"), [1.5, 1e-8, 0, 12]);
  assert.ok(parse(`${"[".repeat(20_000)}${2n ** 64n}${"]".repeat(20_000)}`));
  const escaped = ["\n".repeat(4_000_000), "\\", 2n ** 64n];
  assert.deepEqual(parse(stringify(escaped)), escaped);
  assert.throws(() => new ExactNumber("1,2"), client.InvalidError);
});
