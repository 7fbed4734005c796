// What `strict` changes, and what an app without it is told.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { z } from "zod";
import {
  App,
  InvalidError,
  Recorder,
  type RunningJob,
  Suspended,
  stringify,
} from "../src/index.js";
import { project } from "./project.js";
import { until } from "./server.js";
import { failsUnawaited, HOUR, stepWorker } from "./step-worker.js";

const NANOSECONDS = 1.7e18;

/** Returns handlers whose `catch` differs only in a comment, and the list of those that ran. */
function catching() {
  const caught: string[] = [];

  async function undoing(job: RunningJob) {
    try {
      await job.sleep("nap", HOUR);
    } catch (error) {
      // undo the payment
      caught.push("undo");
      throw error;
    }
  }

  async function rollingBack(job: RunningJob) {
    try {
      await job.sleep("nap", HOUR);
    } catch (error) {
      // rollback the payment
      caught.push("rollback");
      throw error;
    }
  }

  return { caught, handlers: [undoing, rollingBack] };
}

test("a strict app", async (t) => {
  const { app, db, logged, packed, start, waitsIn, ends } = await stepWorker(t, true);
  await app.start();

  await t.test("throws a suspension into every `catch`, whatever its source says", async () => {
    const { caught, handlers } = catching();
    for (const handler of handlers) await waitsIn(await start(handler), "nap");

    await until(() => caught, ["undo", "rollback"]);
    assert.deepEqual(logged, []);
  });

  await t.test("reports a swallowed suspension once, and none that is passed on", async () => {
    const wrap = (cause: unknown) => Promise.reject(new Error("wrapped", { cause }));
    const handlers = {
      wrapped: (job: RunningJob) => job.sleep("wrapped", HOUR).catch(wrap),
      any: (job: RunningJob) => Promise.any([job.sleep("any", HOUR)]),
      unawaited: (job: RunningJob) => void job.sleep("unawaited", HOUR),
      ignored: (job: RunningJob) => job.sleep("ignored", HOUR).catch(() => {}),
      settled: (job: RunningJob) => Promise.allSettled([job.sleep("settled", HOUR)]),
      replaced: (job: RunningJob) => job.sleep("replaced", HOUR).catch(() => wrap(undefined)),
    };

    for (const [name, handler] of [...Object.entries(handlers), ...Object.entries(handlers)]) {
      const id = await start(handler);
      await waitsIn(id, name);
      await until(
        async () => (await db.query("select from job where lease_token > 0")).rowCount,
        0,
      );
    }

    const names = logged.splice(0).map((line) => /swallowed .* in `(\w+)`/.exec(line)?.[1]);
    assert.deepEqual(names, ["ignored", "settled", "replaced"]);
  });

  await t.test("takes an empty array for a condition that does not hold yet", async () => {
    const rows: number[] = [];
    const id = await start((job) =>
      job.waitUntil("rows", () => [...rows], packed, "parcel:1", { timeoutMs: HOUR }),
    );
    await waitsIn(id, "rows");
    await until(async () => (await db.query("select from job where lease_token > 0")).rowCount, 0);

    rows.push(7);
    await packed.record(db, "parcel:1", { day: new Date() });
    assert.deepEqual((await ends(id)).output, [7]);
  });

  await t.test("takes a driver's result without rows for one that does not hold", async () => {
    for (const check of [() => db.query("select 1 where false"), () => ({ rows: [] })]) {
      const id = await start((job) =>
        job.waitUntil("result", check as () => unknown, packed, "parcel:2", { timeoutMs: HOUR }),
      );
      await waitsIn(id, "result");
    }
  });

  await t.test("fails a job if nothing awaits the failure of its step", async () => {
    const { error } = await ends(await start(failsUnawaited), "discarded");
    assert.match(`${error}`, /lost\n +in the step `early`/);
  });
});

test("a strict app runs without the reader of source", async (t) => {
  const { env } = await project(t);
  const folder = mkdtempSync(join(tmpdir(), "postrider-strict-"));
  t.after(() => rmSync(folder, { recursive: true }));

  const filter = (path: string) => !path.endsWith("source-reader");
  cpSync(new URL("../src", import.meta.url), join(folder, "src"), { recursive: true, filter });
  writeFileSync(join(folder, "package.json"), '{"type": "module"}');
  writeFileSync(
    join(folder, "main.js"),
    `import { execSync } from "node:child_process";
    import { App } from "./src/index.js";
    const app = new App();
    app.job("nap", (job) => job.sleep("nap", 1e6).catch((error) => console.log(error.name)));
    await app.declare();
    execSync("postrider jobs enqueue nap");
    await app.runOnce();`,
  );

  const run = (POSTRIDER_STRICT: string) =>
    promisify(execFile)(process.execPath, ["main.js"], {
      cwd: folder,
      env: { ...env, POSTRIDER_STRICT },
    });
  assert.equal((await run("1")).stdout, `${Suspended.name}\n`);
  await assert.rejects(run("0"), /Cannot find module .*source-reader/);
  await assert.rejects(run("yes please"), /POSTRIDER_STRICT: must be 1 or 0/);
});

