// Steps and conditions whose results a schema parses.

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { DAY } from "../src/base/duration.js";
import { Testing } from "../src/testing.js";
import { project, SCHEMA } from "./project.js";

test("a schema parses a step's result in every run", async (t) => {
  const { db, app } = await project(t, SCHEMA, true);
  const testing = new Testing(app);
  const changed = app.event("order.changed");
  const paidAt = new Date(0);

  const output = z.object({ paidAt: z.coerce.date() });
  const seen: unknown[] = [];
  const restoring = app.job("restoring", async (job) => {
    const until = (name: string, found: { paidAt: Date } | undefined) =>
      job.waitUntil(name, () => found, changed, "order:1", { timeoutMs: 0, output });

    seen.push(await job.step("charge", () => ({ paidAt }), { output }));
    seen.push(await until("paid", { paidAt }), await until("never", undefined));
    await job.sleep("pause", DAY);

    // @ts-expect-error The output is no schema.
    const refused = job.step("wrong", () => 1, { output: {} });
    await assert.rejects(refused, /output: must be a Standard Schema/);
  });

  let charges = 0;
  const charge = () => ({ cents: 250, number: ++charges });
  const wrong = z.object({ cents: z.number().max(100) }).transform(({ cents }) => cents);
  const corrected = z.object({ cents: z.number(), number: z.number() });
  const misfit = app.job("misfit", { backoff: [DAY] }, (job) =>
    job.attempt === 1
      ? job.step("charge", charge, { output: wrong, maxAttempts: 3 })
      : job.step("charge", charge, { output: corrected, maxAttempts: 3 }),
  );

  await app.declare();
  await restoring.enqueue(db);
  const { id } = await misfit.enqueue(db);

  await assert.rejects(testing.runDue(), {
    name: "InvalidError",
    message: /^step `charge`: result\.cents: /,
  });

  await testing.advance(2 * DAY);
  await testing.runDue();

  const inEachRun = [{ paidAt }, { paidAt }, null];
  assert.deepEqual(seen, [...inEachRun, ...inEachRun]);
  assert.deepEqual((await misfit.status(db, id))?.output, { cents: 250, number: 1 });
});
