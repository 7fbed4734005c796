// With `strict`, a value arrives as it was sent, or is refused when it is sent.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import fc from "fast-check";
import type pg from "pg";
import { z } from "zod";
import { App, ExactNumber, InvalidError, parse, type RunningJob, stringify } from "../src/index.js";
import { stringifyStrictly } from "../src/values/json.js";
import { anyModel, anySample, type Sample } from "./generated.js";
import { project, SCHEMA } from "./project.js";
import { until } from "./server.js";

const IS_LONG = Boolean(process.env.POSTRIDER_TEST_LONG);
const SEED = 20_270_101;

type Handler = (job: RunningJob, db: pg.Pool) => unknown;
type Project = Awaited<ReturnType<typeof project>>;
/** Declares the handlers of a test, and returns the test. */
type Declare = (own: Project) => () => Promise<void>;

/** They share one worker, whose start costs more than most of them. */
const workerTests: { name: string; declare: Declare }[] = [];

function withWorker(name: string, declare: Declare): void {
  workerTests.push({ name, declare });
}

function runs(quick: number) {
  return { seed: SEED, numRuns: IS_LONG ? quick * 20 : quick };
}

/** Declares a kind. The returned function runs one job with each handler, and gives their states. */
function handling({ app, db, has }: Project, name: string, handlers: Handler[]) {
  const policy = { maxAttempts: 1 };
  const kind = app.job<number>(name, policy, (job) => handlers[job.arguments]?.(job, db));

  return async () => {
    const jobs = await kind.enqueueMany(db, [...handlers.keys()]);
    await has("select from job", []);
    return Promise.all(jobs.map(({ id }) => kind.status(db, id)));
  };
}

test("JSON is read as it was written, or is not written", (t) => {
  process.env.POSTRIDER_STRICT = "1";
  t.after(() => delete process.env.POSTRIDER_STRICT);

  const property = fc.property(anySample, ({ sent, arrives, isRefused }) => {
    if (isRefused) assert.throws(() => stringify(sent), InvalidError);
    else assert.deepEqual(parse(stringify(sent)), arrives);
  });
  fc.assert(property, runs(500));
});

withWorker("arguments and payloads arrive as they were sent, or are refused", ({ app, db }) => {
  const arrived = new Map<string, unknown>();
  const expected = new Map<string, unknown>();

  const type = app.event("value.sent");
  const kind = app.job("value", (job) => void arrived.set(`job ${job.key}`, job.arguments));
  app.subscription("values", type, ({ event }) => void arrived.set(event.subject, event.data));

  return async () => {
    const samples = fc.sample(anySample, runs(60));
    for (const [index, { sent, arrives, isRefused }] of samples.entries()) {
      const calls = [
        () => kind.enqueue(db, sent, { key: `${index}` }),
        () => type.record(db, `event ${index}`, sent),
      ];

      for (const call of calls) await (isRefused ? assert.rejects(call, InvalidError) : call());
      if (!isRefused) expected.set(`job ${index}`, arrives).set(`event ${index}`, arrives);
    }

    await until(() => arrived.size, expected.size);
    assert.deepEqual(arrived, expected);
  };
});

withWorker(
  "outputs, progress and the results of steps are the same on every run",
  ({ app, db, has }) => {
    const isStorable = ({ isRefused }: Sample) => !isRefused;
    const samples = fc.sample(anySample.filter(isStorable), runs(30));
    const results = samples.map((): unknown[] => []);
    const fitsProgress = (value: unknown) => stringifyStrictly(value).length < 200;

    const kind = app.job<number>("result", { backoff: [1] }, async (job) => {
      const { sent } = samples[job.arguments] as Sample;
      results[job.arguments]?.push(await job.step("value", () => sent));
      if (job.attempt === 1) throw new Error("once more");

      if (fitsProgress(sent)) {
        await job.reportProgress(sent);
        results[job.arguments]?.push((await kind.status(db, job.id))?.progress);
      }
      return sent;
    });

    return async () => {
      const jobs = await kind.enqueueMany(db, [...samples.keys()]);
      await has("select from job", []);

      for (const [index, { sent, arrives }] of samples.entries()) {
        const status = await kind.status(db, jobs[index]?.id ?? 0);
        assert.deepEqual(status?.output, arrives);
        assert.deepEqual(results[index], Array(fitsProgress(sent) ? 3 : 2).fill(arrives));
      }
    };
  },
);

