// What a rehearsal says about jobs without steps. The conformance suite has those with steps.

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { DAY } from "../src/base/duration.js";
import { App, Snooze } from "../src/index.js";
import { Testing } from "../src/testing.js";
import { project } from "./project.js";

test("a rehearsal reads payloads without calling handlers", async (t) => {
  const { url, schema, db, app: before } = await project(t);
  const postpone = () => Promise.reject(new Snooze(DAY));
  const placed = before.event("order.placed");
  const bill = before.job("bill", postpone);
  before.subscription("mail", placed, postpone);
  before.batchSubscription("index", placed, { batch: 10 }, postpone);
  await before.declare();

  await bill.enqueue(db, { amount: 1 });
  const unreadable = await bill.enqueue(db, { total: 1 });
  await placed.record(db, "order:1", { amount: 1 });
  await placed.record(db, "order:2", { total: 1 });
  await new Testing(before).runDue();

  const called: unknown[] = [];
  const note = (value: unknown) => void called.push(value);
  const order = z.object({ amount: z.number() });
  const after = new App({ databaseUrl: url, schema, logger: { warn: note, error: note } });
  after.around(note);
  after.job("bill", { arguments: order }, note);
  after.subscription("mail", placed.name, { data: order }, note);
  after.batchSubscription("index", placed.name, { data: order, batch: 10 }, note);

  const { isSafe, jobs, affected, findings, text } = await after.rehearse();
  assert.deepEqual(called, []);
  assert.deepEqual([isSafe, jobs, affected], [false, 0, 3], text);

  const findingOf = (name: string) => findings.find((finding) => finding.name === name);
  assert.ok(findings.every(({ forecast }) => forecast === "fails"));
  assert.deepEqual(findingOf("bill")?.jobIds, [unreadable.id]);
  assert.match(findingOf("bill")?.action ?? "", /InvalidError: arguments\.amount: /);
  assert.match(findingOf("mail")?.action ?? "", /InvalidError: data\.amount: /);
  assert.match(findingOf("index")?.action ?? "", /InvalidError: data\.amount: /);
});
