// Workers against a real server.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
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
import { PACKAGE, startPulling } from "./processes.js";
import {
  connectionString,
  db,
  inbox,
  kill,
  postrider,
  recorder,
  rows,
  schema,
  server,
  start,
  until,
} from "./server.js";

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
  const query = `select state::text, attempt, split_part(last_error, e'\\n', 1)
    from job_history where id = ${job}`;
  return until(() => rows(query), [[state, attempt, error]]);
}

function becomesPending(job: unknown, { attempt = 0, dueInHours = 0 } = {}) {
  const query = `select attempt, (extract(epoch from due_at - now()) / 3600)::int from job
    where id = ${job} and state = 'pending'`;
  return until(() => rows(query), [[attempt, dueInHours]]);
}

async function hang({ signal }: { signal: AbortSignal }): Promise<void> {
  await once(signal, "abort");
  signal.throwIfAborted();
}

test("a delivery knows its last attempt, and is warned once that it has no log", async (t) => {
  postrider("types declare parcel.lost --external");
  postrider(
    "subscriptions create parcels --type parcel.lost --sink pull --max-attempts 2 --backoff 10ms",
  );
  await recorder.record(db, "parcel.lost", "order:7", {});

  const seen: unknown[] = [];
  const worker = newWorker().subscription("parcels", (delivery) => {
    delivery.log?.("trying");
    seen.push(delivery.isLastAttempt);
    throw new Retry("busy");
  });
  serve(t, worker);

  await until(() => seen.length, 2);
  assert.deepEqual(seen, [false, true]);
  assert.equal(logged.match(/`parcels` calls `log`, which stores nothing in a worker/g)?.length, 1);
});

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

test("a pulled job knows its last attempt, and has no steps", async (t) => {
  const [id] = await enqueue("stepless", 1, "--max-attempts 2 --backoff 1ms");
  const seen: unknown[] = [];
  const worker = newWorker().job("stepless", (job) => {
    seen.push(job.isLastAttempt);
    // @ts-expect-error Only the jobs of an app have steps.
    return job.step("first", () => {});
  });
  serve(t, worker);
  const error = "TypeError: a worker over HTTP has no steps; run this handler in an `App`";
  await ends(id, "discarded", 2, error);
  assert.deepEqual(seen, [false, true]);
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
  serve(t, newWorker({ name: "long" }).job("slow", hang).job("long", hang));
  await ends(slow, "discarded", 1, "timed out after 50 ms");
  const extended = "select expires_at > started_at + '31 s' from session where name = 'long'";
  await until(() => rows(extended), [[true]]);
  postrider(`jobs cancel ${long}`);
  await ends(long, "cancelled", 1, "the job was cancelled or lost its lease");
});

test("a handler has its subscription's timeout unless it sets one", async (t) => {
  postrider("types declare clock.struck --external");
  for (const name of ["timed.batch", "timed.own", "timed.plain"]) {
    const flags = "--type clock.struck --sink pull --timeout-ms 50 --max-attempts 1";
    postrider(`subscriptions create ${name} ${flags}`);
  }
  await recorder.record(db, "clock.struck", "a");

  const worker = newWorker()
    .batchSubscription("timed.batch", hang, { batch: 2 })
    .subscription("timed.own", hang, { timeoutMs: 70 })
    .subscription("timed.plain", hang);
  serve(t, worker);

  const errors = `select split_part(last_error, E'\\n', 1) from job_history
    join subscription s on s.id = subscription_id where s.name ^@ 'timed.' order by s.name`;
  const expected = [50, 70, 50].map((ms) => [`timed out after ${ms} ms`]);
  await until(() => rows(errors), expected);
});

test("an unhandled rejection fails only its job", async (t) => {
  // The test runner listens, which would leave the rejection to it.
  for (const listener of process.listeners("unhandledRejection")) {
    process.off("unhandledRejection", listener);
    t.after(() => process.on("unhandledRejection", listener));
  }

  const [guilty, healthy] = await enqueue("stray", 2, "--max-attempts 1");
  const worker = newWorker().job<number>("stray", async (job) => {
    if (job.id === healthy) return until(() => logged.includes("Error: astray"), true);

    void Promise.reject(new Error("astray"));
    await once(job.signal, "abort");
  });
  serve(t, worker);

  const error = `job ${guilty} of stray caused an unhandled rejection: Error: astray`;
  await ends(guilty, "discarded", 1, `UnhandledError: ${error}`);
  await ends(healthy, "completed");
});

