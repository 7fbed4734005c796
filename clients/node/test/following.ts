// Waiting for a job's result, in a process that runs no worker.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  App,
  Discard,
  EngineError,
  ExactNumber,
  JobFailedError,
  JobNotFoundError,
  SchemaError,
  WaitTimeoutError,
} from "../src/index.js";
import { childrenOf, PACKAGE, workshop } from "./processes.js";
import { project } from "./project.js";
import { until } from "./server.js";

const PATIENT = { timeoutMs: 600_000 };
const LATER = { delayMs: 3_600_000 };

test("a result is awaited", async (t) => {
  const { app, db, url, schema, logged } = await project(t);
  const echo = app.job("echo", (job) => job.arguments);
  const broken = app.job("broken", () => Promise.reject(new Discard("no ink")));
  await app.start();

  await t.test("by many at once, with every digit", async () => {
    const given = [2n ** 64n, new ExactNumber("0.10000000000000000001"), "ü\u2028".repeat(30_000)];
    const { id } = await echo.enqueue(db, given, { tenant: "acme" });
    const { signal } = new AbortController();

    const wait = () => echo.result(id, { ...PATIENT, tenant: "acme", signal });
    for (const output of await Promise.all(Array.from({ length: 20 }, wait))) {
      assert.deepEqual(output, given);
    }
  });

  await t.test("and each other end has its own error", async () => {
    const { id: jobId } = await broken.enqueue(db);
    const discarded = await broken.result(jobId, PATIENT).catch((error) => error);
    assert.ok(discarded instanceof JobFailedError);
    assert.deepEqual([discarded.jobId, discarded.state], [jobId, "discarded"]);
    assert.match(`${discarded.error}`, /no ink/);

    const { id } = await echo.enqueue(db, {}, LATER);
    await assert.rejects(echo.result(id, { timeoutMs: 0 }), WaitTimeoutError);
    await assert.rejects(broken.result(id, PATIENT), JobNotFoundError);
    await assert.rejects(echo.result(id, { ...PATIENT, tenant: "acme" }), JobNotFoundError);

    const cancelled = assert.rejects(echo.result(id, PATIENT), { state: "cancelled" });
    await echo.cancel(db, id);
    await cancelled;
  });

  await t.test("until a signal aborts, which leaves other waits alone", async () => {
    const { id } = await echo.enqueue(db, {}, LATER);
    const [controller, reason] = [new AbortController(), new Error("the browser has left")];
    const options = { ...PATIENT, signal: controller.signal };

    const other = assert.rejects(echo.result(id, PATIENT), JobFailedError);
    const waits = [echo.result(id, options), echo.follow(id, options).next()];
    controller.abort(reason);
    waits.push(echo.result(id, options));
    await Promise.all(waits.map((wait) => assert.rejects(wait, (error) => error === reason)));

    await echo.cancel(db, id);
    await other;
  });

  await t.test("and a mistake never reaches the engine that all waits share", async () => {
    for (const [field, id, options] of [
      ["id", "7", {}],
      ["id", Number.NaN, {}],
      ["tenant", 1, { tenant: "\ud800" }],
      ["database", 1, { database: { name: "main" } }],
      ["timeoutMs", 1, { timeoutMs: Number.POSITIVE_INFINITY }],
      ["timeout", 1, { timeout: 5 }],
      ["signal", 1, { signal: new AbortController() }],
    ] as [string, number, object][]) {
      await assert.rejects(echo.result(id, options), { name: "InvalidError", field });
    }
    assert.throws(() => echo.follow(1, { after: -1 }), { field: "after" });
    assert.deepEqual(
      logged.filter((line) => !line.includes("no ink")),
      [],
    );
  });

  await t.test("in another database", async (t) => {
    const { id } = await echo.enqueue(db, 7);
    const elsewhere = (await project(t)).app.job("echo", () => {});
    assert.equal(await elsewhere.result(id, { ...PATIENT, database: url }), 7);
  });

  await t.test("or the error names what is missing", async (t) => {
    const kindOf = (options: object) =>
      new App({ databaseUrl: url, schema, ...options }).job("echo", () => {});
    await assert.rejects(kindOf({ schema: "missing" }).result(1, PATIENT), SchemaError);

    const cause = new RangeError("hunter2");
    const databaseUrl = Object.assign(new URL(url), { password: "" }).href;
    const locked = kindOf({ databaseUrl, password: () => Promise.reject(cause) });
    await assert.rejects(locked.result(1, { timeoutMs: 0 }), { name: "EngineError", cause });

    const before = process.env;
    t.after(() => {
      process.env = before;
    });
    process.env = { ...before, POSTRIDER_PROGRAM: "absent" };

    const error = await kindOf({ schema: "unused" })
      .result(1, PATIENT)
      .catch((error) => error);
    assert.ok(error instanceof EngineError);
    assert.match(`${error.hint}`, /Install the package/);
  });
});

