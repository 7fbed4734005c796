// The programs of a handler do not run on beside its job's next attempt.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import type { TestContext } from "node:test";
import { COMMAND, childrenOf, PACKAGE, workshop } from "./processes.js";
import { until } from "./server.js";

const SHOP = `
  import { execFileSync, spawn } from "node:child_process";
  import { once } from "node:events";
  import { App } from ${PACKAGE};

  export const app = new App();
  const policy = { maxAttempts: 1 };

  const script = (name) => ["-c", \`sleep 600 >/dev/null 2>&1 & echo "\${name} is $!."; exec >&- 2>&-; wait\`];
  const run = (name, options) => spawn("sh", script(name), { stdio: "inherit", ...options });

  app.job("waits", policy, () => once(run("waits"), "exit"));
  app.job("detaches", policy, () => once(run("detaches", { detached: true }), "exit"));
  app.job("leaves", policy, () => void run("leaves"));
  app.job("blocks", policy, () => execFileSync("sh", script("blocks"), { stdio: "inherit" }));
  app.job("exits", policy, () => process.exit(1));`;

function isAlive(pid: number): boolean {
  return /^\s*[^Z\s]/.test(`${spawnSync("ps", ["-o", "stat=", "-p", `${pid}`]).stdout}`);
}

export async function testSubprocesses(t: TestContext): Promise<void> {
  const { write, start, enqueue, fate, db } = await workshop(t);
  write("shop.mjs", SHOP);

  function startWorker(test: TestContext, ...flags: string[]) {
    const worker = start(test, process.execPath, COMMAND, "shop.mjs", ...flags);

    /** Returns a job, and the program that its handler's shell has started. */
    async function startProgram(kind: string) {
      await worker.says("handling");
      const id = await enqueue(kind);
      await worker.says(`${kind} is `);

      const pid = Number(RegExp(`${kind} is (\\d+)\\.`).exec(worker.output())?.[1]);
      test.after(async () => {
        if (isAlive(pid)) process.kill(pid);
        await db.query("select cancel_job($1)", [id]);
      });
      return { id, pid };
    }

    return { worker, startProgram };
  }

  await t.test("end with a worker that exits, unless they are meant to stay", async (t) => {
    const { worker, startProgram } = startWorker(t);
    const left = await startProgram("leaves");
    await fate(left.id, "completed");
    const [waits, detaches] = [await startProgram("waits"), await startProgram("detaches")];

    await enqueue("exits");
    await worker.ends();
    await until(() => isAlive(waits.pid), false);
    assert.deepEqual([isAlive(left.pid), isAlive(detaches.pid)], [true, true]);
  });

  await t.test("stay after their completed job, if a supervised process exits", async (t) => {
    const { worker, startProgram } = startWorker(t, "--processes", "1");
    const left = await startProgram("leaves");
    await fate(left.id, "completed");
    const waits = await startProgram("waits");

    await enqueue("exits");
    await worker.says("exited with code 1");
    await until(() => isAlive(waits.pid), false);

    worker.child.kill("SIGTERM");
    await worker.ends();
    assert.equal(isAlive(left.pid), true);
  });

  await t.test("end with a supervised process that is killed", async (t) => {
    const { worker, startProgram } = startWorker(t, "--processes", "1");
    const { pid } = await startProgram("blocks");

    process.kill(childrenOf(worker.pid)[0] ?? assert.fail(), "SIGKILL");
    await until(() => isAlive(pid), false);

    worker.child.kill("SIGTERM");
    await worker.ends();
  });
}
