// Failed attempts reach Sentry, and a worker process sends its events and spans before it exits.
//
// The SDK is a stand-in, or with POSTRIDER_TEST_LONG the real one from `toolchains/sentry`.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Scope } from "../src/handlers/scope.js";
import { SentryReporter } from "../src/handlers/sentry.js";
import { App, Discard, type Job, type SentrySdk, Worker } from "../src/index.js";
import { PACKAGE, startPulling, workshop } from "./processes.js";
import * as standIn from "./sentry-stand-in.js";
import { db, postrider, recorder, rows, server, until } from "./server.js";
import { installOnce, TOOLCHAINS } from "./tools.js";

const COMMAND = fileURLToPath(new URL("../src/command.js", import.meta.url));
const BURST = 80;

interface Event {
  tags: Record<string, string>;
  fingerprint?: string[];
  exception: { values: { type: string; value: string; stacktrace?: object }[] };
}

async function sdkUrl(): Promise<string> {
  if (!process.env.POSTRIDER_TEST_LONG) return import.meta.resolve("./sentry-stand-in.js");

  const modules = await installOnce(join(TOOLCHAINS, "sentry"));
  return pathToFileURL(createRequire(modules).resolve("@sentry/node")).href;
}

/** Starts a receiver. Returns its events, and the first lines of a worker that reports to it. */
async function receiver(t: TestContext) {
  const events: Event[] = [];
  const listener = createServer(async (request, response) => {
    const items = (await text(request)).split("\n").filter((line) => line.includes('"exception":'));
    events.push(...items.map((item) => JSON.parse(item)));
    response.end("{}");
  });

  await once(listener.listen(0, "127.0.0.1"), "listening");
  t.after(() => listener.close());

  const { port } = listener.address() as AddressInfo;
  const setUp = `
    import { once } from "node:events";
    import * as Sentry from ${JSON.stringify(await sdkUrl())};
    import { App, Discard, Snooze, Worker } from ${PACKAGE};

    Sentry.init({ dsn: "http://key@127.0.0.1:${port}/1" });
    const hang = ({ signal }) => once(process, "never", { signal });`;

  return { events, setUp };
}

/** Describes each event by its handler, attempt and error. */
function summaries(events: Event[]): string[] {
  const summary = ({ tags, exception }: Event) => {
    const { type, value } = exception.values.at(-1) ?? assert.fail();
    const name = tags["postrider.kind"] ?? tags["postrider.subscription"];
    return `${name} ${tags["postrider.attempt"]} ${type}: ${value}`;
  };

  return events.map(summary).sort();
}

const SHOP = `
  import * as otel from ${JSON.stringify(import.meta.resolve("@opentelemetry/sdk-trace-node"))};

  const exporter = {
    export(spans, done) {
      for (const { name } of spans) console.log("exported", name);
      done({ code: 0 });
    },
  };
  const processor = new otel.BatchSpanProcessor(exporter, { scheduledDelayMillis: 3_600_000 });
  new otel.NodeTracerProvider({ spanProcessors: [processor] }).register();

  export const app = new App({ sentry: Sentry });
  const [single, twice] = [{ maxAttempts: 1 }, { maxAttempts: 2, backoff: "1ms" }];
  const constant = new RangeError("always the same");

  app.around((message, next) => (message.kind === "hooked" ? JSON.parse("") : next()));
  app.job("hooked", single, () => {});

  app.job("fails", twice, () => {
    Sentry.setTag("own", "of fails");
    throw new TypeError("no address");
  });
  app.job("constant", twice, () => Promise.reject(constant));
  app.job("step", twice, (job) =>
    job.step("a", () => Promise.reject(constant), { maxAttempts: 2 }));
  app.job("reports", twice, () => {
    const error = new Error("reported by the handler");
    Sentry.captureException(error);
    throw error;
  });

  app.job("times-out", { ...single, timeoutMs: 50 }, hang);
  app.job("recovers", { ...single, timeoutMs: 50 }, (job) => hang(job).catch(() => {}));
  app.job("rejects", single, () => void Promise.reject(new Error("lost")));
  app.job("throws", single, (job) => {
    setImmediate(() => assert(false));
    return hang(job);
  });
  app.job("late", () => void once(process, "SIGWINCH").then(() => late()));

  app.job("snoozes", () => Promise.reject(new Snooze(3_600_000)));
  app.job("sleeps", (job) => job.sleep("nap", 3_600_000));
  app.job("outlasts", (job) => (console.log("outlasts has started"), hang(job)));

  app.event("viewed");
  app.batchSubscription("index", "viewed", { batch: 100, ...single }, ({ deliveries, fail }) => {
    if (deliveries.length === 2) throw new Error("as a whole");
    for (const each of deliveries) fail(each, constant);
  });`;

