// Kills `examples/node/order-process.mjs` at each of its steps.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Recorder } from "../src/index.js";
import { project } from "./project.js";
import { until } from "./server.js";

const EXAMPLE = readFileSync(
  new URL("../../../../examples/node/order-process.mjs", import.meta.url),
  "utf8",
).replace('"postrider-client"', JSON.stringify(new URL("../src/index.js", import.meta.url)));

/** Makes the driver kill its process just before or after a certain effect commits. */
const KILLER = `{
  const { query } = pg.Client.prototype;
  const reach = (point) => point === process.env.KILL_AT && process.kill(process.pid, "SIGKILL");
  pg.Client.prototype.query = function (text, ...rest) {
    if (text.includes("on conflict")) {
      const [values, callback] = rest;
      reach("before " + values[1]);
      return query.call(this, text, values, (...ended) => {
        reach("after " + values[1]);
        callback(...ended);
      });
    }

    if (text === "begin" || text.startsWith("insert")) this.effect = rest[0]?.[1];
    if (text !== "commit") return query.call(this, text, ...rest);
    reach("before " + this.effect);
    return query.call(this, text).then(() => reach("after " + this.effect));
  };
}`;

test("the order process has each effect once, wherever it is killed", async (t) => {
  const stopped = new AbortController();
  t.after(() => stopped.abort());
  const { schema, env, db, app, rows } = await project(t);
  const recorder = new Recorder({ schema });
  const fulfil = app.job("order.fulfil", () => {});
  await app.declare();
  const effects = async (order: number) =>
    `${await rows(`select effect from order_effect where order_id = ${order} order by 1`)}`;

  /** Runs the example until it is killed: at that point, or once that query returns a row. */
  async function run(kill: { at?: string; once?: string }) {
    const worker = spawn(process.execPath, ["--input-type=module", "--eval", KILLER + EXAMPLE], {
      env: { ...env, PGOPTIONS: `-c search_path=${schema}`, KILL_AT: kill.at },
      cwd: new URL(".", import.meta.url),
    });
    stopped.signal.onabort = () => worker.kill("SIGKILL");
    let [output, isClosed] = ["", false];
    worker.stderr.on("data", (chunk) => {
      output += chunk;
    });
    // The engine shares the standard error, so it has ended too.
    worker.on("close", () => {
      isClosed = true;
    });
    await until(async () => {
      if (kill.once && (await rows(kill.once)).length > 0) worker.kill("SIGKILL");
      return isClosed || output;
    }, true);
    assert.equal(worker.signalCode, "SIGKILL", output);
    // Skips the backoff, but not the wait.
    await db.query("update job set due_at = now() where due_at < now() + '30 min'");
  }

  async function killAround(effect: string, order: number, earlier: string[]) {
    await run({ at: `before ${effect}` });
    assert.equal(await effects(order), `${earlier}`);
    await run({ at: `after ${effect}` });
    assert.equal(await effects(order), `${[...earlier, effect]}`);
  }

  await fulfil.enqueue(db, { order: 1 });
  await killAround("charge", 1, []);
  const late = await fulfil.enqueue(db, { order: 2 });
  await run({ once: "select from job, job_status(id) having count(waits_in) = 2" });
  await recorder.record(db, "parcel.packed", "order:1");
  await killAround("ship", 1, ["charge"]);

  await db.query(`update job_step set due_at = now() where job_id = ${late.id} and name = 'pack';
    update job set due_at = now() where id = ${late.id}`);
  await killAround("refund", 2, ["charge"]);

  // The third order cannot be shipped, and the fourth cannot be charged.
  await db.query(`alter table order_effect
    add check ((order_id, effect) not in ((3, 'ship'), (4, 'charge')))`);
  await recorder.record(db, "parcel.packed", "order:3");
  await fulfil.enqueueMany(db, [{ order: 3 }, { order: 4 }], { maxAttempts: 1 });
  await run({ once: "select from job_history having count(*) = 7" });
  const all = await Promise.all([1, 2, 3, 4].map(effects));
  assert.deepEqual(all, ["charge,ship", "charge,refund", "charge,refund", ""]);
  assert.deepEqual(await rows("select count(*)::int from job_history where state = 'completed'"), [
    [4],
  ]);
});