test("a handler that exits fails only its job", async (t) => {
  const [healthy, finished, guilty] = await enqueue("exiting", 3, "--max-attempts 1");
  const script = `
    import { Worker } from ${PACKAGE};

    let started = 0;
    await new Worker().job("exiting", async (job) => {
      started++;
      if (job.id === ${healthy}) await new Promise(() => {});
      if (job.id === ${finished}) return;

      do await new Promise(setImmediate);
      while (started < 3);
      process.exit(3);
    }).run();`;

  assert.match(await startPulling(t, script).ends(), /^3: /);

  const error = `Error: job ${guilty} of exiting ended the worker's process with the exit code 3`;
  await ends(guilty, "discarded", 1, error);
  await ends(finished, "completed");
  await becomesPending(healthy);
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

test("a handler that ignores a stop keeps its job until it ends", async () => {
  const [id] = await enqueue("stubborn", 1);
  const [worker, gate] = [newWorker({ graceMs: 0 }), new AbortController()];
  worker.job("stubborn", () => {
    worker.stop();
    return once(gate.signal, "abort");
  });
  await worker.serve();
  assert.deepEqual(await rows(`select state::text from job where id = ${id}`), [["running"]]);
  gate.abort();
  await becomesPending(id);
});

test("an outage ends only ordered attempts whose lease expires", async (t) => {
  const [id] = await enqueue("outage", 1);
  await enqueue("expiring", 1, "--lanes subscription --running 1");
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

  const failedPulls = logged.split("\n").filter((line) => line.startsWith("cannot pull outage"));
  assert.deepEqual(failedPulls, [...new Set(failedPulls)]);
});

test("one session gets internal types and stores outputs", async () => {
  postrider("types declare fraud.flagged");
  postrider("subscriptions create risk --type fraud.*");
  const token = postrider("tokens create risk --role consumer --handles risk").trim();
  const [first] = await enqueue("outputs", 120);
  await recorder.record(db, "fraud.flagged", "customer:7");
  const worker = newWorker({ token, storeOutputs: true })
    .subscription("risk", ({ event }) => event.subject)
    .job("outputs", (job) => job.arguments || "x".repeat(300_000), { concurrency: 100 });
  const serving = worker.serve();
  const ours = `from job_history h join session s on s.id = session_id where h.id >= ${first}`;
  await until(() => rows(`select count(*)::int ${ours}`), [[121]]).finally(() => worker.stop());
  await serving;
  const [note, ...outputs] = (await rows(`select output ${ours} order by h.id`)).flat();
  assert.deepEqual(Object.keys(note ?? {}), ["output_not_stored"]);
  assert.deepEqual(outputs, [...Array.from({ length: 119 }, (_, n) => n + 1), "customer:7"]);
  const sessions = await rows(
    `select distinct on (s.id) split_part(s.name, ':', 2), end_reason ${ours}`,
  );
  assert.deepEqual(sessions, [[`${process.pid} node`, "stopped"]]);
});

test("a job is retried only once its handler is stuck", async (t) => {
  const [late] = await enqueue("late", 1, "--timeout-ms 50");
  const [last] = await enqueue("last", 1, "--timeout-ms 50 --max-attempts 1");
  const [stuck] = await enqueue("stuck", 1, "--timeout-ms 50 --backoff 1h");
  const gate = new AbortController();
  const wait = () => once(gate.signal, "abort");
  serve(t, newWorker().job("late", wait).job("last", wait));
  serve(t, newWorker({ stuckAfterMs: 100 }).job("stuck", wait));
  await becomesPending(stuck, { attempt: 1, dueInHours: 1 });
  await ends(last, "discarded", 1, "timed out after 50 ms, and did not stop");
  const renewed = `select s.expires_at > claimed_at + '31 s' from job j
    join lease l on token = lease_token join session s on s.id = session_id where j.id = ${late}`;
  await until(() => rows(renewed), [[true]]);
  gate.abort();
  await ends(late, "completed");
});

test("a blocked event loop keeps its lease", async (t) => {
  const [id] = await enqueue("blocking", 1, "--max-attempts 1");
  // The second change cannot come from a request that began before the loop was blocked.
  const untilRenewedTwice = `do $$ declare ends timestamptz[]; begin
    while coalesce(cardinality(ends), 0) < 3 loop
      perform pg_sleep(0.05);
      ends := array(select unnest(ends) union
        select expires_at from "${schema.replaceAll('"', '""')}".session where name = 'blocking');
    end loop; end $$`;
  const block = () =>
    execFileSync("psql", [connectionString, "-c", untilRenewedTwice], { timeout: 60_000 });
  serve(t, newWorker({ leaseMs: 6_000, name: "blocking" }).job("blocking", block));
  await ends(id, "completed");
});

test("a worker whose session was lost interrupts and goes on", async (t) => {
  const [id] = await enqueue("lost", 1);
  const handle = async (job: Job) => {
    if (job.attempt > 1) return;
    const lose = "update session set ended_at = now(), end_reason = 'lost' where name = 'lost'";
    await Promise.all([hang(job), db.query(lose)]);
  };
  serve(t, newWorker({ name: "lost" }).job("lost", handle, { concurrency: 1 }));
  await until(
    () => rows(`select state::text, attempt from job_history where id = ${id}`),
    [["completed", 2]],
  );
});

test("misconfiguration is reported", async () => {
  const worker = newWorker().job("mail", hang);
  assert.throws(() => worker.job("mail", hang), /already has a handler/);
  assert.throws(() => worker.job("other", hang, { concurrency: 0 }), { field: "concurrency" });
  assert.throws(() => newWorker({ url: new URL(server.url).host }), { field: "url" });
  await assert.rejects(worker.serve(), { name: "RejectedError", message: /--sink pull/ });
  await assert.rejects(newWorker({ token: "wrong" }).job("mail", hang).serve(), { code: "401" });
});

test("a value that is not stored is warned of once, unless `storeOutputs` is false", async (t) => {
  for (const [kind, options, warnings] of [
    ["unasked", {}, 1],
    ["unwanted", { storeOutputs: false }, 0],
  ] as const) {
    const ids = await enqueue(kind, 2);
    serve(
      t,
      newWorker(options).job(kind, () => 7),
    );

    await until(() => rows(`select id from job where id in (${ids})`), []);
    assert.equal(logged.split(`\`${kind}\` returns is dropped`).length - 1, warnings);
  }
});
