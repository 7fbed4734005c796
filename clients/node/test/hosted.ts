// What a hosted database needs: passwords that change, and runs under a scheduler.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { reportJson } from "../src/app/run-report.js";
import { App } from "../src/index.js";
import { HISTORY, project } from "./project.js";
import { connectionString } from "./server.js";

function withoutPassword(url: string, username: string): string {
  return Object.assign(new URL(url), { username, password: "" }).href;
}

test("a single run goes on when the password changes, and names the next work", async (t) => {
  const { url, schema, db, rows } = await project(t);
  const role = `iam_${randomUUID().slice(0, 8)}`;
  let password = "first";
  await db.query(`create role ${role} login superuser password '${password}'`);

  const app = new App({
    databaseUrl: withoutPassword(url, role),
    schema,
    password: async ({ user }) => (user === role ? password : "wrong"),
  });
  app.job("rotate", async () => {
    password = "second";
    await db.query(`alter role ${role} password '${password}'`);
    const ending = "select pg_terminate_backend(pid) from pg_stat_activity where usename = $1";
    await db.query(ending, [role]);
  });

  await app.declare({ migrate: false });
  await db.query("select enqueue('rotate'), enqueue('rotate', delay => '1 hour')");
  const report = await app.runOnce({ migrate: false });
  await db.query(`reassign owned by ${role} to current_user; drop role ${role}`);

  assert.equal(report.isFinished, true);
  assert.equal(report.hasUntakenWork, false);
  assert.deepEqual(await rows(HISTORY), [["completed", null]]);
  const [[dueAt] = []] = await rows("select due_at from job");
  assert.ok(Math.abs(Number(report.nextDueAt) - Number(dueAt)) <= 1);
});

test("a single run reports due work that it cannot take", async (t) => {
  const { url, schema, db } = await project(t);
  const [app, other] = [1, 2].map(() => new App({ databaseUrl: url, schema })) as [App, App];
  app.job("own", () => {});
  other.job("foreign", () => {});

  await other.declare({ migrate: false });
  await db.query("select enqueue('foreign')");
  const report = await app.runOnce({ migrate: false });

  assert.equal(report.hasUntakenWork, true);
  assert.equal(JSON.parse(reportJson(report)).has_untaken_work, true);
});

test("the error of a password callback is the cause, and its text is not repeated", async () => {
  const cause = new RangeError("hunter2");
  const databaseUrl = withoutPassword(connectionString, "nobody");
  const app = new App({ databaseUrl, password: () => Promise.reject(cause) });

  await assert.rejects(app.declare(), { message: /^(?!.*hunter2).*it threw RangeError/s, cause });
});
