// The command `postrider-worker`.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { parseOptions } from "../src/command/options.js";
import { COMMAND, childrenOf, PACKAGE, workshop } from "./processes.js";

const INDEX = JSON.stringify(fileURLToPath(JSON.parse(PACKAGE)));

const shop = (version: number) => `
  const { once } = require("node:events");
  const app = new (require(${INDEX}).App)();

  app.job("pid", () => process.pid);
  app.job("version", () => ${version});
  app.job("crashes", { maxAttempts: 1 }, () => process.kill(process.pid, "SIGKILL"));
  app.job("slow", async ({ signal }) => {
    const told = once(process, "SIGWINCH", { signal });
    console.log("slow has started");
    await told;
  });

  setInterval(() => {}, 1000);
  module.exports = { app };`;

test("the command reads its options", () => {
  const words =
    "jobs.js:shop --queue a --queue b=2 --concurrency 3 --grace 1.5 --max-memory 1.5GiB";
  const { file, exportName, run, maxMemory } = parseOptions(words.split(" ")) ?? assert.fail();
  assert.deepEqual([file, exportName, maxMemory], ["jobs.js", "shop", 1.5 * 2 ** 30]);
  assert.deepEqual([run.queues, run.graceMs], [{ a: 3, b: 2 }, 1_500]);

  for (const mistake of [
    "--max-memory 512",
    "--processes 0",
    "--grace soon",
    "--queue a=",
    "--health-address 8341",
    "--health-address a:65536",
    "--x",
  ]) {
    const [flag = ""] = mistake.split(" ");
    assert.throws(() => parseOptions(["jobs.js", ...mistake.split(" ")]), RegExp(flag));
  }
});

test("the command", async (t) => {
  const { write, start, enqueue, fate, outputOf } = await workshop(t);
  write("shop.cjs", shop(1));

  const command = (test: TestContext, words: string) =>
    start(test, process.execPath, COMMAND, ...words.split(" "));

  await t.test("reports a mistake once", async (t) => {
    write("empty.mjs", "export default {};");
    const ended = await command(t, "empty.mjs --processes 3").ends();

    assert.match(
      ended,
      /^2: error: empty.mjs exports no App called app\n.* before it was ready\n$/,
    );
  });

  await t.test("replaces a process that crashes, and drains all at Ctrl-C", async (t) => {
    const worker = command(t, "shop.cjs --processes 2 --grace 600");
    await worker.says("handling", 2);
    await enqueue("crashes");
    await worker.says("was killed by SIGKILL; starting another");
    await worker.says("handling", 3);

    const slow = await enqueue("slow");
    await worker.says("slow has started");
    process.kill(-worker.pid, "SIGINT");
    process.kill(-worker.pid, "SIGWINCH");

    assert.match(await worker.ends(), /^0: /);
    assert.equal(await fate(slow, "completed"), "1");
  });

  await t.test("replaces a process at its limit, without cutting a job", async (t) => {
    const worker = command(t, "shop.cjs --max-jobs 2 --grace 0");
    const slow = await enqueue("slow");
    await worker.says("slow has started");
    const first = await outputOf("pid");
    await worker.says("it has taken 2 jobs");

    process.kill(-worker.pid, "SIGWINCH");
    assert.equal(await fate(slow, "completed"), "1");
    assert.notEqual(await outputOf("pid"), first);

    worker.child.kill("SIGTERM");
    assert.doesNotMatch(await worker.ends(), /of slow is interrupted/);
  });

  await t.test("replaces a retiring process at once, but only so many", async (t) => {
    const worker = command(t, "shop.cjs --max-jobs 1 --grace 600");
    const first = await enqueue("slow");
    await worker.says("slow has started");
    await worker.says("handling", 2);

    const second = await enqueue("slow");
    await worker.says("slow has started", 2);
    await worker.says("is replaced once a retiring one has ended");
    assert.equal(childrenOf(worker.pid).length, 2);

    const [oldest] = /(?<=replacing the worker process )\d+/.exec(worker.output()) ?? assert.fail();
    process.kill(Number(oldest), "SIGWINCH");
    assert.equal(await fate(first, "completed"), "1");
    await worker.says("handling", 3);

    // A stop waits for the process that has left its slot.
    worker.child.kill("SIGTERM");
    worker.child.kill("SIGWINCH");
    assert.match(await worker.ends(), /^0: /);
    assert.equal(await fate(second, "completed"), "1");
  });

  await t.test("starts no successor beside a retiring process with --no-overlap", async (t) => {
    const worker = command(t, "shop.cjs --max-jobs 1 --grace 600 --no-overlap");
    const job = await enqueue("slow");
    await worker.says("slow has started");
    await worker.says("is replaced once a retiring one has ended");

    const children = childrenOf(worker.pid);
    assert.equal(children.length, 1);
    process.kill(Number(children[0]), "SIGWINCH");
    assert.equal(await fate(job, "completed"), "1");
    await worker.says("handling", 2);

    worker.child.kill("SIGTERM");
    assert.match(await worker.ends(), /^0: /);
  });

  await t.test("reloads, minds the memory, and ends with its supervisor", async (t) => {
    const worker = command(t, "shop.cjs --reload --max-memory 1MiB");
    await worker.says("handling");
    write("shop.cjs", "a mistake");
    await worker.says("waiting for a change of the code");

    write("shop.cjs", shop(2));
    assert.equal(await outputOf("version"), 2);
    await worker.says("it uses");
    await worker.says("or pass --no-overlap");
    await worker.says("handling", 3);

    worker.child.kill("SIGKILL");
    await worker.ends();
  });
});