test("an app without `strict`", async (t) => {
  const { app, db, rows, logged, packed, start, waitsIn, ends } = await stepWorker(t);
  const measured = app.event("measured");
  const typed = app.event("typed", { data: z.object({ ns: z.number(), id: z.bigint() }) });
  await app.start();

  await t.test("is warned of each `catch`, whether that is skipped or run", async () => {
    const { caught, handlers } = catching();
    for (const handler of [...handlers, ...handlers]) await waitsIn(await start(handler), "nap");

    await until(() => caught, ["rollback", "rollback"]);
    const fates = logged.splice(0).map((line) => /\d (.*) error Susp.*`strict: true`/.exec(line));
    assert.deepEqual(
      [fates[0]?.[1], fates[1]?.[1], fates.length],
      ["is skipped for the", "gets the", 2],
    );
  });

  await t.test("ends a wait at an empty array, with a warning", async () => {
    const id = await start((job) =>
      job.waitUntil("rows", () => [], packed, "parcel:1", { timeoutMs: HOUR }),
    );

    assert.deepEqual((await ends(id)).output, []);
    assert.match(logged.splice(0).join(), /^the check of `rows` returned an empty array/);
  });

  await t.test("stores values with parts that JSON loses, and is warned once", async () => {
    const step = () => ({ id: 7, thumbnail: new Uint8Array(1) });
    const id = await start(async (job) => (await job.step("upload", step)).id);
    assert.equal((await ends(id)).output, 7);

    for (const _ of [1, 2])
      await measured.record(db, "error", { "ada@shop": new Error("no"), id: 7 });
    const stored = await rows("select distinct data from event where subject = 'error'");
    assert.deepEqual(stored, [[{ "ada@shop": {}, id: 7 }]]);

    const places = logged.splice(0).map((line) => /^(\S+) .*would be refused/.exec(line)?.[1]);
    assert.deepEqual(places, ["output.thumbnail", "data.*"]);
  });

  await t.test(
    "stores a large number as an integer, which a schema reads as a number",
    async () => {
      await measured.record(db, "plain", { ns: NANOSECONDS });
      await typed.record(db, "typed", { ns: NANOSECONDS, id: 10n ** 18n });
      const id = await start(async (job) => [
        typeof (await job.step("now", () => NANOSECONDS)),
        (await job.waitForEvent("typed", typed, "typed", { timeoutMs: HOUR }))?.data.ns ===
          NANOSECONDS,
      ]);

      const stored = await rows("select distinct data ->> 'ns' from event where data ? 'ns'");
      assert.deepEqual(stored, [["1700000000000000000"]]);
      assert.deepEqual((await ends(id)).output, ["number", true]);
      assert.match(logged.splice(0).join(), /^data\.ns is a number beyond 2\^53/);

      const inexact = { ns: 10n ** 18n + 1n, id: 10n ** 18n } as never;
      await assert.rejects(typed.record(db, "typed", inexact), /data\.ns: /);
    },
  );
});

test("a warning of `stringify` names the variable, because no app reaches it", (t) => {
  const warn = t.mock.method(console, "warn", () => {});

  assert.equal(stringify({ ns: 1.7e18 }), '{"ns":1700000000000000000}');
  assert.match(warn.mock.calls[0]?.arguments[0], /beyond 2\^53.*set POSTRIDER_STRICT=1/);
});

test("what no version has stored is refused without `strict` too", async () => {
  const db = { query: assert.fail };

  for (const value of [Number.NaN, new Map(), new Set()]) {
    await assert.rejects(new Recorder().enqueue(db, "kind", { value }), InvalidError);
  }
  const strict = new Recorder({ strict: true });
  await assert.rejects(strict.enqueue(db, "kind", { error: new Error("no") }), InvalidError);
  await assert.rejects(
    strict.enqueue(db, "kind", {}, { key: Promise.resolve() as never }),
    InvalidError,
  );
  assert.throws(() => new App({ strict: "yes" as never }), /strict: must be true or false/);
});
