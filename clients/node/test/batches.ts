// Batched subscriptions and batch handlers, in an app and over HTTP.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { App, type Batch, Discard, ExactNumber, Retry, Snooze, Worker } from "../src/index.js";
import { DRIVERS } from "./drivers.js";
import {
  connectionString,
  db,
  postrider,
  recorder,
  rows,
  schema,
  server,
  until,
} from "./server.js";

const DONE = ["completed", 1, null];
const DISCARDED = ["discarded", 1, "no"];
const POLICY = { batch: 10, maxAttempts: 2, backoff: "1ms" };
const EXACT = new ExactNumber("0.10000000000000000001");

function numbers(batch: Batch): number[] {
  return batch.deliveries.map(({ event }) => Number(event.subject));
}

async function hang({ signal }: Batch): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
  signal.throwIfAborted();
}

/** An event type and a subscription of one name. The events' subjects count from 0. */
function topic(t: TestContext) {
  const [name, logger] = [`t${randomUUID().slice(0, 8)}`, { warn() {}, error() {} }];
  const app = new App({ schema, logger });
  const worker = new Worker({ ...server, logger, graceMs: 0 });
  const shared = "id, batch, subscription_id, state::text, attempt, last_error";
  const jobs = (columns: string) =>
    rows(`select ${columns} from (
        select ${shared}, due_at from job union all select ${shared}, null from job_history) j,
        unnest(coalesce((batch).ids, array[id])) as job_id
      where subscription_id = (select id from subscription where name = '${name}') order by job_id`);
  const has = (...expected: unknown[][]) =>
    until(() => jobs("state, attempt, split_part(last_error, e'\\n', 1)"), expected);
  const record = async (length: number) => {
    const event = (n: number) => ({ type: name, subject: `${n}`, data: { n, exact: EXACT } });
    await recorder.recordMany(
      db,
      Array.from({ length }, (_, n) => event(n)),
    );
    await until(async () => (await jobs("1")).length, length);
  };
  /** Records events, and then runs the app in one slot. */
  const start = async (events: number) => {
    app.event(name);
    await app.declare({ migrate: false });
    await record(events);
    await app.start({ concurrency: 1, migrate: false, relay: false, graceMs: 0 });
  };
  let serving: Promise<void> | undefined;
  const handle = async (
    way: string,
    events: number,
    handler: (batch: Batch) => unknown,
    options = {},
  ) => {
    if (way === "in an app") {
      app.batchSubscription(name, name, { ...POLICY, ...options }, handler);
      return start(events);
    }
    postrider(`types declare ${name} --external`);
    const flags = "--sink pull --max-attempts 2 --backoff 1ms --batch 1000";
    postrider(`subscriptions create ${name} --type ${name} ${flags}`);
    await record(events);
    serving = worker
      .batchSubscription(name, handler, { batch: 10, concurrency: 1, ...options })
      .serve();
  };
  const stop = () => Promise.all([app.stop(), worker.stop(), serving]);
  t.after(stop);
  return { name, app, worker, jobs, has, start, handle, stop, calls: [] as number[][] };
}

test("a plain handler gets each event of a batch", async (t) => {
  const { name, app, has, start } = topic(t);
  app.subscription(name, name, { batch: 10 }, ({ event, batch }) => {
    assert.equal(batch, undefined);
    if (event.subject === "1") throw new Discard("no");
  });
  await start(3);
  await has(DONE, DISCARDED, DONE);
  assert.deepEqual(await rows(`select batch_max from subscription where name = '${name}'`), [[10]]);
});