test("each failed attempt of an app reaches Sentry once", async (t) => {
  const { events, setUp } = await receiver(t);
  const { write, start, enqueue, fate, has, db } = await workshop(t);
  write("shop.mjs", setUp + SHOP);

  const worker = start(t, process.execPath, COMMAND, "shop.mjs", "--processes=1", "--grace=0");
  await worker.says("handling");

  // One at a time, so that equal events follow each other.
  const ids = new Map<string, number>();
  for (const kind of [
    "fails",
    "constant",
    "step",
    "reports",
    "hooked",
    "times-out",
    "rejects",
    "throws",
  ]) {
    ids.set(kind, await enqueue(kind, { card: "secret" }));
    await fate(ids.get(kind) ?? 0, "discarded");
  }

  await fate(await enqueue("recovers"), "completed");
  await fate(await enqueue("late"), "completed");
  process.kill(-worker.pid, "SIGWINCH");
  await worker.says("after its end");

  for (const kind of ["snoozes", "sleeps", "outlasts"]) await enqueue(kind);
  await has("select count(*)::int from job where due_at > now() + '30 min'", [[2]]);
  await worker.says("outlasts has started");

  for (const count of [2, BURST]) {
    const record = `select record('viewed', 'secret', '"secret"') from generate_series(1, $1)`;
    await db.query(record, [count]);
    await has("select from owed union all select from job where event_seq is not null", []);
  }

  worker.child.kill("SIGTERM");
  assert.match(await worker.ends(), /^0: .*exported process outlasts/s);

  assert.deepEqual(summaries(events), [
    "constant 1 RangeError: always the same",
    "constant 2 RangeError: always the same",
    "fails 1 TypeError: no address",
    "fails 2 TypeError: no address",
    "hooked 1 SyntaxError: Unexpected end of JSON input",
    ...Array(BURST + 2).fill("index 1 RangeError: always the same"),
    "late 1 ReferenceError: late is not defined",
    "rejects 1 Error: lost",
    "reports 1 Error: reported by the handler",
    "reports 2 Error: reported by the handler",
    "step 1 RangeError: always the same",
    "step 2 RangeError: always the same",
    "throws 1 ReferenceError: assert is not defined",
    "times-out 1 Interrupted: it timed out",
  ]);

  for (const { tags, fingerprint, exception } of events) {
    const kind = tags["postrider.kind"] ?? "";
    if (ids.has(kind)) assert.equal(tags["postrider.job_id"], `${ids.get(kind)}`);
    if (kind !== "times-out") assert.match(JSON.stringify(exception), /shop\.mjs/);

    assert.equal(tags.own, kind === "fails" ? "of fails" : undefined);
    assert.equal(fingerprint, undefined);
  }

  const jobIds = new Set(events.map(({ tags }) => tags["postrider.job_id"]));
  assert.equal(jobIds.size, ids.size + 1 + BURST + 2);
  assert.doesNotMatch(JSON.stringify(events), /secret/);
});

