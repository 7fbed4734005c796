// The Node package's worker for the table.

import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import pg from "pg";
import {
  App,
  ChildFailed,
  Discard,
  Interrupted,
  parse,
  Retry,
  Snooze,
  StepFailed,
  Suspended,
  stringify,
} from "postrider-client";

/**
 * @import { RunningBatch, RunningDelivery, RunningJob, StandardSchema } from "postrider-client"
 * @import { Delivery, Received } from "postrider-client"
 * @typedef {Record<string, any>} Action
 * @typedef {{ name: string, does: Action[], batch_does?: Action[], value?: unknown }} Script
 *
 * @typedef {object} Run
 * @property {string} name
 * @property {Received<RunningJob | RunningDelivery>} message
 * @property {RunningBatch} [batch] What `complete` applies to, in place of the message.
 * @property {pg.PoolClient} [connection]
 * @property {AbortSignal} [signal] That of a branch, in place of the message's.
 */

const HOUR = 3_600_000;
const version = Number(process.env.CONFORMANCE_VERSION);
const POLICY = { maxAttempts: 3, backoff: [2 * HOUR], timeoutMs: HOUR, version };

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

/** @type {StandardSchema<Script, Script>} */
const script = {
  "~standard": {
    validate(input) {
      const value = /** @type {Script} */ (input);
      return Array.isArray(value.does) ? { value } : { issues: [{ message: "does: no list" }] };
    },
  },
};

/** @param {string} name @param {string} field @param {unknown} value */
function report(name, field, value) {
  console.log(JSON.stringify([name, field, value]));
}

/** @param {string} name @param {StepFailed} failure */
function reportFailure(name, failure) {
  const { step, error, attempts } = failure;
  report(name, "failures", { step, error, attempts, is_child: failure instanceof ChildFailed });
}

/** @param {string} name */
function isReleased(name) {
  return existsSync(`${process.env.CONFORMANCE_GATES}/${name}`);
}

/** @param {string} text */
function toValue(text = "null") {
  if (text === "NaN") return Number.NaN;
  return text === "LARGE" ? "x".repeat(300_000) : parse(text);
}

/** @param {string} message @param {string} [cause] */
function explode(message, cause) {
  throw new Error(message, cause ? { cause: new Error(cause) } : {});
}

/** @param {Run} run @param {Action[]} actions @returns {Promise<unknown>} */
async function performAll(run, actions = []) {
  let output;
  for (const action of actions) output = await perform(run, action);
  return output;
}

/** @param {Run} run @param {Action} action @returns {Promise<unknown>} */
async function perform(run, action) {
  const { name, message } = run;
  const connection = /** @type {pg.PoolClient} */ (run.connection);
  const argument = action[action.action];
  const delayMs = (action.hours ?? 0) * HOUR;

  switch (action.action) {
    case "output":
      return toValue(argument);
    case "fail":
      return explode(argument, action.cause);
    case "discard":
      throw new Discard(argument);
    case "retry":
      throw new Retry(argument, { delayMs });
    case "snooze_hours":
      throw new Snooze(argument * HOUR);
    case "panic":
      Promise.reject(new Error(argument));
      return await setTimeout(HOUR, undefined, { signal: message.signal });
    case "crash":
      return process.kill(process.pid, "SIGKILL");

    case "effect":
      return report(name, "effects", argument);
    case "is_last_attempt":
      return report(name, "results", stringify(message.isLastAttempt));
    case "hold":
      return await hold(run);
    case "in_attempt":
      return message.attempt === argument ? await performAll(run, action.does) : undefined;
    case "when":
      return isReleased(argument) ? await performAll(run, action.does) : undefined;
    case "begun_by":
      return message.firstVersion === argument ? await performAll(run, action.does) : undefined;
    case "try":
      return await attempt(run, argument, action.catch);
    case "together":
      return await together(run, argument, action.style);
    case "sequence":
      return await performAll(run, argument);
    case "pause_ms":
      return await setTimeout(argument);

    case "step":
      return await step(run, argument, action);
    case "step_key":
      return report(name, "effects", message.stepIdempotencyKey(argument));
    case "rename_step":
      return message.renameStep(argument, action.to);
    case "drop_step":
      return message.dropStep(argument);
    case "sleep":
      return await message.sleep(argument, delayMs);
    case "wait":
      return await wait(run, argument, action);
    case "wait_until":
      return await waitUntil(run, argument, action);
    case "call":
      return await callChild(run, argument, action);
    case "map":
      return await mapChildren(run, argument, action.children);
    case "race":
      return await race(run, argument, action.branches);
    case "progress":
      return await message.reportProgress(toValue(argument));

    case "transaction":
      return await transact(run, argument);
    case "write":
      await connection.query("insert into written values ($1, $2)", [name, argument]);
      return;
    case "complete":
      if (run.batch) return await run.batch.complete(connection);
      return await message.complete(connection, action.output && toValue(action.output));
    case "enqueue":
    case "record":
      return await send(connection, argument, action);

    default:
      throw new Error(`unknown action: ${action.action}`);
  }
}

/** @param {Run} run */
async function hold({ name, message, signal = message.signal }) {
  report(name, "effects", "held");
  try {
    while (!isReleased(name)) {
      await setTimeout(50, undefined, { signal });
    }
  } catch (error) {
    report(name, "effects", "interrupted");
    throw error;
  }
}

/** @param {Run} run @param {Action[]} actions @param {Action[]} afterError */
async function attempt(run, actions, afterError) {
  try {
    await performAll(run, actions);
  } catch (error) {
    if (error instanceof Suspended || error instanceof Interrupted) throw error;
    if (error instanceof StepFailed) reportFailure(run.name, error);
    await performAll(run, afterError);
  }
}

