// A job's log: what handlers and their loggers append, and what a follower reads.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { pino } from "pino";
import type { JobLine } from "../src/app/received.js";
import { Run, type Shared } from "../src/app/run.js";
import { STRICT } from "../src/base/strict.js";
import { JobLog, LogOutlet } from "../src/handlers/job-log.js";
import {
  captureConsole,
  jobLogStream,
  type LogEntry,
  Retry,
  WaitTimeoutError,
} from "../src/index.js";
import { Requests } from "../src/steps/requests.js";
import { Testing } from "../src/testing.js";
import { project } from "./project.js";
import { until } from "./server.js";

const PATIENT = { timeoutMs: 600_000 };

async function all(entries: AsyncIterable<LogEntry>): Promise<LogEntry[]> {
  const found = [];
  for await (const entry of entries) found.push(entry);
  return found;
}

const valuesOf = (entries: LogEntry[]) => entries.map(({ value }) => value);

test("a job's log", async (t) => {
  const { app, db, logged } = await project(t);
  const [gate, testing] = [new EventEmitter(), new Testing(app)];

  const answer = app.job("answer", async ({ attempt, log }) => {
    log({ attempt, id: 2n ** 64n });
    if (attempt === 1) {
      await once(gate, "followed");
      gate.once("retried", () => log("too late"));
      throw new Retry("again", { delayMs: 0 });
    }

    gate.emit("retried");
    log(null);
  });

  const careless = app.job("careless", ({ log }) => {
    const circle: unknown[] = [];
    circle.push(circle);

    for (const value of [circle, Number.NaN, "\0", "\ud83d", "x".repeat(17_000_000)]) log(value);
    log(JSON.parse(`${"[".repeat(500)}${"]".repeat(500)}`));
    log("still here");
    return "done";
  });

  const booking = app.job("booking", async (job) => {
    job.log("booked");
    const tx = await db.connect();
    await tx.query("begin");
    await job.complete(tx);
    await tx.query("commit");
    tx.release();

    await once(gate, "read");
  });

  const logger = pino({ level: "trace", redact: ["card"] }, jobLogStream());
  const chatty = app.job<string>("chatty", async ({ arguments: name }) => {
    await once(gate, "together");

    console.log("%s has %d", name, 2);
    console.error(Object.assign(new RangeError("100%s"), { token: "secret" }), "\0");
    console.debug({ [Symbol.for("nodejs.util.inspect.custom")]: () => console.warn("inner") ?? 1 });
    logger.trace(name);
    logger.child({ order: 7 }).warn({ card: "secret" }, "slow");
    logger.fatal(new TypeError("no ink"));
  });

  await app.start();

  await t.test("is followed while the job runs, and outlasts a retry", async () => {
    const { id } = await answer.enqueue(db, {}, { tenant: "acme" });
    const options = { ...PATIENT, tenant: "acme" };
    const entries = answer.follow(id, options);

    const first: LogEntry = (await entries.next()).value;
    const value = { attempt: 1, id: 2n ** 64n };
    assert.deepEqual(first, { ...first, number: 1, attempt: 1, level: null, value, dropped: 0 });
    assert.ok(first.at.getTime() > 0);
    const impatient = answer.follow(id, { ...options, after: 1, timeoutMs: 0 });
    await assert.rejects(impatient.next(), WaitTimeoutError);

    gate.emit("followed");
    const rest = await all(entries);
    assert.deepEqual(valuesOf(rest), [{ ...value, attempt: 2 }, null]);
    assert.ok(rest.every(({ attempt, dropped }) => attempt === 2 && dropped === 0));
    assert.deepEqual(await all(answer.follow(id, { ...options, after: 1 })), rest);
    assert.deepEqual(await testing.logged(db, { id }), [first, ...rest]);
  });

  await t.test("drops what it cannot store, says so, and fails nothing", async () => {
    const { id } = await careless.enqueue(db);
    const entries = await all(careless.follow(id, PATIENT));

    assert.equal(await careless.result(id, PATIENT), "done");
    assert.ok(entries.reduce((sum, { dropped }) => sum + dropped, 0) >= 5);
    assert.equal(entries.at(-1)?.value, "still here");
    assert.equal(logged.filter((line) => line.includes("drops an entry")).length, 1);
  });

  await t.test("is whole when the job completes in its own transaction", async () => {
    const { id } = await booking.enqueue(db);
    const entries = await all(booking.follow(id, PATIENT));
    await until(() => gate.emit("read"), true);

    assert.deepEqual(valuesOf(entries), ["booked"]);
  });

  await t.test("gets the lines of console and pino from its own handler only", async (t) => {
    const printed: unknown[] = [];
    const original = { ...console };
    t.after(() => Object.assign(console, original));
    for (const name of ["debug", "log", "warn", "error"] as const) {
      console[name] = (first) => printed.push(first);
    }

    captureConsole();
    captureConsole();
    const names = ["ada", "bob"];
    const jobs = await chatty.enqueueMany(db, names);
    await until(() => gate.listenerCount("together"), 2);
    console.log("outside");
    logger.info("outside");
    gate.emit("together");

    for (const [index, { id }] of jobs.entries()) {
      const entries = await all(chatty.follow(id, PATIENT));
      const lines = entries.map(({ level, value }) => `${level} ${value}`);

      assert.deepEqual(
        lines.map((line) => line.replace(/\n +at .*?(?=( \ufffd)?$)/gm, "")),
        [
          `info ${names[index]} has 2`,
          "error RangeError: 100%s \ufffd",
          "debug 1",
          `debug ${names[index]}`,
          'warning slow {"order":7,"card":"[Redacted]"}',
          "error no ink\nTypeError: no ink",
        ],
      );
      assert.match(`${lines[1]}`, /\n +at .*job-log/);
    }
    assert.equal(printed.filter((first) => first === "%s has %d").length, 2);
    assert.ok(printed.includes("outside"));
  });
});

test("entries do not pile up before an engine that reads nothing", () => {
  const lines: string[] = [];
  let unsent = 0;
  const send = (line: string) => {
    unsent += line.length + 1;
    lines.push(line);
  };
  const rules = Object.assign(Object.create(STRICT), { warn() {} });
  const log = new JobLog({ id: 7, name: "flood", rules }, new LogOutlet(send, () => unsent));

  for (let count = 0; count < 100; count++) log.append("x".repeat(500_000));
  assert.ok(unsent < 10_000_000);

  unsent = 0;
  log.append("last");
  assert.deepEqual(
    [lines.length, ...lines.slice(-2)],
    [101, '{"type":"log","id":7}', '{"type":"log","id":7,"output":"last"}'],
  );
});

test("a handler that has logged asks the engine before it completes in a transaction", () => {
  const types: string[] = [];
  const send = (line: string) => types.push(JSON.parse(line).type);
  const shared = {
    logger: console,
    requests: new Requests(send),
    logs: new LogOutlet(send, () => 0),
  };
  const line = { type: "job", id: 7, kind: "booking", tick_at: null } as JobLine;
  const run = new Run(line, shared as unknown as Shared, 0);

  run.log?.append("booked");
  void run.complete({ query: () => new Promise(() => types.push("statement")) }, undefined);
  assert.deepEqual(types, ["log", "complete"]);
});
