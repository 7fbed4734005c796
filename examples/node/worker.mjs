// @ts-check
// Pulls jobs over HTTP and runs them. Needs Node 20. See ../../docs/workers.md.

import { realpathSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const SERVER = (process.env.POSTRIDER_URL ?? "http://127.0.0.1:8340").replace(/\/+$/, "");
const TOKEN = process.env.POSTRIDER_TOKEN;
const LEASE_MS = 30_000;
// A pull is never abandoned, since it may already have leased a job. Short pulls keep stops quick.
const POLL_MS = 2_000;

/**
 * @typedef {{
 *   id: number, kind: string, arguments: any, attempt: number, tenant: string,
 *   key: string | null, tick_at: string | null, receipt: string, timeout_ms: number,
 * }} Job
 * @typedef {(job: Job, signal: AbortSignal) => Promise<void>} Handler
 */

/** Discards the job. Any other error causes a retry. */
export class PermanentError extends Error {}

/** The server rejected a request, for example because the token was revoked. */
class RejectedError extends Error {}

/**
 * Your code. Pass `signal` on: it aborts when the job must stop.
 * @type {Handler}
 */
async function handle(job, signal) {
  if (job.arguments.order_id === undefined) throw new PermanentError("order_id is missing");
  await sleep(100, undefined, { signal });
  console.log(`sent the receipt for order ${job.arguments.order_id}`);
}

/**
 * Returns the response, or null if the request should be repeated later.
 * @type {(path: string, body: object) => Promise<any>}
 */
async function post(path, body) {
  const headers = new Headers({ "Content-Type": "application/json" });
  if (TOKEN) headers.set("Authorization", `Bearer ${TOKEN}`);
  const url = new URL(`${SERVER}/v1/${path}`);
  const request = { method: "POST", headers, body: JSON.stringify(body) };
  try {
    const response = await fetch(url, { ...request, signal: AbortSignal.timeout(10_000) });
    if (response.ok) return await response.json();
    const problem = `${response.status} ${await response.text()}`;
    const isTemporary = response.status >= 500 || [408, 429].includes(response.status);
    throw isTemporary ? new Error(problem) : new RejectedError(`${path}: ${problem}`);
  } catch (error) {
    if (error instanceof RejectedError) throw error;
    console.warn(`${path} failed: ${error}`);
    return null;
  }
}

/**
 * Submits a receipt, retrying for half a lease. Returns whether it was accepted.
 * @type {(action: string, job: Job, fields?: object) => Promise<boolean>}
 */
async function report(action, job, fields) {
  const deadline = performance.now() + LEASE_MS / 2;
  while (performance.now() < deadline) {
    const results = await post(`pull/${action}`, { receipts: [job.receipt], ...fields });
    if (results) return results[0] === "taken";
    await sleep(1_000);
  }
  return false;
}

/**
 * Extends a job's lease. Rejects when the job must stop or `signal` aborts.
 * @type {(job: Job, signal: AbortSignal) => Promise<never>}
 */
async function keepLease(job, signal) {
  do {
    await sleep(POLL_MS, undefined, { signal });
  } while (await report("extend", job, { lease_ms: LEASE_MS }));
  throw new Error("the job was cancelled or its lease was lost");
}

/**
 * Runs a job and reports its outcome.
 * @type {(job: Job, handler: Handler) => Promise<void>}
 */
async function processJob(job, handler) {
  const attempt = new AbortController();
  const timer = setTimeout(() => attempt.abort(new Error("Timeout exceeded")), job.timeout_ms);
  keepLease(job, attempt.signal).catch((error) => attempt.abort(error));
  try {
    await handler(job, attempt.signal);
  } catch (thrown) {
    const cause = attempt.signal.reason ?? thrown;
    console.error(`job ${job.id} failed:`, cause);
    // Cutting bytes cannot leave half of a surrogate pair, which the server would reject.
    const error = Buffer.from(String(cause)).toString("utf8", 0, 2000);
    await report("refuse", job, { error, permanent: thrown instanceof PermanentError });
    return;
  } finally {
    clearTimeout(timer);
    attempt.abort();
  }
  if (!(await report("acknowledge", job))) {
    console.warn(`job ${job.id} was not acknowledged and may run again`);
  }
}

/**
 * Runs jobs until SIGTERM or Ctrl-C, then finishes them. A second signal exits at once.
 * @type {(kind: string, handler: Handler, concurrency?: number) => Promise<void>}
 */
export async function run(kind, handler, concurrency = 4) {
  let stopping = false;
  const stop = () => {
    if (stopping) process.exit(130);
    stopping = true;
    console.warn("stopping after the running jobs");
  };
  const slot = async () => {
    try {
      while (!stopping) {
        const jobs = await post(`kinds/${kind}/pull`, { lease_ms: LEASE_MS, wait_ms: POLL_MS });
        if (jobs === null) await sleep(POLL_MS);
        else if (jobs.length > 0) await processJob(jobs[0], handler);
      }
    } finally {
      stopping = true;
    }
  };
  process.on("SIGTERM", stop).on("SIGINT", stop);
  console.log(`pulling ${kind} from ${SERVER}`);
  for (const result of await Promise.allSettled(Array.from({ length: concurrency }, slot))) {
    if (result.status === "rejected") throw result.reason;
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  await run("mail.receipt", handle).catch((error) => {
    console.error(String(error));
    process.exitCode = 1;
  });
}
