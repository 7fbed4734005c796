// The probes of the worker command say whether it takes jobs.

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { cutDatabase } from "./outage.js";
import { COMMAND, childrenOf, PACKAGE, workshop } from "./processes.js";
import { until } from "./server.js";

const SHOP = `
  import { once } from "node:events";
  import { existsSync } from "node:fs";
  import { setTimeout } from "node:timers/promises";
  import { App } from ${PACKAGE};

  export const app = new App();
  app.job("slow", async () => {
    const told = once(process, "SIGWINCH");
    console.log("slow has started");
    await told;
  });

  while (!existsSync(process.env.GO)) await setTimeout(20);`;

export async function testHealth(t: TestContext): Promise<void> {
  const { url, folder, write, start, enqueue } = await workshop(t);
  write("shop.mjs", SHOP);

  for (const [name, flags] of Object.entries({ alone: [], supervised: ["--processes", "2"] })) {
    await t.test(`follows a worker that runs ${name}`, async (t) => {
      const database = await cutDatabase(t, url);
      database.restore();

      const address = "POSTRIDER_HEALTH_ADDRESS=127.0.0.1:0";
      const variables = [address, `GO=${name}`, `DATABASE_URL=${database.url}`];
      const words = [process.execPath, COMMAND, "shop.mjs", "--grace", "600", ...flags];
      const worker = start(t, "env", ...variables, ...words);

      await worker.says("/health/ready");
      const [origin] = /http:\/\/[\d.:]+/.exec(worker.output()) ?? assert.fail();
      const ask = async (path: string) => {
        const response = await fetch(`${origin}/health/${path}`);
        return `${response.status} ${await response.text()}`;
      };
      const isReady = () => until(() => ask("ready"), '200 {"status":"ready"}');
      const hasTrouble = (trouble: string) =>
        until(async () => RegExp(`^503 .*"${trouble}"`).test(await ask("ready")), true);

      assert.equal(await ask("ready"), '503 {"status":"not ready","troubles":["starting"]}');
      assert.match(await ask("other"), /^404/);
      write(name, "");
      await worker.says("handling", flags.length > 0 ? 2 : 1);
      await isReady();

      database.cut();
      await hasTrouble("database");
      assert.equal(await ask("live"), '200 {"status":"live"}');
      database.restore();
      await isReady();

      if (flags.length > 0) {
        // The successors wait for the file, as the first processes did.
        rmSync(join(folder, name));
        for (const child of childrenOf(worker.pid)) process.kill(child, "SIGKILL");
        await hasTrouble("starting");
        write(name, "");
        await isReady();
      }

      await enqueue("slow");
      await worker.says("slow has started");
      worker.child.kill("SIGTERM");
      await hasTrouble("stopping");

      worker.child.kill("SIGWINCH");
      assert.match(await worker.ends(), /^0: /);
    });
  }
}