/** @param {Run} run @param {Action[]} actions */
async function together(run, actions, style = 0) {
  const branches = actions.map((each) => perform(run, each));
  if (style > 0) await Promise.allSettled(branches);
  await Promise.all(branches);
}

/** @param {Run} run @param {string} name @param {Action[]} branches */
async function race(run, name, branches) {
  const works = branches.map((each) => [
    each.name,
    (/** @type {AbortSignal} */ signal) => performAll({ ...run, signal }, each.does),
  ]);

  const winner = await run.message.race(name, Object.fromEntries(works));
  report(run.name, "winners", `${name}: ${winner.branch}`);
}

/** @param {Run} run @param {string} name @param {Action} action */
async function step(run, name, action) {
  const work = async () => {
    report(run.name, "effects", name);
    await performAll(run, action.does);
    return toValue(action.result);
  };

  const { connection } = run;
  const result = await run.message.step(name, work, {
    ...(connection && { connection }),
    maxAttempts: action.max_attempts,
    timeoutMs: action.timeout_ms,
  });
  report(run.name, "results", stringify(result));
}

/** @param {Run} run @param {string} name @param {Action} action */
async function wait(run, name, { types, hours, filter, without_tenant }) {
  const options = { timeoutMs: hours * HOUR, filter, withoutTenant: without_tenant };
  const event = await run.message.waitForEvent(name, types ?? signalled, run.name, options);

  report(run.name, "heard", event?.type);
  report(run.name, "results", stringify(event?.data ?? null));
}

/** @param {Run} run @param {string} name @param {Action} action */
async function waitUntil(run, name, { result, hours, gate = run.name }) {
  const check = () => {
    const value = isReleased(gate) && toValue(result);
    report(run.name, "effects", name);
    return value;
  };

  const options = { timeoutMs: hours * HOUR };
  const found = await run.message.waitUntil(name, check, signalled, run.name, options);
  report(run.name, "results", stringify(found));
}

/** @param {Run} run @param {string} name @param {Action} action */
async function callChild(run, name, { child, detached }) {
  const output = await run.message.call(name, kind, child, { detached });
  report(run.name, "results", stringify(output));
}

/** @param {Run} run @param {string} name @param {Script[]} scripts */
async function mapChildren(run, name, scripts) {
  const children = await run.message.map(name, kind, scripts);
  report(run.name, "effects", `${children.failed} of ${children.length} failed`);

  for await (const entry of children) {
    if (entry instanceof ChildFailed) reportFailure(run.name, entry);
    report(run.name, "results", stringify(entry instanceof ChildFailed ? "failed" : entry));
  }
}

/** @param {Run} run @param {Action[]} actions */
async function transact(run, actions) {
  const connection = await pool.connect();
  try {
    await connection.query("begin");
    await performAll({ ...run, connection }, actions);
    await connection.query("commit");
  } catch (error) {
    await connection.query("rollback");
    throw error;
  } finally {
    connection.release();
  }
}

/** @param {pg.PoolClient} connection @param {string} name @param {Action} action */
async function send(connection, name, { action, value, hours = 0, tenant, key, headers }) {
  const payload = { name, does: [], value: toValue(value) };
  const options = { tenant, key, headers };

  if (action === "record") await single.record(connection, name, payload, options);
  else await kind.enqueue(connection, payload, { ...options, delayMs: hours * HOUR });
}

/** @param {RunningJob | Delivery} message @param {Script} script @returns {Run} */
function begin(message, { name, value }, more = {}) {
  const { tenant, key, headers } = "event" in message ? message.event : message;
  report(name, "runs", {
    attempt: message.attempt,
    idempotency_key: message.idempotencyKey,
    tenant,
    key,
    headers,
    value: stringify(value),
    ...more,
  });

  return { name, message: /** @type {Run["message"]} */ (message) };
}

/** @param {RunningJob<Script>} job */
async function handleJob(job) {
  return await performAll(begin(job, job.arguments), job.arguments.does);
}

/** @param {RunningDelivery<Script>} delivery */
async function handleDelivery(delivery) {
  const { data, type } = delivery.event;
  const run = begin(delivery, data, { type, is_replay: delivery.isReplay });
  return await performAll(run, data.does);
}

/** @param {RunningBatch<Script>} batch */
async function handleBatch(batch) {
  for (const delivery of batch.deliveries) {
    const { data } = delivery.event;
    const run = begin(delivery, data, { batch: batch.deliveries.length });
    await performAll(run, data.does).catch((error) => batch.fail(delivery, error));
  }

  for (const delivery of batch.deliveries) {
    const { name, batch_does } = delivery.event.data;
    const message = /** @type {Run["message"]} */ (delivery);
    await performAll({ name, message, batch }, batch_does);
  }
}

const app = new App({ strict: true, continueAfterRollback: isReleased("continue") });
const signalled = app.event("test.signal");
app.event("test.card.declined");
const single = app.event("test.single", { data: script });
const batched = app.event("test.batched", { data: script });
const both = app.event("test.both", { data: script });

const kind = app.job("test.job", { ...POLICY, arguments: script }, handleJob);
app.job("test.brief", { ...POLICY, arguments: script, timeoutMs: 1000 }, handleJob);
app.subscription("test.deliveries", [single, both], POLICY, handleDelivery);
app.batchSubscription("test.batches", [batched, both], { ...POLICY, batch: 10 }, handleBatch);

if (isReleased("rehearse")) {
  const { findings } = await app.rehearse({ concurrency: 50 });
  const affected = findings.flatMap(({ jobIds }) => jobIds);
  report("", "affected", affected);
} else {
  const graceMs = Number(process.env.CONFORMANCE_GRACE_MS);
  await app.run({ concurrency: 50, migrate: false, graceMs });
}
