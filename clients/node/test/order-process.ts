// Kills `examples/node/order-process.mjs` at each of its steps.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Recorder } from "../src/index.js";
import { startProcess } from "./processes.js";
import { project } from "./project.js";
import { until } from "./server.js";

const EXAMPLE = readFileSync(
  new URL("../../../../examples/node/order-process.mjs", import.meta.url),
  "utf8",
).replace('"postrider-client"', JSON.stringify(new URL("../src/index.js", import.meta.url)));

const IS_LONG = Boolean(process.env.POSTRIDER_TEST_LONG);
const SEATS = IS_LONG ? 50 : 2;

/**
 * Kills the process at the first point where it has not been killed yet: just before or after an
 * effect commits, and in the long test also before and after each request to the engine.
 */
const KILLER = `
import { writeSync } from "node:fs";
import { Requests } from ${JSON.stringify(new URL("../src/steps/requests.js", import.meta.url))};
{
  const isNew = (point) => point && !process.env.KILLED_AT.split(",").includes(point);

  // A commit that was sent takes effect even if another job kills the process before the reply.
  // Its step never runs again, so that kill counts as the one after the commit.
  let committing;

  function reach(point) {
    if (!isNew(point)) return;
    writeSync(1, isNew(committing) ? committing : point);
    process.kill(process.pid, "SIGKILL");
  }

  const { ask } = Requests.prototype;
  if (${IS_LONG}) {
    Requests.prototype.ask = async function (id, request, json) {
      reach(request.type + " " + request.name);
      const reply = await ask.call(this, id, request, json);
      if (reply.result !== "run") reach(request.type + " " + request.name + ": " + reply.result);
      return reply;
    };
  }

  const { query } = pg.Client.prototype;
  pg.Client.prototype.query = function (text, ...rest) {
    if (text.includes("on conflict")) {
      const [values, callback] = rest;
      reach("before " + values[1]);
      return query.call(this, text, values, (...ended) => {
        if (!ended[0]) reach("after " + values[1]);
        callback(...ended);
      });
    }

    if (text === "begin" || text.startsWith("insert")) this.effect = rest[0]?.[1];
    if (text !== "commit" || !this.effect) return query.call(this, text, ...rest);
    reach("before " + this.effect);
    committing = "after " + this.effect;
    return query.call(this, text).then(() => reach(committing));
  };
}`;

test("the order process has each effect once, wherever it is killed", async (t) => {
  const { schema, env, db, app, rows } = await project(t);
  const recorder = new Recorder({ schema });
  const fulfil = app.job("order.fulfil", () => {});
  app.event("payment.succeeded");
  app.event("payment.declined");
  await app.declare();

  // The second order cannot be shipped, the third gets no ticket, the fourth is declined, and the
  // bank never answers for the fifth.
  await db.query(`create table order_effect (order_id bigint, effect text,
    check ((order_id, effect) not in ((2, 'ship'), (3, 'ticket'))))`);
  const orders = [1, 2, 3, 4, 5].map((id) => ({ id, seats: id === 1 ? SEATS : 1 }));
  const jobs = await fulfil.enqueueMany(db, orders, { maxAttempts: 100 });

  for (const order of [1, 2, 3]) await recorder.record(db, "payment.succeeded", `order:${order}`);
  await recorder.record(db, "payment.declined", "order:4");

  /** Skips the backoffs, the day of the fifth order, and the attempts of the third one's ticket. */
  async function hurry(): Promise<void> {
    const late = jobs[4]?.id;

    await db.query(`update job_step set due_at = now() where job_id = ${late} and due_at > now()`);
    await db.query(`update job set due_at = now() where id in (
      select id from job
        where state = 'pending' and due_at > now() and (due_at < now() + '12 h' or id = ${late})
        for update skip locked)`);
    await db.query(`select cancel_job(id) from job
      where arguments = '{"order": 3, "seat": 0}' and state = 'pending' and attempt > 0`);
  }

  /** Runs the example. Returns where it was killed, or nothing if it has finished all jobs. */
  async function run(killedAt: string[]): Promise<string> {
    await hurry();
    const worker = startProcess(
      t,
      process.execPath,
      ["--input-type=module", "--eval", KILLER + EXAMPLE],
      {
        env: { ...env, PGOPTIONS: `-c search_path=${schema}`, KILLED_AT: `${killedAt}` },
        cwd: new URL(".", import.meta.url),
      },
    );
    const point = text(worker.child.stdout);

    await until(async () => {
      if (worker.child.signalCode || worker.child.exitCode !== null) return true;

      await hurry();
      const left = await rows(
        "select concat_ws(' ', arguments, state, due_at, last_error) from job",
      );
      return left.length > 0
        ? `after ${killedAt}: ${left.join("\n")}`
        : worker.child.kill("SIGKILL");
    }, true);

    const output = await worker.ends();
    assert.match(output, /^SIGKILL/);
    assert.doesNotMatch(output, /the `catch` around/);
    return point;
  }

  // These points are like those of the charge and the refund.
  const killedAt = IS_LONG ? [] : ["before ticket", "before cancel", "after cancel"];
  for (let point = await run(killedAt); point; point = await run(killedAt)) killedAt.push(point);
  assert.equal(killedAt.filter((point) => /^(before|after) /.test(point)).length, 10);

  const outcomes = await rows(`select output,
      (select string_agg(effect, ' ' order by effect) from order_effect
        where order_id = (arguments -> 'id')::int)
    from job_history where arguments ? 'seats' order by id`);
  assert.deepEqual(outcomes, [
    [`shipped ${SEATS} tickets`, `charge ship${" ticket".repeat(SEATS)}`],
    ["refunded", "charge refund ticket"],
    ["refunded", "charge refund"],
    ["unpaid", "cancel charge"],
    ["unpaid", "cancel charge"],
  ]);
});