withWorker(
  "a handler gets what its schema makes of the sent value, or it is refused",
  ({ app, db }) => {
    const models = fc.sample(anyModel, runs(60));
    const arrived = new Map<number, unknown>();
    const expected = new Map<number, unknown>();

    // One kind for all models: the key of the payload chooses the model.
    const fields = models.map(({ schema }, index) => [
      index,
      z.object({ value: schema }).optional(),
    ]);
    const all: z.ZodType<Record<string, unknown>> = z.object(Object.fromEntries(fields));
    const kind = app.job("model", { arguments: all }, (job) => {
      for (const [index, value] of Object.entries(job.arguments)) arrived.set(Number(index), value);
    });

    return async () => {
      for (const [index, { schema, sent, isRefused }] of models.entries()) {
        const enqueued = kind.enqueue(db, { [index]: { value: sent } });
        await (isRefused ? assert.rejects(enqueued, InvalidError, `model ${index}`) : enqueued);
        if (!isRefused) expected.set(index, { value: schema.parse(sent) });
      }

      await until(() => arrived.size, expected.size);
      assert.deepEqual(arrived, expected);
    };
  },
);

withWorker("text that `jsonb` refuses does not fail a job whose work is done", (own) => {
  async function completing(job: RunningJob, db: pg.Pool, output: unknown): Promise<void> {
    const tx = await db.connect();
    try {
      await tx.query("begin");
      await job.complete(tx, output);
      await tx.query("commit");
    } finally {
      tx.release(true);
    }
  }

  const handlers = ["\0", "\\\0", "\ud83d", "a\ude00"].flatMap((text): Handler[] => [
    () => text,
    (job) => job.reportProgress({ [text]: 1 }),
    (job, db) => completing(job, db, [text]),
  ]);

  const run = handling(own, "text", handlers);

  return async () => {
    for (const status of await run()) {
      assert.equal(status?.state, "completed", `${status?.error}`);
    }
  };
});

withWorker("a step may return a response or errors", (own) => {
  const run = handling(own, "response", [
    async ({ step }) => [
      await step("call", () => new Response("", { status: 201, statusText: "Created" })),
      await step("all", () => Promise.allSettled([Promise.reject(new RangeError("no"))])),
    ],
  ]);

  return async () => {
    const [status] = await run();
    assert.deepEqual(status?.output, [
      { ok: true, status: 201, statusText: "Created" },
      [{ status: "rejected", reason: { name: "RangeError", message: "no" } }],
    ]);
  };
});

test("through a worker", async (t) => {
  const own = await project(t, SCHEMA, true);
  const checks = workerTests.map(({ name, declare }) => ({ name, check: declare(own) }));
  await own.app.start();

  for (const { name, check } of checks) await t.test(name, check);
});

test("a payload is taken at the call, and a schema may be random", async () => {
  const sent: number[] = [];
  const db = {
    async query(_: string, [document = ""]: string[]) {
      sent.push(JSON.parse(document)[0].arguments.n);
      return [{ output: "[]" }];
    },
  };

  let calls = 0;
  const schema = z.object({ n: z.number(), at: z.coerce.date().transform(() => calls++) });
  const app = new App();
  const checked = app.job("checked", { arguments: schema }, () => {});
  const plain = app.job("plain", () => {});

  const shared = { n: 0, at: new Date(0) };
  const enqueued = [checked, plain, checked].map((kind) => {
    shared.n++;
    return kind.enqueue(db, shared);
  });
  await Promise.all(enqueued);

  assert.deepEqual(sent.sort(), [1, 2, 3]);
});

test("a refusal names the place and a remedy", () => {
  const order = { lines: [{ price: new ExactNumber("1.50") }, { tags: new Set() }] };
  const expected = { field: "value.lines.1.tags", message: /Set.*\[\.\.\.set]/ };

  assert.throws(() => stringify(order), expected);
  assert.throws(() => stringify(runInNewContext("({ a: new Map([[1, 2]]) })")), InvalidError);
  assert.equal(stringify(runInNewContext("({ a: {} })")), '{"a":{}}');
});
