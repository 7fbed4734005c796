// Steps, waits, groups and job control, with the real program.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import {
  Interrupted,
  type Job,
  Recorder,
  type RunningJob,
  type Stored,
  Suspended,
  type Transaction,
} from "../src/index.js";
import { DRIVERS } from "./drivers.js";
import { project } from "./project.js";
import { until } from "./server.js";
import { failsUnawaited, gate, HOUR, never, stepWorker } from "./step-worker.js";
import { testAttempts, testChildren, testWaits } from "./workflows.js";

// Programs build jobs for their own tests, so `Job` must get no required field.
({}) as Pick<
  Job,
  "id" | "kind" | "arguments" | "attempt" | "tenant" | "key" | "tickAt" | "signal"
> satisfies Job;

type Tree = string | Tree[] | { [key: string]: Tree };
({}) as Stored<{ tree: Tree; at: Date[] }> satisfies { tree: Tree; at: string[] };

test("steps", async (t) => {
  const worker = await stepWorker(t);
  const { url, db, schema, app, recorder, rows, has, logged } = worker;
  const { packed, finished, failed, work, other, start, status, waitsIn, ends } = worker;

  const added = app.event("item.added");
  app.subscription("single", added, { batch: 10 }, async ({ step, sleep, isLastAttempt }) => {
    await sleep("pause", 50);
    return step("answer", () => [isLastAttempt]);
  });
  app.batchSubscription("batched", added, { batch: 10, maxAttempts: 1 }, (batch) => {
    assert.equal(batch.deliveries[0]?.isLastAttempt, true);
    for (const each of [batch, ...batch.deliveries]) {
      // @ts-expect-error Neither has steps.
      assert.throws(() => each.step("first", never), /a batch handler has no steps/);
    }
  });
  await app.start();

  await t.test("run once, and give JSON to every attempt", async () => {
    const seen: unknown[] = [];
    const id = await start(async ({ step, attempt, isLastAttempt }) => {
      const result: { at: string; big: number | bigint; text: string } = await step(
        "first",
        async () => ({
          at: new Date(0),
          big: 2n ** 70n,
          text: `attempt ${attempt}`,
        }),
      );
      const nothing: null = await step("second", () => {});
      seen.push([result, nothing, isLastAttempt]);
      await step("third", () => assert.ok(isLastAttempt));
    }, 2);
    await ends(id);
    const result = { at: "1970-01-01T00:00:00.000Z", big: 2n ** 70n, text: "attempt 1" };
    assert.deepEqual(seen, [
      [result, null, false],
      [result, null, true],
    ]);
  });

  await t.test("commit with the transaction of each driver", async (t) => {
    const check = async ([name, connect]: [string, (typeof DRIVERS)[string]]) => {
      const { pool, begin, close } = connect(url);
      t.after(close);
      const id = await start(async ({ step, attempt }) => {
        await assert.rejects(step("alone", never, { connection: pool }), /not in a transaction/);
        let result: unknown;
        await begin(async (connection) => {
          const write = () => finished.record(connection, name).then(() => [attempt, 2n ** 70n]);
          result = await step("write", write, { connection });
          assert.ok(attempt > 1, "before the commit");
        });
        assert.ok(attempt > 2, "after the commit");
        return result;
      }, 3);
      await ends(id);
      assert.deepEqual(await rows(`select from event where subject = '${name}'`), [[]]);
      assert.deepEqual((await work.status(pool, id))?.output, [2, 2n ** 70n]);
      assert.equal(await work.cancel(pool, id), "already_finished");
      assert.equal(await recorder.groupStatus(pool, "none"), null);
    };
    await Promise.all(Object.entries(DRIVERS).map(check));
  });

  await t.test("discard their job if a result cannot be stored", async (t) => {
    const { begin, close } = DRIVERS.pg?.(url) ?? assert.fail();
    t.after(close);
    const results = [new Map(), never, "x".repeat(300_000), "é".repeat(2 ** 23)];
    const ids = results.flatMap((result) => [
      start(({ step }) => step("odd", () => result), 2),
      start(
        ({ step }) =>
          begin(async (connection) => void (await step("odd", () => result, { connection }))),
        2,
      ),
    ]);
    for (const id of await Promise.all(ids)) {
      const { attempt, error } = await ends(id, "discarded");
      assert.match(`${attempt} ${error}`, /^1 step `odd`: /);
      assert.deepEqual(await rows(`select type from event where subject = 'job:${id}'`), [
        [failed.name],
      ]);
    }
  });

  await t.test("refuse mistakes, and the engine goes on", async () => {
    const id = await start(async ({ step, sleep, waitForEvent, waitUntil, reportProgress }) => {
      const timeoutMs = HOUR;
      const mistakes: [string, Promise<unknown>][] = [
        ["name", step(7 as never, never)],
        ["name", step("\ud800", never)],
        ["work", step("a", Promise.resolve() as never)],
        ["tx", step("b", never, { tx: db } as never)],
        ["connection", step("c", never, { connection: undefined as unknown as Transaction })],
        ["durationMs", sleep("d", Number.NaN)],
        ["durationMs", sleep("p", null as never)],
        ["durationMs", sleep("q", Number.NEGATIVE_INFINITY)],
        ["timeoutMs", waitForEvent("e", packed, "x", { timeout: 5 } as never)],
        ["type", waitForEvent("f", undefined as never, "x", { timeoutMs })],
        ["subject", waitForEvent("g", packed, 7 as never, { timeoutMs })],
        ["since", waitForEvent("h", packed, "x", { timeoutMs, since: new Date(8e15) })],
        ["maxAttempts", step("j", never, { maxAttempts: 1.5 })],
        ["timeoutMs", step("k", never, { timeoutMs: 0 })],
        ["type", waitForEvent("l", [], "x", { timeoutMs })],
        ["filter", waitForEvent("m", packed, "x", { timeoutMs, filter: never as never })],
        ["withoutTenant", waitForEvent("n", packed, "x", { timeoutMs, withoutTenant: 1 as never })],
        ["check", waitUntil("o", true as never, packed, "x", { timeoutMs })],
        ["progress", reportProgress("x".repeat(2_000))],
      ];
      await assert.rejects(waitForEvent("i", "parcel.lost", "x", { timeoutMs }), /parcel\.lost/);
      for (const [field, call] of mistakes) await assert.rejects(call, { field });
      await assert.rejects(step("twice", never), /must not run/);
      await step("twice", () => assert.rejects(step("twice", never), /already running/));
      await assert.rejects(step("twice", never), /already finished/);
      const connection = await db.connect();
      await connection.query("begin");
      const early = step("early", async () => void (await connection.query("commit")), {
        connection,
      });
      await assert.rejects(
        early.finally(() => connection.release()),
        /ended during the step/,
      );
    });
    await ends(id);
  });

  await t.test("do not wait for a time that has passed", async () => {
    const id = await start(async ({ sleep, waitForEvent, waitUntil }) => {
      const timeoutMs = -HOUR;
      await sleep("sleep", timeoutMs);
      return [
        await waitForEvent("event", packed, "past", { timeoutMs }),
        await waitUntil("condition", () => false, packed, "past", { timeoutMs }),
      ];
    });
    assert.deepEqual((await ends(id)).output, [null, null]);
  });

  await t.test("wait for an event, and parse it", async () => {
    const id = await start(async ({ waitForEvent }) => {
      const event = await waitForEvent("packed", packed, "order:1", { timeoutMs: HOUR });
      const since = new Date(Date.now() + HOUR);
      const none = await waitForEvent("newer", packed, "order:2", { timeoutMs: 0, since });
      const old = await waitForEvent("older", packed.name, "order:2", { timeoutMs: HOUR });
      return [event?.data.day.getUTCDate(), Number(event?.occurredAt) > 0, none, old?.data];
    });
    await waitsIn(id, "packed");
    for (const subject of ["order:2", "order:1"])
      await packed.record(db, subject, { day: "2027-01-02" });
    assert.deepEqual((await ends(id)).output, [2, true, null, { day: "2027-01-02" }]);
  });

  await t.test("say how to pass over an event that does not fit", async () => {
    const id = await start(({ waitForEvent }) =>
      waitForEvent("packed", packed, "order:odd", { timeoutMs: HOUR }),
    );
    await waitsIn(id, "packed");
    const wrong = await recorder.record(db, packed.name, "order:odd", { weight: 5 });
    const { error } = await ends(id, "discarded");
    assert.match(error ?? "", new RegExp(`passes over event ${wrong}`));
  });

  await t.test("suspend their job, and leave nothing held", async () => {
    logged.length = 0;
    const seen: string[] = [];
    const note = (what: string) => () => void seen.push(what);
    const locked = (work: () => Promise<unknown>) => work().finally(note("unlocked"));

    const ids = [
      await start((job) => job.sleep("nap", HOUR)),
      await start((job) => void job.sleep("nap", HOUR)),
      await start((job) => job.sleep("nap", HOUR).finally(note("freed"))),
      await start(async (job) => {
        // A `catch` that names the error gets it, and can do nothing more.
        for (const call of [() => job.sleep("nap", HOUR), () => job.step("next", never)]) {
          await call().catch((error) => seen.push(`${error instanceof Suspended}`));
        }
        await job.complete(db).catch((error) => seen.push(`${error instanceof Suspended}`));
      }),
      await start((job) =>
        locked(async () => {
          try {
            await job.sleep("nap", HOUR);
          } catch {
            seen.push("caught under the lock");
          }
        }),
      ),
    ];

    for (const id of ids) {
      await waitsIn(id, "nap");
      assert.equal((await status(id)).attempt, 0);
      assert.equal(await work.cancel(db, id), "cancelled");
    }

    assert.equal(`${seen.sort()}`, "caught under the lock,freed,true,true,true,unlocked");
    assert.notDeepEqual(logged, []);
    for (const line of logged) {
      assert.match(line, /^the `catch` around \S+steps.js:\d+ gets the error Suspended/);
    }
  });

  await t.test("may sleep inside a step without `strict`, and warn once", async () => {
    logged.length = 0;
    for (const name of ["nap:1", "nap:2"]) {
      await ends(await start((job) => job.step("outer", () => job.sleep(name, 20))));
    }

    assert.equal(logged.length, 1);
    assert.match(`${logged}`, /`nap:1`: is inside a step, `outer`.*With `strict`/);
  });

  await t.test("go on from either wait of a `Promise.race`, and leave the other", async () => {
    const id = await start(({ sleep, waitForEvent, step }) =>
      Promise.race([
        sleep("patience", HOUR).then(() => step("remind", never)),
        waitForEvent("packed", packed.name, "raced", { timeoutMs: HOUR }).then(() => "packed"),
      ]),
    );

    await waitsIn(id, "packed");
    await packed.record(db, "raced", { day: "2027-01-02" });
    assert.equal((await ends(id)).output, "packed");
  });

  await t.test("race as functions, whose losers get an aborted signal", async () => {
    logged.length = 0;
    const id = await start(async ({ race, step }) => {
      await assert.rejects(race("bad", { one: Promise.resolve() as never }), { field: "branches" });

      const begun = gate();
      const hang = (signal: AbortSignal) => {
        begun.open();
        return once(process, "never", { signal });
      };
      return await race("quote", {
        slow: (signal) => step("slow", () => hang(signal), { maxAttempts: 2 }),
        quick: () => step("quick", () => begun.opened.then(() => 7)),
      });
    });

    assert.deepEqual((await ends(id)).output, { branch: "quick", value: 7 });
    assert.deepEqual(logged, []);
  });

  await t.test("end in the same order on every run", async () => {
    const [winners, won] = [[] as string[], gate()];
    const id = await start(async ({ step, attempt }) => {
      const slow = step("slow", () => won.opened.then(() => "slow"));
      winners.push(await Promise.race([slow, step("quick", () => "quick")]));
      won.open();
      assert.equal(attempt, 2);
    }, 2);

    await ends(id);
    assert.deepEqual(winners, ["quick", "quick"]);
  });

  await t.test("that outlast their handler hold up its answer", async () => {
    const [slow, left] = [gate(), [] as RunningJob[]];
    const id = await start((job) =>
      Promise.all([
        job.sleep("nap", HOUR),
        job.step("slow", () => slow.opened),
        job.step("fails", never),
      ]).finally(() => left.push(job)),
    );
    await until(() => left.length, 1);

    // An early answer would be settled before this later one.
    await ends(await start(() => {}));
    const { state } = await status(id);
    slow.open();
    assert.equal(state, "running");

    // The sleep does not hide the failure.
    assert.match(`${(await ends(id, "discarded")).error}`, /must not run\n +in the step `fails`/);
    assert.deepEqual(await rows(`select name from job_step where job_id = ${id} and name > ''`), [
      ["slow"],
    ]);
    for (const job of left) await assert.rejects(job.reportProgress(1), /handler has ended/);
  });

  await t.test("may follow each other after their handler without `strict`", async () => {
    logged.length = 0;
    let hasFollowed = false;
    const id = await start(({ step }) => {
      const follow = () => step("follower", () => (hasFollowed = true));
      void step("first", () => {}).then(follow);
    });

    await ends(id);
    assert.ok(hasFollowed);
    assert.match(`${logged}`, /`follower`: begins after its handler has returned/);
  });

  await t.test("that fail unawaited are only logged without `strict`", async () => {
    logged.length = 0;
    const id = await start(failsUnawaited);
    await ends(id);

    const unseen = `select unseen_steps from job_step where job_id = ${id} and name = ''`;
    assert.deepEqual(await rows(unseen), [[["early"]]]);
    assert.match(logged.join("\n"), /did not await a call that failed.*lost/);
    assert.match(logged.join("\n"), /`early`: has failed, but nothing awaited it. With `strict`/);
  });

  await t.test("report progress, and do not begin after an interruption", async () => {
    const id = await start(async ({ step, reportProgress, signal }) => {
      await step("first", async () => {
        for (let done = 1; done <= 3_000; done++) void reportProgress({ done });
        await once(signal, "abort");
      });
      await step("second", () => {});
    });
    await until(async () => (await status(id)).progress, { done: 3_000 });
    assert.equal(await other.status(db, id), null);
    assert.equal(await other.cancel(db, id), "not_found");
    assert.equal(await work.status(db, id, { tenant: "acme" }), null);
    assert.equal(await work.cancel(db, id, { tenant: "acme" }), "not_found");
    assert.equal(await recorder.cancelJob(db, id), "asked_to_stop");
    await ends(id, "cancelled");
    assert.deepEqual(await rows(`select name from job_step where job_id = ${id} and name > ''`), [
      ["first"],
    ]);
  });

  await t.test("can follow a group", async () => {
    const [group, tenant] = ["import:1", "acme"];
    await other.enqueueMany(db, [1, 2], { group, tenant });
    const counts = { total: 2, completed: 2, discarded: 0, cancelled: 0 };
    await until(() => recorder.groupStatus(db, group, { tenant }), {
      state: "open",
      unfinished: 0,
      ...counts,
    });
    const id = await start(
      async (job) => (await job.waitForEvent("all", finished, group, { timeoutMs: HOUR }))?.data,
      1,
      tenant,
    );
    const strict = new Recorder({ schema, strict: true });
    await assert.rejects(strict.closeGroup(db, group, finished), /have the tenant/);
    await recorder.closeGroup(db, group, finished, { tenant });
    await until(async () => (await recorder.jobStatus(db, id, { tenant }))?.output, counts);
  });

  await t.test("work in deliveries, but not in batch handlers", async () => {
    await recorder.recordMany(
      db,
      ["a", "b"].map((subject) => ({ type: added.name, subject })),
    );
    const ended = `select state::text, output, sum(coalesce(batch_size, 1))::int from job_history
      where event_seq is not null group by 1, 2 order by 2`;
    await has(ended, [
      ["completed", [false], 2],
      ["completed", null, 2],
    ]);
  });

  await testAttempts(t, worker);
  await testWaits(t, worker);
  await testChildren(t, worker);
});

test("open and later requests end with a killed engine", async (t) => {
  const { db, app } = await project(t);
  const errors: unknown[] = [];
  const kind = app.job("work", async ({ step, signal }) => {
    const begun = gate();
    const running = step("running", async () => {
      begun.open();
      await once(signal, "abort");
    });
    await begun.opened;
    const engine = execFileSync("pgrep", ["-n", "-P", `${process.pid}`, "-f", " pipe "]);
    process.kill(Number.parseInt(`${engine}`, 10), "SIGKILL");
    for (const call of [step("open", never), running])
      await call.catch((error) => error instanceof Interrupted && errors.push(error));
  });
  await app.declare();
  await kind.enqueue(db);
  await assert.rejects(app.serve(), /killed by SIGKILL/);
  assert.deepEqual(errors, Array(2).fill(new Interrupted("the engine has ended")));
});
