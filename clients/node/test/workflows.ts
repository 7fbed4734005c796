// Waits for several types and for conditions, steps with their own attempts, and children. They
// share the worker of the tests of steps.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { TestContext } from "node:test";
import { inspect } from "node:util";
import { z } from "zod";
import { ChildFailed, Retry, StepFailed, type Steps } from "../src/index.js";
import { DRIVERS } from "./drivers.js";
import { until } from "./server.js";
import { gate, HOUR, never, type StepWorker } from "./step-worker.js";

const TWICE = { maxAttempts: 2 };
const PATIENT = { timeoutMs: HOUR };
/** The larger size needs several requests and several pages. */
const CHILDREN = process.env.POSTRIDER_TEST_LONG ? 2_500 : 3;

// Programs build jobs for their own tests, so `Steps` must get no required member.
({}) as Pick<
  Steps,
  "step" | "sleep" | "waitForEvent" | "reportProgress" | "isSuspended"
> satisfies Steps;

export async function testAttempts(t: TestContext, worker: StepWorker): Promise<void> {
  const { url, rows, logged, finished, start, ends } = worker;

  await t.test("give a `catch` only their last failure, and again on later runs", async () => {
    logged.length = 0;
    const seen: string[] = [];
    const ship = () => Promise.reject(new Retry(`try ${seen.push("ship")}`, { delayMs: 0 }));

    const id = await start(async (job) => {
      try {
        await job.step("ship", ship, TWICE);
      } catch (error) {
        seen.push(`${error}`);
        await job.step("refund", () => seen.push("refund"));
      }
      assert.equal(seen.length, 5);
    }, 2);

    await ends(id);
    const caught = "StepFailed: step `ship` failed 2 times: try 2";
    assert.deepEqual(seen, ["ship", "ship", caught, "refund", caught]);
    assert.equal(logged.filter((line) => line.includes("failed in the step `ship`")).length, 2);
  });

  await t.test("that earn another run make an attempt not the last", async () => {
    const seen: boolean[] = [];
    const id = await start(async (job) => {
      const hang = () => once(process, "never", { signal: job.signal });
      try {
        await job.step("flaky", () => assert.ok(job.attempt > 1), TWICE);
        await job.step("slow", hang, { maxAttempts: 1, timeoutMs: 20 });
      } finally {
        seen.push(job.isLastAttempt);
      }
    }, 1);

    await ends(id, "discarded");
    assert.deepEqual(seen, [false, false, true]);
  });

  await t.test("time out, and no `catch` gets the error of an aborted call", async () => {
    const caught: unknown[] = [];
    const id = await start(async ({ step, signal, attempt }) => {
      const hang = () => once(process, "never", { signal });
      try {
        await Promise.all([
          step("beside", () => attempt === 1 && hang()),
          step("slow", hang, { ...TWICE, timeoutMs: 20 }),
        ]);
      } catch (error) {
        caught.push(error instanceof StepFailed && [error.step, error.attempts]);
      }
    });

    await ends(id);
    assert.deepEqual(caught, [["slow", 2]]);
  });

  await t.test("that fail let those beside them store their results, or run again", async () => {
    const hasEnded = gate();
    let calls = 0;

    const id = await start(({ step, attempt }) =>
      Promise.all([
        step("late", () => hasEnded.opened.then(() => assert.ok(attempt > 1))).catch(() => ++calls),
        step("beside", () => hasEnded.opened.then(() => ++calls)),
        step("flaky", () => assert.ok(attempt > 1), TWICE).finally(hasEnded.open),
      ]),
    );

    assert.deepEqual((await ends(id)).output, [null, 1, null]);
    assert.equal(calls, 1);
  });

  await t.test("that fail commit no writes, with each driver", async (t) => {
    const check = async ([name, connect]: [string, (typeof DRIVERS)[string]]) => {
      const { begin, close } = connect(url);
      t.after(close);

      const id = await start(({ step }) =>
        begin(async (connection) => {
          const options = { connection, maxAttempts: 1 };
          const write = (what: string) => finished.record(connection, `by ${name}`, what);

          await step("before", () => write("before"), options);
          const half = step("half", () => write("half").then(never), options);
          await assert.rejects(half, StepFailed);
          await step("after", () => write("after"), options);
        }),
      );

      await ends(id);
      const written = await rows(
        `select data from event where subject = 'by ${name}' order by seq`,
      );
      assert.equal(`${written}`, "before,after", name);
    };

    await Promise.all(Object.entries(DRIVERS).map(check));
  });

  await t.test("with attempts share a transaction only one after another", async (t) => {
    const { begin, close } = DRIVERS["postgres.js"]?.(url) ?? assert.fail();
    t.after(close);

    const id = await start(({ step }) =>
      begin(async (connection) => {
        const options = { connection, ...TWICE };
        await step("outer", () => step("inner", () => {}, options), options);

        const refused = gate();
        const beside = (name: string) =>
          step(name, () => refused.opened, options).finally(refused.open);
        await Promise.allSettled([beside("a"), beside("b")]);
      }),
    );

    assert.match(
      `${(await ends(id, "discarded")).error}`,
      /`[ab]`: cannot run beside `[ab]` in one/,
    );
  });

  await t.test("renew the attempts, unless the handler has seen that it had no more", async () => {
    const startFlaky = (reads: boolean) =>
      start(async (job) => {
        inspect(job);
        if (reads && job.isLastAttempt) await job.step("refund", () => {});

        for (const attempt of [1, 2]) {
          await job.step(`after ${attempt}`, () => assert.ok(job.attempt > attempt));
        }
      }, 2);

    assert.equal((await ends(await startFlaky(false))).attempt, 3);
    assert.equal((await ends(await startFlaky(true), "discarded")).attempt, 2);
  });
}

