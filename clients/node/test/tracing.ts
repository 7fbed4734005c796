// Traces with the real OpenTelemetry SDK. `sentry.ts` checks that a worker process exports them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import {
  context,
  createTraceState,
  propagation,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  type ReadableSpan,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { type Received, Recorder, Retry, type RunningJob, Snooze, Worker } from "../src/index.js";
import { withTrace } from "../src/recording/opentelemetry.js";
import { Testing } from "../src/testing.js";
import { project } from "./project.js";
import * as shared from "./server.js";

const HOUR = 3_600_000;
const PRODUCER = { traceId: "ab".repeat(16), spanId: "cd".repeat(8), traceFlags: 1 };
const HEADERS = { traceparent: `00-${PRODUCER.traceId}-${PRODUCER.spanId}-01`, tracestate: "a=1" };

/** Runs work below the producer's span, and with baggage, which must stay behind. */
function produce<T>(work: () => T, spanContext = PRODUCER): T {
  const traceState = createTraceState("a=1");
  const traced = trace.setSpanContext(context.active(), { ...spanContext, traceState });
  const baggage = propagation.createBaggage({ user: { value: "secret" } });

  return context.with(propagation.setBaggage(traced, baggage), work);
}

function assertContinues(span: ReadableSpan | undefined, parent = PRODUCER): void {
  assert.equal(span?.kind, SpanKind.CONSUMER);
  assert.equal(span.spanContext().traceId, parent.traceId);
  assert.equal(span.spanContext().traceState?.get("a"), "1");
  assert.equal(span.parentSpanContext?.spanId, parent.spanId);
}