const PULLING = `
  const worker = new Worker({ graceMs: 0, sentry: Sentry });

  worker.job("reported", (job) => {
    if (job.arguments === "fails") throw new Discard("no address");
    if (job.arguments === "snoozes") throw new Snooze(3_600_000);
    if (job.arguments === "rejects") void Promise.reject(new Error("lost"));
    if (job.arguments === "outlasts") console.log("outlasts has started");
    return hang(job);
  });
  worker.job("reported-late", hang);

  await worker.run();
  process.exit();`;

test("each failed attempt over HTTP reaches Sentry once", async (t) => {
  const { events, setUp } = await receiver(t);
  postrider("jobs declare reported --sink pull --max-attempts 1");
  postrider("jobs declare reported-late --sink pull --max-attempts 1 --timeout-ms 50");

  const first = await recorder.enqueue(db, "reported-late");
  for (const role of ["fails", "snoozes", "rejects", "outlasts"]) {
    await recorder.enqueue(db, "reported", role);
  }

  const worker = startPulling(t, setUp + PULLING);
  await worker.says("outlasts has started");
  await until(() => rows(`select count(*)::int from job_history where id >= ${first.id}`), [[3]]);

  worker.child.kill("SIGTERM");
  assert.match(await worker.ends(), /^0: /);
  assert.deepEqual(summaries(events), [
    "reported 1 Discard: no address",
    "reported 1 Error: lost",
    "reported-late 1 Interrupted: timed out after 50 ms",
  ]);
});

/** An SDK in this process, which keeps the tags of its events and sends nothing. */
function collectingSdk() {
  const flush = async () => {};
  const tags: Record<string, unknown>[] = [];
  const captureException = () => standIn.withScope((scope) => tags.push(scope.tags));
  return { tags, sdk: { ...standIn, captureException, flush } as unknown as SentrySdk };
}

test("the report of a delivery over HTTP has the id of its job", async () => {
  postrider("types declare parcel.reported --external");
  postrider("subscriptions create tagged --type parcel.reported --sink pull");
  postrider("subscriptions create tagged-batch --type parcel.reported --sink pull");
  await recorder.record(db, "parcel.reported", "order:7", {});

  const { tags, sdk } = collectingSdk();
  const discard = () => Promise.reject(new Discard("no"));
  const worker = new Worker({ ...server, sentry: sdk, logger: { warn() {}, error() {} } })
    .subscription("tagged", discard)
    .batchSubscription("tagged-batch", discard, { batch: 2 });

  const serving = worker.serve();
  await until(() => tags.length, 2);
  worker.stop();
  await serving;

  const jobs = await rows(`select j.id::text from job_history j
    join subscription s on s.id = j.subscription_id where s.name like 'tagged%'`);
  assert.deepEqual(new Set(tags.map((each) => each["postrider.job_id"])), new Set(jobs.flat()));
});

test("the reports that are dropped while Sentry does not answer are counted in the log", async () => {
  const logged: string[] = [];
  const logger = { warn: (line: string) => logged.push(line), error() {} };
  const { tags, sdk } = collectingSdk();
  const reporter = new SentryReporter(sdk, logger, () => undefined);

  // Nothing is sent within one turn of the event loop.
  for (let id = 0; id < 2_004; id++) {
    const scope = new Scope("job", logger);
    scope.run(() => reporter.hook({ id, kind: "mail" } as Job, async () => {}), assert.fail);
    scope.end();
    const ending = { thrown: new Error("no") };
    scope.conclude({ ending, fault: undefined, interruption: undefined, hasTimedOut: false });
  }
  assert.match(logged.join(), /^over 2000 reports wait for Sentry[^;]*; is it reachable\?$/);

  await reporter.flush();
  assert.equal(tags.length, 2_001);
  assert.deepEqual(logged.slice(1), ["no more reports wait for Sentry; 3 were dropped"]);
});

test("the option `sentry` refuses anything but the SDK", () => {
  assert.throws(() => new App({ sentry: true as never }), { field: "sentry" });
});
