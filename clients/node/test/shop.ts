// An application and its tests, which `testing.ts` runs.

import assert from "node:assert/strict";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { App, Discard, Retry, Suspended } from "../src/index.js";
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

const posted = app.event("entry.posted");
const applying = { data: z.number(), maxAttempts: 2, backoff: [3_600_000] };
for (const [name, options] of [
  ["pipelined", { pipelined: true, batch: 500, inOrder: "skip" }],
  ["unordered", { pipelined: false, batch: 10 }],
] as const) {
  app.batchSubscription(name, posted.name, { ...applying, ...options }, async (batch) => {
    assert.ok(!batch.deliveries.some(batch.isHeldBack));

    const tx = await pool.connect();
    await tx.query("begin");
    for (const each of batch) {
      const { subject } = each.event;
      if (subject === "a:2" && each.attempt === 1) batch.fail(each, new Retry("once"));
      else await tx.query("insert into public.applied values ($1, $2)", [name, subject]);
    }

    for (const each of batch.deliveries.filter(batch.isHeldBack)) {
      batch.fail(each, new Discard("has no effect"));
    }

    await batch.complete(tx);
    await tx.query("commit");
    tx.release();
  });
}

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

/**
 * Returns what each batch handler wrote, and the runs of the pipelined one. A subject is
 * `[TENANT/]KEY:N`. The handlers fail `a:2` once, and the payload of `c:2` does not fit.
 */
async function applyRuns(subjects: string) {
  await pool.query(`drop table if exists public.applied;
    create table public.applied (name text, subject text, n serial)`);
  for (const subject of subjects.split(" ")) {
    const [, tenant = "", key = ""] = /(?:(\w)\/)?(\w):/.exec(subject) ?? [];
    await posted.record(pool, subject, subject === "c:2" ? "text" : 1, { tenant, key });
  }

  const runs = await postrider.runDue({ throwErrors: false });
  await postrider.advance(7_200_000);
  runs.push(...(await postrider.runDue({ throwErrors: false })));

  const applied = "select name, string_agg(subject, ' ' order by n) from public.applied group by 1";
  const { rows } = await pool.query<[string, string]>({ text: applied, rowMode: "array" });
  const ends = runs.flatMap(({ name, message, error }) =>
    name === "pipelined" && "event" in message ? [message.event.subject + (error ? "!" : "")] : [],
  );
  return { ...Object.fromEntries(rows), runs: ends.join(" ") };
}

test("a pipelined batch applies each key in order and once", async () => {
  assert.deepEqual(await applyRuns("a:1 b:1 a:2 b:2 t/a:1 a:3 b:3 a:4"), {
    pipelined: "a:1 b:1 b:2 t/a:1 b:3 a:2 a:3 a:4",
    runs: "a:1 b:1 a:2! b:2 t/a:1 b:3 a:2 a:3 a:4",
    unordered: "a:1 b:1 b:2 t/a:1 a:3 b:3 a:4 a:2",
  });
});

test("a payload that does not fit holds back its key", async () => {
  assert.deepEqual(await applyRuns("c:1 c:2 c:3 b:1"), {
    pipelined: "c:1 b:1 c:3",
    runs: "c:1 c:2! b:1 c:2! c:3",
    unordered: "c:1 c:3 b:1",
  });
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