for (const way of ["in an app", "over HTTP"]) {
  /** The end of a delivery after its batch failed, of which only an app's engine learns. */
  const doneAlone = (size: number) =>
    way === "in an app" ? ["completed", 1, `its batch of ${size} failed as a whole`] : DONE;

  test(`deliveries fail alone, and hooks wrap the call, ${way}`, async (t) => {
    const { app, worker, jobs, has, handle, calls } = topic(t);
    const later = [new Retry("x", { delayMs: 3_600_000 }), new Snooze(7_200_000)];
    const errors = [new Discard("no"), null, ...later, new Error("4"), new Error("5")];
    const hooked: number[][] = [];
    for (const each of [app, worker]) {
      each.around((message, next) => {
        if ("event" in message && message.batch) hooked.push(numbers(message.batch));
        return next();
      });
    }
    await handle(way, 6, (batch) => {
      calls.push(numbers(batch));
      for (const delivery of batch.deliveries) {
        const error = errors[Number(delivery.event.subject)];
        if (error) batch.fail(delivery, error);
      }
    });
    const retried = [4, 5].map((n) => ["discarded", 2, `Error: ${n}`]);
    await has(DISCARDED, DONE, ["pending", 1, "x"], ["pending", 0, null], ...retried);
    assert.deepEqual(hooked, calls);
    assert.deepEqual(calls.sort(), [[0, 1, 2, 3, 4, 5], [4], [5]]);
    const hours = await jobs("(extract(epoch from due_at - now()) / 3600)::int");
    assert.deepEqual(hours.slice(2, 4), [[1], [2]]);
  });

  test(`after a call throws each delivery runs alone, ${way}`, async (t) => {
    const { has, handle, calls } = topic(t);
    await handle(way, 4, (batch) => {
      calls.push(numbers(batch));
      for (const delivery of batch.deliveries) {
        const data = delivery.event.data as { n: number; exact: unknown };
        assert.deepEqual(data.exact, EXACT);
        data.exact = "changed";
        if (data.n === 3) batch.fail(delivery, new Discard("alone"));
      }
      if (numbers(batch).includes(1)) throw new Discard("no");
    });
    await has(doneAlone(4), DISCARDED, doneAlone(4), ["discarded", 1, "alone"]);
    assert.deepEqual([calls.shift(), ...calls.sort()], [[0, 1, 2, 3], [0], [1], [2]]);
  });

  test(`a thrown snooze postpones the whole batch, ${way}`, async (t) => {
    const { jobs, handle, calls } = topic(t);
    await handle(way, 3, (batch) => {
      calls.push(numbers(batch));
      throw new Snooze(7_200_000);
    });
    await until(() => jobs("attempt, due_at > now() + '1 h'"), Array(3).fill([0, true]));
    assert.deepEqual(calls, [[0, 1, 2]]);
  });

  test(`a timeout costs only the slow delivery an attempt, ${way}`, async (t) => {
    const { has, handle } = topic(t);
    const isSlow = (batch: Batch) =>
      numbers(batch).includes(1) && batch.deliveries[0]?.attempt === 1;
    await handle(way, 3, (batch) => isSlow(batch) && hang(batch), { timeoutMs: 1_000 });
    const error = way === "over HTTP" ? "timed out after" : "the handler took longer than";
    await has(doneAlone(3), ["completed", 2, `${error} 1000 ms`], doneAlone(3));
  });

  for (const [which, size] of Object.entries({ running: 3, waiting: 1 })) {
    test(`a stop returns the ${which} deliveries of a batch, ${way}`, async (t) => {
      const { jobs, handle, stop, calls } = topic(t);
      await handle(way, 3, (batch) => {
        assert.equal(batch.deliveries.length, size);
        calls.push(numbers(batch));
        return hang(batch);
      });
      await until(() => calls.length, 1);
      await stop();
      assert.deepEqual(await jobs("state, attempt"), Array(3).fill(["pending", 0]));
    });
  }

  test(`a cancellation spares the other deliveries, ${way}`, async (t) => {
    const { jobs, handle } = topic(t);
    const handler = async (batch: Batch) => {
      if (batch.deliveries.length < 3) return;
      postrider(`jobs cancel ${(await jobs("job_id"))[1]}`);
      if (way === "in an app") throw new Error("its engine would let the call go on");
      await hang(batch);
    };
    await handle(way, 3, handler, { timeoutMs: 600_000 });
    await until(() => jobs("state"), [["completed"], ["cancelled"], ["completed"]]);
    const [first, , last] = await jobs("attempt");
    assert.deepEqual([first, last], [[1], [1]]);
  });
}