export async function testWaits(t: TestContext, worker: StepWorker): Promise<void> {
  const { db, packed, finished, start, ends, waitsIn } = worker;

  await t.test("wait for the first of several types", async () => {
    await finished.record(db, "either", { count: 1 });
    await packed.record(db, "either", { day: "2027-01-02" });
    await finished.record(db, "either", { count: 2 });

    const id = await start(
      async ({ waitForEvent }) => {
        const options = { ...PATIENT, withoutTenant: true };
        const filter = "$.data.count == 2";
        const second = await waitForEvent("a", "import.*", "either", { ...options, filter });

        const first = await waitForEvent(
          "b",
          ["parcel.packed", "import.finished"],
          "either",
          options,
        );
        first?.type satisfies "parcel.packed" | "import.finished" | undefined;

        const parcel = await waitForEvent("c", [finished, packed], "either", options);
        const day = packed.matches(parcel) && parcel.data.day.getUTCDate();
        return [first?.data, second?.data, day, finished.matches(parcel)];
      },
      1,
      "acme",
    );

    assert.deepEqual((await ends(id)).output, [{ count: 1 }, { count: 2 }, 2, false]);
  });

  await t.test("wait until a check returns something", async () => {
    let row: { at: Date } | undefined;

    const id = await start(async ({ waitUntil }) => {
      const none = await waitUntil("never", () => 0, finished, "row", { timeoutMs: 0 });
      const found = await waitUntil("approved", async () => row, finished, "row", PATIENT);
      return [none, found?.at.slice(0, 4)];
    });

    await waitsIn(id, "approved");
    await until(async () => (await worker.status(id)).state, "pending");
    row = { at: new Date(0) };
    await finished.record(db, "row");
    assert.deepEqual((await ends(id)).output, [null, "1970"]);
  });
}

export async function testChildren(t: TestContext, worker: StepWorker): Promise<void> {
  const { db, has, recorder, year, other, start, ends } = worker;

  await t.test("get the outputs and failures of children in order", async () => {
    const years = Array.from({ length: CHILDREN }, (_, index) => 1969 + index);
    const days = years.map((each) => ({ day: new Date(`${each}`) }));

    const id = await start(async ({ call, map }) => {
      const one: string = await call("one", year, { day: "2027" }, { output: z.coerce.string() });
      const failed = await call("failed", "year", { day: 0 }).catch((error) => error.name);
      const none = await map("none", year, []);
      const all = await map<number>("all", year, days);
      await assert.rejects(all.outputs(), { name: "ChildFailed", step: "all", attempts: 0 });

      const results: (number | string)[] = [];
      for await (const each of all) results.push(each instanceof ChildFailed ? each.error : each);
      return [one, failed, await none.outputs(), all.length, all.failed, results];
    });

    const results = years.map((each) => (each === 1970 ? "no day" : each));
    assert.deepEqual((await ends(id)).output, ["2027", "ChildFailed", [], CHILDREN, 1, results]);
  });

  await t.test("refuse bad children, and start none of them", async () => {
    const id = await start(async ({ call, map }) => {
      const lastIsBad = [...Array(1_001).fill({ day: 1 }), { day: "never" }];
      const mistakes: [RegExp, () => Promise<unknown>][] = [
        [/arguments\.day/, () => map("a", year, lastIsBad, { key: "refused" })],
        [/Discard: items: must be at most/, () => map("b", other, Array(100_001))],
        [/items: must be an array/, () => map("c", other, "text")],
        // @ts-expect-error The kind types its arguments.
        [/arguments/, () => call("d", year, 7)],
        [/tenant: is no option/, () => call("e", other, {}, { tenant: "acme" } as never)],
        [/missing/, () => call("f", "missing", {})],
        [/priority/, () => call("g", other, {}, { priority: "soon" as never })],
        [/./, () => call("h", other, "\ud800")],
      ];

      for (const [message, mistake] of mistakes) await assert.rejects(mistake, message);
    });

    await ends(id);
    await has(
      "select from job where key = 'refused' union select from job_history where key = 'refused'",
      [],
    );
  });

  await t.test("cancel groups", async () => {
    await other.enqueue(db, "member", { delayMs: HOUR, key: "later", group: "g", tenant: "acme" });
    assert.equal(await recorder.cancelGroup(db, "g"), "not_found");
    assert.equal(await recorder.cancelGroup(db, "g", { tenant: "acme" }), "cancelled");
    await has("select arguments from job where key = 'later'", []);
  });
}