test("a trace", async (t) => {
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
  t.after(() => {
    for (const api of [trace, context, propagation]) api.disable();
  });

  /** Waits for this many spans, and takes them. */
  async function spans(count: number): Promise<ReadableSpan[]> {
    await shared.until(() => exporter.getFinishedSpans().length, count);
    return exporter.getFinishedSpans().splice(0);
  }

  const { schema, db, app, has } = await project(t);
  const [testing, recorder] = [new Testing(app), new Recorder({ schema })];
  const handlers: ((job: Received<RunningJob>) => unknown)[] = [];
  const call = (job: Received<RunningJob<number>>) => handlers[job.arguments]?.(job);
  const work = app.job("work", { maxAttempts: 1 }, call);
  const hurried = app.job("hurried", { maxAttempts: 1, timeoutMs: 50 }, call);
  const [placed, viewed, unheard] = [
    app.event("placed"),
    app.event("viewed"),
    app.event("unheard"),
  ];
  app.subscription("receipts", placed, () => {});
  app.batchSubscription("index", viewed, { batch: 10 }, () => {});

  // The span that is active at the start must be no job's parent.
  await produce(() => app.start(), { ...PRODUCER, traceId: "ef".repeat(16) });

  await t.test("is added by each way to send, unless the caller gives one", async () => {
    const later = { delayMs: HOUR };
    const own = { Traceparent: "the caller's" };

    await produce(async () => {
      await work.enqueue(db, 0, later);
      await work.enqueueMany(db, [0], later);
      await recorder.enqueue(db, "work", 0, { ...later, headers: { via: "recorder" } });
      await recorder.enqueueMany(db, [{ kind: "work", ...later, headers: own }]);
      await unheard.record(db, "a");
      await recorder.recordMany(db, [{ type: unheard.name, subject: "b" }]);

      for (const headers of ["text", ["text"], new Map()] as never[]) {
        await assert.rejects(work.enqueue(db, 0, { headers }), { name: "InvalidError" });
      }
    });
    await work.enqueue(db, 0, later);

    const sent = [...(await testing.enqueued(db)), ...(await testing.recorded(db))];
    assert.deepEqual(
      sent.map((each) => each.headers),
      [HEADERS, HEADERS, { ...HEADERS, via: "recorder" }, own, {}, HEADERS, HEADERS],
    );
  });

  await t.test("continues in a handler, and in the job that it enqueues", async () => {
    const second = handlers.push(() => {}) - 1;
    const first = handlers.push((job) => job.step("next", () => work.enqueue(db, second))) - 1;
    const { id } = await produce(() => work.enqueue(db, first, { key: "secret" }));

    const both = await spans(2);
    const outer = both.find((span) => span.attributes["messaging.message.id"] === `${id}`);
    const inner = both.find((span) => span !== outer);
    assertContinues(outer);
    assertContinues(inner, outer?.spanContext());

    assert.equal(outer?.name, "process work");
    assert.deepEqual(outer.attributes, {
      "messaging.system": "postrider",
      "messaging.operation.name": "process",
      "messaging.operation.type": "process",
      "messaging.destination.name": "work",
      "messaging.message.id": `${id}`,
      "postrider.attempt": 1,
    });
  });

  await t.test("continues in a child, and shows the failed attempt of a step", async () => {
    const fail = () => Promise.reject(new Retry("later", { delayMs: HOUR }));
    const child = handlers.push((job) => job.step("flaky", fail, { maxAttempts: 2 })) - 1;
    const parent = handlers.push((job) => job.call("child", work, child)) - 1;
    await produce(() => work.enqueue(db, parent));

    const both = await spans(2);
    const inner = both.find((span) => span.attributes["error.type"] === "Retry");
    assertContinues(inner, both.find((span) => span !== inner)?.spanContext());
  });

  await t.test("begins anew without a valid header", async () => {
    const headers = { traceparent: HEADERS.traceparent.replace(PRODUCER.spanId, "0".repeat(16)) };
    await work.enqueue(db, -1);
    await work.enqueue(db, -1, { headers });

    for (const span of await spans(2)) assert.equal(span.parentSpanContext, undefined);
  });

  await t.test("continues in a delivery, and is linked from a batch", async () => {
    await produce(() => placed.record(db, "secret", { card: "secret" }));
    const [single] = await spans(1);
    assertContinues(single);
    assert.doesNotMatch(JSON.stringify([single?.name, single?.attributes]), /secret/);

    const event = { type: viewed.name, subject: "page" };
    // A relay may fan the two out one by one, so the handler gets none until both are there.
    await db.query("update subscription set paused_at = now() where name = 'index'");
    await recorder.recordMany(db, [{ ...event, headers: HEADERS }, event]);
    await has("select from owed", []);
    await db.query("update subscription set paused_at = null");

    const [batch] = await spans(1);
    assert.equal(batch?.parentSpanContext, undefined);
    assert.equal(batch?.attributes["messaging.batch.message_count"], 2);
    assert.deepEqual(
      batch.links.map((link) => link.context.spanId),
      [PRODUCER.spanId],
    );
  });

  await t.test("shows failures, but no snooze or suspension", async () => {
    const cases: [typeof work, (job: RunningJob) => unknown, string | undefined][] = [
      [work, () => Promise.reject(new RangeError("secret")), "RangeError"],
      [hurried, (job) => once(process, "never", { signal: job.signal }), "Interrupted"],
      [work, () => Promise.reject(new Snooze(HOUR)), undefined],
      [work, (job) => job.sleep("nap", HOUR), undefined],
      // The `catch` must not run, so this handler never settles.
      [work, (job) => job.sleep("nap", HOUR).catch(() => assert.fail()), undefined],
    ];

    for (const [kind, handler, errorType] of cases) {
      await kind.enqueue(db, handlers.push(handler) - 1);
      const [span] = await spans(1);

      const code = errorType ? SpanStatusCode.ERROR : SpanStatusCode.UNSET;
      assert.deepEqual([span?.status, span?.attributes["error.type"]], [{ code }, errorType]);
    }
  });

  await t.test("continues over HTTP", async (t) => {
    shared.postrider("jobs declare traced --sink pull");
    await produce(() => shared.recorder.enqueue(shared.db, "traced"));

    const worker = new Worker({ ...shared.server, logger: { warn() {}, error: assert.fail } });
    const inside = () => trace.getTracer("shop").startSpan("inside").end();
    const serving = worker.job("traced", inside).serve();
    t.after(() => Promise.all([worker.stop(), serving]));

    const [inner, outer] = await spans(2);
    assertContinues(outer);
    assert.equal(inner?.parentSpanContext?.spanId, outer?.spanContext().spanId);
  });
});

test("a trace adds only headers that are missing, valid and within the limit", () => {
  const names = (given: Record<string, string>, tracestate = "a=1") =>
    Object.keys(withTrace(given, { ...HEADERS, tracestate })).join(" ");

  assert.equal(withTrace({ tracestate: "b=2" }, HEADERS).tracestate, "b=2");
  assert.equal(names({}, "a=1\t2"), "traceparent");
  // The two headers take 83 bytes besides the first value.
  assert.equal(names({ a: "x".repeat(8192 - 83) }), "a traceparent");
  assert.equal(names({ a: "x".repeat(8192 - 82) }), "a");
});