/** Waits for a job through two copies of the package, as after a hot reload in a bundling server. */
const WEB = `
  const [id, timeoutMs] = process.argv.slice(2).map(Number);

  async function wait({ App, PostriderError }) {
    const kind = new App({ logger: console }).job("report", () => {});
    const end = kind.result(id, { timeoutMs }).catch((error) => error);
    await kind.result(id, { timeoutMs: 0 }).catch(() => {});
    console.log("waiting");

    const error = await end;
    console.log(error instanceof PostriderError ? \`own \${error}\` : "foreign");
  }

  await Promise.all([wait(await import(${PACKAGE})), wait(await import("./copy/index.js"))]);`;

async function web(t: TestContext) {
  const { app, db, folder, write, start } = await workshop(t);
  write("package.json", '{"type": "module"}');
  write("web.mjs", WEB);
  cpSync(new URL("../src", import.meta.url), join(folder, "copy"), { recursive: true });

  const report = app.job("report", () => {});
  await app.declare({ migrate: false });
  const { id } = await report.enqueue(db);

  async function waiting(test: TestContext, timeoutMs: number) {
    const started = start(test, process.execPath, "web.mjs", `${id}`, `${timeoutMs}`);
    await started.says("waiting", 2);
    return started;
  }

  return { waiting, cancel: () => report.cancel(db, id) };
}

/** Signals a process's only engine, and waits until it has gone. */
async function endEngineOf(pid: number, signal: NodeJS.Signals): Promise<void> {
  await until(() => childrenOf(pid).length, 1);
  const [engine] = childrenOf(pid) as [number];

  process.kill(engine, signal);
  await until(() => childrenOf(pid).includes(engine), false);
}

test("a process has one engine for its waits", async (t) => {
  const { waiting, cancel } = await web(t);

  await t.test("and fails them if that keeps dying", async (t) => {
    const { pid, ends } = await waiting(t, PATIENT.timeoutMs);
    for (let deaths = 0; deaths < 3; deaths++) await endEngineOf(pid, "SIGKILL");

    assert.match(await ends(), /^0: (.*own EngineError: the engine was killed by SIGKILL){2}/s);
  });

  const LONG = { skip: !process.env.POSTRIDER_TEST_LONG };
  await t.test("and ends them in time if that hangs", LONG, async (t) => {
    const { pid, ends } = await waiting(t, 20_000);
    await endEngineOf(pid, "SIGSTOP");

    const output = await ends();
    assert.match(output, /^0: (.*own WaitTimeoutError){2}/s);
    assert.match(output, /does not answer/);
  });

  await t.test("replaces it unnoticed, and exits after the last", async (t) => {
    const { pid, ends } = await waiting(t, PATIENT.timeoutMs);
    await endEngineOf(pid, "SIGKILL");
    await cancel();

    assert.match(await ends(), /^0: (.*own JobFailedError: job \d+ of report was cancelled){2}/s);
  });
});
