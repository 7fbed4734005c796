// An application and its tests, which `testing.ts` runs.

import assert from "node:assert/strict";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { App, Suspended } from "../src/index.js";
import { Testing } from "../src/testing.js";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const app = new App();
const placed = app.event("order.placed", { data: z.object({ day: z.coerce.date() }) });
const remind = app.job("remind", { backoff: [3_600_000] }, (job) => {
  if (job.attempt === 1) throw new RangeError("no address");
  return 7;
});
app.subscription("mail", placed, () => remind.enqueue(pool, [1], { delayMs: 60_000 }));
const added = app.event<number>("item.added");
app.batchSubscription("index", added, { batch: 10, backoff: [3_600_000] }, (batch) => {
  for (const each of batch.deliveries)
    if (each.event.data === 1) batch.fail(each, new RangeError());
});
const followUp = app.job("follow-up", async ({ sleep, waitForEvent }) => {
  await sleep("pause", 3_600_000).catch((cause) => Promise.reject(new Error("wrapped", { cause })));
  const first = await waitForEvent("first", added, "cart", { timeoutMs: 3_600_000 });
  const second = await waitForEvent("second", added, "cart", { timeoutMs: 3_600_000 });
  return [first?.data, second];
});
const double = app.job<number>("double", (job) => 2 * job.arguments);
const ship = app.job("ship", { backoff: [3_600_000] }, async (job) => {
  try {
    const weight = await job.call("weigh", double, 2);
    return await job.step("send", () => Promise.reject(new RangeError(`${weight} kg`)), {
      maxAttempts: 2,
    });
  } catch {
    return "refunded";
  }
});

const postrider = new Testing(app);
beforeEach(() => postrider.reset());
after(() => pool.end());

test("handlers run and time passes", async (t) => {
  t.diagnostic((await pool.query("select current_database() as name")).rows[0].name);
  await placed.record(pool, "order:7", { day: "2027-01-01" });
  assert.deepEqual(
    (await postrider.runDue()).map((run) => run.name),
    ["mail"],
  );
  await postrider.advance(60_000);
  await assert.rejects(postrider.runDue(), RangeError);
  assert.deepEqual(await postrider.runDue(), []);
  await postrider.advance(4_000_000);
  assert.deepEqual(
    (await postrider.runDue()).map((run) => run.output),
    [7],
  );
  const [job] = await postrider.enqueued(pool, remind);
  assert.deepEqual(job, { ...job, arguments: [1], state: "completed", dueAt: null, output: 7 });
});

test("only this transaction is seen", async () => {
  const tx = await pool.connect();
  await tx.query("begin");
  await placed.record(tx, "order:8", { day: "2027-01-02" });
  const [events, others, jobs] = [
    await postrider.recorded(tx, placed),
    await postrider.recorded(tx, "other"),
    await postrider.enqueued(tx),
  ];
  tx.release(true);
  assert.deepEqual(
    events.map((event) => event.data.day.getUTCDate()),
    [2],
  );
  assert.deepEqual([others, jobs], [[], []]);
});

test("each delivery of a batch is listed", async () => {
  for (const n of [0, 1, 2]) await added.record(pool, "item", n);
  const runs = await postrider.runDue({ throwErrors: false });
  assert.deepEqual(
    runs.map((run) => "error" in run),
    [false, true, false],
  );
  await postrider.advance(4_000_000);
  await assert.rejects(postrider.runDue(), RangeError);
});

test("sleeps and waits end with time and with events", async () => {
  const { id } = await followUp.enqueue(pool);
  assert.ok((await postrider.runDue())[0]?.error instanceof Suspended);
  await postrider.advance(3_600_000);
  await added.record(pool, "cart", 5);
  await postrider.runDue();
  assert.equal((await followUp.status(pool, id))?.waitsIn, "second");
  await postrider.advance(3_600_000);
  assert.deepEqual((await postrider.runDue()).at(-1)?.output, [5, null]);
});

test("children run, and a step's failed attempt is an error", async () => {
  await ship.enqueue(pool);
  await assert.rejects(postrider.runDue(), new RangeError("4 kg"));

  await postrider.advance(4_000_000);
  assert.equal((await postrider.runDue()).at(-1)?.output, "refunded");
});