test("a call over HTTP gets at most 500 deliveries", async (t) => {
  const { has, handle } = topic(t);
  const sizes: number[] = [];
  await handle("over HTTP", 502, (batch) => sizes.push(batch.deliveries.length), { batch: 1_000 });
  await has(...Array(502).fill(DONE));
  assert.deepEqual(sizes, [500, 2]);
});

test("a payload that does not fit is left out of its batch", async (t) => {
  const { name, app, has, start, calls } = topic(t);
  const data = z.object({ n: z.number().min(1, "is small") }).transform(({ n }) => n * 10);
  app.batchSubscription(name, name, { ...POLICY, data }, ({ deliveries }) => {
    calls.push(deliveries.map(({ event }) => event.data));
  });
  await start(3);
  await has(["discarded", 2, "InvalidError: data.n: is small"], DONE, DONE);
  assert.deepEqual(calls, [[10, 20]]);
});

for (const [driver, connect] of Object.entries(DRIVERS)) {
  test(`a transaction of ${driver} completes a batch`, async (t) => {
    const { name, app, jobs, has, start } = topic(t);
    const { pool, begin, close } = connect();
    t.after(close);
    const states: string[] = [];
    app.batchSubscription(name, name, POLICY, async ({ deliveries, fail, complete }) => {
      const [first = assert.fail(), second = assert.fail()] = deliveries;
      assert.throws(() => fail({ ...first }, new Discard()), /one of this batch's/);
      fail(first, new Discard("no"));
      await assert.rejects(complete(pool), /not in a transaction/);
      await begin(async (tx) => {
        await complete(tx);
        assert.throws(() => fail(second, new Discard()), /call `fail` before `complete`/);
        states.push(`${await jobs("state")}`);
      });
      states.push(`${await jobs("state")}`);
    });
    await start(3);
    await has(DISCARDED, DONE, DONE);
    assert.deepEqual(states, ["running,running,running", "running,completed,completed"]);
  });
}

test("the first claim splits batches for declared transactions", async (t) => {
  const { name, app, jobs, has, start } = topic(t);
  const { begin, close } = DRIVERS.pg?.() ?? assert.fail();
  t.after(close);

  const inBatch: string[] = [];
  app.subscription(name, name, { ...POLICY, completesInTransaction: true }, async (delivery) => {
    inBatch.push(`${await jobs("batch is not null")}`);
    await begin((tx) => delivery.complete(tx));
  });

  await start(3);
  await has(DONE, DONE, DONE);
  assert.equal(inBatch[0], "false,false,false");
});

for (const end of ["rollback", "commit"]) {
  test(`the writes of a batch happen once after a ${end}`, async (t) => {
    const { name, app, jobs, start, stop, calls } = topic(t);
    const tx = new pg.Client({ connectionString });
    await tx.connect();
    t.after(() => tx.end());
    app.batchSubscription(name, name, POLICY, async (batch) => {
      calls.push(numbers(batch));
      await tx.query("begin");
      for (const n of numbers(batch)) await recorder.enqueue(tx, "mail", n, { key: name });
      await batch.complete(tx);
      await tx.query(calls.length === 1 ? end : "commit");
      if (end === "commit") throw new Error("after the commit");
    });
    await start(3);
    await until(() => jobs("state"), Array(3).fill(["completed"]));
    await stop();
    const written = await rows(`select arguments from job where key = '${name}' order by 1`);
    assert.deepEqual(written, [[0], [1], [2]]);
    assert.deepEqual([calls.shift(), calls.sort()], [[0, 1, 2], end === "commit" ? [] : written]);
  });
}

test("bad batch sizes are refused", () => {
  const [handler, range] = [() => {}, /batch: must be between 2 and 1000/];
  for (const batch of [1, 1_001, 2.5, "2", undefined] as number[]) {
    assert.throws(() => new App().batchSubscription("s", "a.*", { batch }, handler), range);
    assert.throws(() => new Worker().batchSubscription("s", handler, { batch }), range);
  }
  assert.throws(() => new App().subscription("s", "a.*", { batch: 0 }, handler), range);
  const many = { batch: 500, concurrency: 101 };
  assert.throws(() => new Worker().batchSubscription("s", handler, many), /at most 50000/);
});
