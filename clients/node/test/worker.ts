// Workers against a real server.

import assert from "node:assert/strict";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import {
  type Delivery,
  Discard,
  ExactNumber,
  type Job,
  Retry,
  Snooze,
  Worker,
  type WorkerOptions,
} from "../src/index.js";
import { db, inbox, kill, postrider, recorder, rows, server, start, until } from "./server.js";

let logged = "";

function newWorker(options: WorkerOptions = {}): Worker {
  const log = (line: string) => {
    logged += `${line}\n`;
  };
  return new Worker({ ...server, logger: { warn: log, error: log }, ...options });
}

function serve(t: TestContext, worker: Worker): void {
  const serving = worker.serve();
  t.after(() => {
    worker.stop();
    return serving;
  });
}

/** Declares a kind, and enqueues jobs whose arguments count from 0. */
async function enqueue(kind: string, length: number, flags = ""): Promise<number[]> {
  postrider(`jobs declare ${kind} --sink pull ${flags}`.trim());
  const jobs = Array.from({ length }, (_, index) => ({ kind, arguments: index }));
  return (await recorder.enqueueMany(db, jobs)).map((job) => job.id);
}

function ends(job: unknown, state: string, attempt = 1, error: string | null = null) {
  const query = `select state::text, attempt, last_error from job_history where id = ${job}`;
  return until(() => rows(query), [[state, attempt, error]]);
}

function becomesPending(job: unknown, { attempt = 0, dueInHours = 0 } = {}) {
  const query = `select attempt, (extract(epoch from due_at - now()) / 3600)::int from job
    where id = ${job} and state = 'pending'`;
  return until(() => rows(query), [[attempt, dueInHours]]);
}

async function hang({ signal }: Job): Promise<void> {
  await once(signal, "abort");
  signal.throwIfAborted();
}

test("a handler chooses the outcome", async (t) => {
  const retry = new Retry("x", { delayMs: 3_600_000 });
  const errors = [null, new TypeError("\ud800"), new Discard("no"), retry, new Snooze(7_200_000)];
  const jobs = await enqueue("outcomes", 5, "--max-attempts 2 --backoff 10ms");
  const worker = newWorker().job<number>("outcomes", (job) => {
    if (errors[job.arguments]) throw errors[job.arguments];
  });
  serve(t, worker);
  await ends(jobs[0], "completed");
  await ends(jobs[1], "discarded", 2, "TypeError: \ufffd");
  await ends(jobs[2], "discarded", 1, "no");
  await becomesPending(jobs[3], { attempt: 1, dueInHours: 1 });
  await becomesPending(jobs[4], { attempt: 0, dueInHours: 2 });
});

test("events arrive in order and intact, and replays are marked", async (t) => {
  postrider("subscriptions create paid --type order.paid --sink pull --in-order block");
  const data = [2n ** 70n, new ExactNumber("19.99000000000000000001")];
  const sent = await recorder.record(db, "order.paid", "a", data, { headers: { x: "y" } });
  const body = Buffer.from([0, 255]);
  await recorder.record(db, "order.paid", "a", undefined, { body, contentType: "image/png" });
  const seen: Delivery[] = [];
  const worker = newWorker().subscription("paid", (delivery) => seen.push(delivery));
  serve(t, worker);
  await until(() => seen.length, 2);
  await until(() => rows(`select id from job where event_seq = ${seen[1]?.event.seq}`), []);
  postrider("replay --subscription paid --since beginning");
  await until(() => seen.length, 4);
  const [first, second, again] = seen;
  assert.ok(first && second && again);
  assert.deepEqual(first.event, { ...first.event, id: sent, data, headers: { x: "y" } });
  assert.deepEqual([second.event.body, second.event.contentType], [body, "image/png"]);
  assert.deepEqual([first.isReplay, again.isReplay, again.event], [false, true, first.event]);
  const results = [];
  await db.query("begin");
  for (const { event, replayId } of [first, first, again, again]) {
    results.push(await inbox.firstTime(db, event, { replay: replayId }));
  }
  await db.query("commit");
  assert.deepEqual(results, [true, false, true, false]);
});

test("a lease is extended until the job is cancelled or times out", async (t) => {
  const [slow] = await enqueue("slow", 1, "--max-attempts 1 --timeout-ms 50");
  const [long] = await enqueue("long", 1);
  serve(t, newWorker().job("slow", hang).job("long", hang));
  await ends(slow, "discarded", 1, "timed out after 50 ms");
  const extended = "select expires_at > started_at + '31 s' from session where name = 'pull long'";
  await until(() => rows(extended), [[true]]);
  postrider(`jobs cancel ${long}`);
  await ends(long, "cancelled", 1, "the job was cancelled, timed out or lost its lease");
});

test("SIGTERM finishes the running jobs and starts no more", async () => {
  const jobs = await enqueue("stopping", 3);
  let started = 0;
  const handle = () => {
    if (++started === 2) process.kill(process.pid, "SIGTERM");
    return once(process, "SIGTERM");
  };
  await newWorker().job("stopping", handle, { concurrency: 2 }).run();
  await ends(jobs[0], "completed");
  await ends(jobs[1], "completed");
  await becomesPending(jobs[2]);
});

test("a job that outlasts the grace period uses no attempt", async () => {
  const [id] = await enqueue("unfinished", 1);
  const worker = newWorker({ graceMs: 0 });
  worker.job("unfinished", (job) => {
    worker.stop();
    return hang(job);
  });
  await worker.serve();
  await becomesPending(id);
});

test("an outage ends only attempts whose lease expires", async (t) => {
  const [id] = await enqueue("outage", 1);
  await enqueue("expiring", 1);
  const started = new Set();
  const handle = (job: Job) => {
    started.add(job.kind);
    return job.kind === "expiring" ? hang(job) : until(() => /pull outage/.test(logged), true);
  };
  serve(t, newWorker().job("outage", handle));
  serve(t, newWorker({ leaseMs: 1_000, graceMs: 0 }).job("expiring", handle, { concurrency: 1 }));
  await until(() => started.size, 2);
  await kill();
  await until(() => logged.includes("cannot acknowledge"), true);
  await until(() => logged.includes("expiring is interrupted"), true);
  await start();
  await ends(id, "completed");
  await ends((await recorder.enqueue(db, "outage")).id, "completed");
});

test("misconfiguration is reported", async () => {
  const worker = newWorker().job("mail", hang);
  assert.throws(() => worker.job("mail", hang), /already has a handler/);
  assert.throws(() => worker.job("other", hang, { concurrency: 0 }), { field: "concurrency" });
  assert.throws(() => newWorker({ url: new URL(server.url).host }), { field: "url" });
  await assert.rejects(worker.serve(), { name: "RejectedError", message: /--sink pull/ });
  await assert.rejects(newWorker({ token: "wrong" }).job("mail", hang).serve(), { code: "401" });
});
