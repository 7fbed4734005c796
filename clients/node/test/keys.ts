// The headers and idempotency keys of jobs and deliveries, in an app and over HTTP.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Delivery,
  type Job,
  Recorder,
  type RunningJob,
  type Steps,
  Worker,
} from "../src/index.js";
import { stepKey } from "../src/steps/idempotency.js";
import { type EnqueuedJob, Testing } from "../src/testing.js";
import { project } from "./project.js";
import { db, postrider, recorder, server, until } from "./server.js";

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

// Programs build these for their own tests, so they must get no required field.
type Added =
  "enqueuedAt" | "expiresAt" | "headers" | "idempotencyKey" | "log" | "stepIdempotencyKey";
type Released<M> = Omit<M, Added>;
({}) as Released<RunningJob> satisfies RunningJob;
({}) as Released<Steps> satisfies Steps;
({}) as Released<EnqueuedJob> satisfies EnqueuedJob;
({}) as Omit<Released<Delivery>, "subscription"> satisfies Delivery;

function assertKeys(messages: (Job | Delivery)[], distinct: number): void {
  for (const { idempotencyKey = "", stepIdempotencyKey } of messages) {
    assert.match(idempotencyKey, UUID);
    assert.equal(stepIdempotencyKey?.("charge"), stepKey(idempotencyKey, "charge"));
  }

  assert.equal(new Set(messages.map((each) => each.idempotencyKey)).size, distinct);
}

test("a step's key is the UUID version 5 of its name", () => {
  // The first is the example of RFC 9562, and the second is from Python's `uuid5`.
  const namespace = "6ba7b810-9dad-11d1-80b4-00c04fd430c8";
  assert.equal(stepKey(namespace, "www.example.com"), "2ed6657d-e927-568b-95e1-2665a8aea6a2");
  assert.equal(stepKey(namespace, "zahlung:ü📦"), "bf0e8237-db42-5124-8dfe-7beba72ed284");

  assert.throws(() => stepKey(namespace, ""), { field: "name" });
  assert.throws(() => stepKey(undefined, "charge"), /without an idempotency key/);
});

test("an app's jobs have headers, and keys that outlast a retry", async (t) => {
  const { schema, db, app } = await project(t);
  const [testing, placed] = [new Testing(app), app.event("order.placed")];

  const mail = app.job("mail", { backoff: [3_600_000] }, (job) => {
    assert.ok(job.attempt > 1 || job.headers.via !== "kind");
    return job.stepIdempotencyKey("send").length;
  });
  app.subscription("single", placed, (delivery) => delivery.idempotencyKey.length);
  app.batchSubscription("batched", placed, { batch: 2 }, ({ deliveries }) =>
    deliveries.map((each) => each.idempotencyKey.length),
  );
  await app.declare();

  await mail.enqueue(db, {}, { headers: { via: "kind" } });
  await mail.enqueueMany(db, [{}], { headers: { via: "many" } });
  await new Recorder({ schema }).enqueue(db, "mail", {}, { headers: { via: "recorder" } });
  await mail.enqueue(db);
  for (const subject of ["a", "b"]) await placed.record(db, subject);

  const sent = [{ via: "kind" }, { via: "many" }, { via: "recorder" }, {}];
  const listed = (await testing.enqueued(db)).map((job) => job.headers);
  assert.deepEqual(listed, sent);

  const runs = await testing.runDue({ throwErrors: false });
  await testing.advance(7_200_000);
  runs.push(...(await testing.runDue()));

  const messages = runs.map((run) => run.message);
  const received = messages.flatMap((each) => ("kind" in each ? [each.headers] : []));
  assert.deepEqual(received, [...sent, sent[0]]);
  assertKeys(messages, 8);
});

test("what a worker pulls has headers and keys", async (t) => {
  postrider("jobs declare keyed --sink pull");
  postrider("types declare keyed.sent --external");
  postrider("subscriptions create keyed-events --type keyed.sent --sink pull");
  await recorder.enqueue(db, "keyed", {}, { headers: { via: "http" } });
  await recorder.record(db, "keyed.sent", "a");

  const [jobs, deliveries] = [[] as Job[], [] as Delivery[]];
  const worker = new Worker({ ...server, logger: { warn() {}, error: assert.fail } })
    .job("keyed", (job) => jobs.push(job))
    .subscription("keyed-events", (delivery) => deliveries.push(delivery));
  const serving = worker.serve();
  t.after(() => Promise.all([worker.stop(), serving]));

  await until(() => jobs.length + deliveries.length, 2);
  assert.deepEqual(jobs[0]?.headers, { via: "http" });
  assert.ok(jobs[0]?.enqueuedAt instanceof Date);
  for (const { log } of [...jobs, ...deliveries]) (log ?? assert.fail("no log"))("ignored");
  assertKeys([...jobs, ...deliveries], 2);
});
