// One stop drains once, and nothing works on after it.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { childrenOf, PACKAGE, workshop } from "./processes.js";
import { until } from "./server.js";

const SHOP = `
  import { once } from "node:events";
  import { createServer } from "node:http";
  import { App } from ${PACKAGE};

  const [mode] = process.argv.slice(2);
  const app = new App();

  app.job("slow", { maxAttempts: 1 }, async ({ signal }) => {
    const told = once(process, "SIGUSR2", { signal });
    if (mode === "leaves") setInterval(() => {}, 1000);
    console.log("slow has started");
    await told;
  });

  // A wrapper passes on the signal that this process has got.
  if (mode === "repeats") {
    process.once("SIGINT", () => {
      process.once("SIGTERM", () => setImmediate(console.log, "repeated"));
      process.kill(process.pid, "SIGTERM");
    });
  }

  if (mode === "beside-run" || mode === "beside-start") {
    const other = new App();
    other.job("other", () => {});
    await app.start({ graceMs: 600_000 });
    await (mode === "beside-run" ? other.run() : other.start());
  } else if (mode?.endsWith("server")) {
    const server = createServer().listen(0, "127.0.0.1");
    if (mode === "hasty-server") process.once("SIGTERM", () => process.exit(0));
    if (mode === "polite-server") {
      process.once("SIGTERM", () => console.log("closing"));
      process.once("SIGHUP", () => app.stop().then(() => server.close()));
    }
    await app.start({ graceMs: 600_000 });
  } else {
    await app.run({ graceMs: mode === "leaves" ? 0 : 600_000 });
  }`;

const childOf = (pid: number) => childrenOf(pid)[0] ?? assert.fail(`${pid} has no child`);

export async function testStops(t: TestContext): Promise<void> {
  const { write, start, enqueue, fate, db } = await workshop(t);
  write("shop.mjs", SHOP);

  async function startBusy(test: TestContext, program: string, ...words: string[]) {
    const worker = start(test, program, ...words);
    await worker.says("handling");
    const id = await enqueue("slow");
    await worker.says("slow has started");

    return { worker, id };
  }

  await t.test("that arrives twice lets the job finish", async (t) => {
    const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", "repeats");
    process.kill(-worker.pid, "SIGINT");
    await worker.says("repeated");
    worker.child.kill("SIGUSR2");

    assert.match(await worker.ends(), /^0: /);
    assert.equal(await fate(id, "completed"), "1");
  });

  await t.test("reaches the worker if it kills only npm's shell", async (t) => {
    if (process.platform !== "linux") return t.skip("only Linux shows the shell's command");

    const script = `"${process.execPath}" shop.mjs; true`;
    const words = [`npm_lifecycle_script=${script}`, "sh", "-c", script];
    const { worker, id } = await startBusy(t, "env", ...words);
    const node = childOf(worker.pid);
    worker.child.kill("SIGTERM");
    process.kill(node, "SIGUSR2");

    await worker.ends();
    assert.equal(await fate(id, "completed"), "1");
  });

  await t.test("that a web server does not handle lets the job finish", async (t) => {
    const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", "server");
    worker.child.kill("SIGTERM");
    worker.child.kill("SIGUSR2");

    assert.match(await worker.ends(), /^143: /);
    assert.equal(await fate(id, "completed"), "1");
  });

  await t.test("at which a web server exits by itself uses no attempt", async (t) => {
    const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", "hasty-server");
    worker.child.kill("SIGTERM");

    await worker.ends();
    // The job gets an error too if the engine notices the exit before the worker's last answer.
    assert.match(await fate(id, "pending"), /^0( .*the attempt does not count)?$/);
    await db.query("select cancel_job($1)", [id]);
  });

  for (const [way, code] of Object.entries({ start: 143, run: 0 })) {
    await t.test(`drains an app beside another one's \`${way}\``, async (t) => {
      const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", `beside-${way}`);
      await worker.says("handling other");
      worker.child.kill("SIGTERM");

      // The engine of the idle app has ended, and that of the busy one has not.
      await until(() => childrenOf(worker.pid).length, 1);
      worker.child.kill("SIGUSR2");

      assert.match(await worker.ends(), RegExp(`^${code}: `));
      assert.equal(await fate(id, "completed"), "1");
    });
  }

  await t.test("of all processes signals a web server only once", async (t) => {
    const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", "polite-server");
    const engine = childOf(worker.pid);
    worker.child.kill("SIGTERM");
    await worker.says("closing");
    process.kill(engine, "SIGTERM");
    worker.child.kill("SIGUSR2");

    await fate(id, "completed");
    await until(() => childrenOf(worker.pid), []);
    worker.child.kill("SIGHUP");
    assert.match(await worker.ends(), /^0: /);
  });

  await t.test("ends the work that an interrupted handler has left behind", async (t) => {
    const { worker, id } = await startBusy(t, process.execPath, "shop.mjs", "leaves");
    worker.child.kill("SIGTERM");

    assert.match(await worker.ends(), /^0: .*exiting, because the work of interrupted jobs/s);
    assert.equal(await fate(id, "pending"), "0");
  });
}
