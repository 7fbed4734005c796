// A job's fate does not depend on the other jobs of its process.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { PACKAGE, workshop } from "./processes.js";

const SHOP = `
  import { once } from "node:events";
  import { App } from ${PACKAGE};

  const log = (line) => {
    console.error(line);
    if (line.includes("gets more time")) process.emit("postponed");
  };

  const app = new App({ logger: { info: log, warn: log, error: log } });
  const policy = { maxAttempts: 1 };
  const block = (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

  app.job("healthy", policy, async () => {
    const told = once(process, "SIGUSR2");
    console.log("healthy has started");
    await told;
  });
  app.job("rejects", policy, () => void Promise.reject(new Error("lost")));
  app.job("is-heard", policy, async () => {
    const heard = once(process, "unhandledRejection");
    void Promise.reject(new Error("expected"));
    await heard;
  });
  app.job("throws", policy, ({ signal }) => {
    setImmediate(() => JSON.parse("{"));
    return once(signal, "abort");
  });
  app.job("late", policy, () => {
    once(process, "SIGUSR2").then(() => Promise.reject(new Error("too late")));
  });
  app.job("breaks", policy, () => new Promise(() => setImmediate(() => JSON.parse("{"))));
  app.job("exits", policy, () => process.exit(3));

  app.job("shares", { ...policy, timeoutMs: 2000 }, async ({ arguments: role, signal }) => {
    if (role === "blocks") return block(2500);

    await once(process, "postponed", { signal });
  });
  app.job("hangs", { ...policy, timeoutMs: 100 }, async ({ signal }) => {
    await once(signal, "abort");
    signal.throwIfAborted();
  });

  process.on("SIGHUP", () => Promise.reject(new Error("the application's own")));
  await app.run({ graceMs: 600_000 });`;

export async function testNeighbours(t: TestContext): Promise<void> {
  const { write, start, enqueue, fate, db, rows } = await workshop(t);
  write("shop.mjs", SHOP);

  async function startBesideHealthy() {
    const worker = start(t, process.execPath, "shop.mjs");
    await worker.says("handling");
    const healthy = await enqueue("healthy");
    await worker.says("healthy has started");

    return { worker, healthy };
  }

  const { worker, healthy } = await startBesideHealthy();

  await t.test("do not fail with an error that nothing handles", async () => {
    const [rejects, throws] = [await enqueue("rejects"), await enqueue("throws")];
    const rejected = /^1 .*job \d+ of rejects caused an unhandled rejection: Error: lost$/;
    assert.match(await fate(rejects, "discarded"), rejected);
    assert.match(await fate(throws, "discarded"), /of throws caused an uncaught exception: Syntax/);

    await fate(await enqueue("late"), "completed");
    worker.child.kill("SIGUSR2");
    await worker.says("of late caused an unhandled rejection: Error: too late");
    assert.equal(await fate(healthy, "completed"), "1");
  });

  await t.test("leave a rejection to the application's listener", async () => {
    assert.equal(await fate(await enqueue("is-heard"), "completed"), "1");
    await worker.says("of is-heard caused an unhandled rejection: Error: expected");
  });

  await t.test("get back the time for which another has blocked the event loop", async () => {
    const both = `select job_id::int
      from unnest(array['waits', 'blocks']) part, enqueue('shares', to_jsonb(part))`;
    const [waits, blocks] = (await rows(both)).flat();

    await worker.says(`job ${waits} of shares gets more time, because job ${blocks} of shares`);
    assert.equal(await fate(waits, "completed"), "1");
    assert.equal(await fate(blocks, "completed"), "1");
    assert.match(await fate(await enqueue("hangs"), "discarded"), /took longer than 100 ms/);
  });

  await t.test("leave the application's own errors to Node", async () => {
    worker.child.kill("SIGHUP");
    assert.match(await worker.ends(), /^1: .*Error: the application's own/s);
  });

  await t.test("use no attempt if a handler exits", async () => {
    const { worker, healthy } = await startBesideHealthy();
    const exits = await enqueue("exits");

    assert.match(await worker.ends(), /^3: /);
    assert.match(await fate(exits, "discarded"), /of exits ended the worker's process .* code 3$/);
    assert.equal(await fate(healthy, "pending"), "0");
    await db.query("select cancel_job($1)", [healthy]);
  });

  await t.test("finish before the worker ends for a handler that an error has broken", async () => {
    const { worker, healthy } = await startBesideHealthy();
    const breaks = await enqueue("breaks");
    await worker.says("stops the worker");
    worker.child.kill("SIGUSR2");

    assert.match(await worker.ends(), /^1: /);
    assert.match(await fate(breaks, "discarded"), /of breaks caused an uncaught exception/);
    assert.equal(await fate(healthy, "completed"), "1");
  });
}
