// What the source around an `await` says about an error there, and how a suspension ends a run.

import "../src/index.js";
import assert from "node:assert/strict";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import type { JobLine } from "../src/app/received.js";
import { Run } from "../src/app/run.js";
import type { RunningJob } from "../src/index.js";
import { enclosureAt } from "../src/source-reader/enclosure.js";
import { Requests } from "../src/steps/requests.js";

/** Each function's body, with the number of its catches and whether it frees something. */
const BODIES: [string, number, boolean][] = [
  ["await it", 0, false],
  ["try { await it } catch {}", 1, false],
  ["try { try { if (a) { await it } } catch (e) {} } catch ({ code }) {}", 2, false],
  ["try { await it } finally {}", 0, true],
  ["try { await it } catch (e) {} finally {}", 1, true],
  ["try {} catch (e) { await it } finally {}", 0, true],
  ["try {} catch (e) { await it }", 0, false],
  ["try {} finally { await it }", 0, false],
  ["try {} finally {} try { await it } catch {} try {} finally {}", 1, false],
  ["try { a('}', \"{\", /[/}]/, 1 / 2); /* } */ // }\n await it / 2 } catch {}", 1, false],
  [`try { a(\`}\${b({}, \`{\`)}\${await it}\`) } catch {}`, 1, false],
  ["await using a = b(); try { await it } catch {}", 1, true],
  ["for await (const a of b) { try { await it } catch {} }", 1, true],
  ["for await (const a of b) await it", 0, true],
  ["try { await it } catch {} a.release()", 1, true],
  ["try { await it } catch (e) { throw e } a.release()", 1, false],
  ["await it().catch(undo)", 1, true],
  ["await it.all(a.map((a) => locked(async () => b(a))))", 0, true],
  ["await it().then(() => 1).catch(() => 2)", 1, false],
  ["for await (const a of await it) {}", 0, false],
  ["await it.waitUntil('a', () => b)", 0, false],
  ["await it.map(a, b, c.filter((d) => d)).catch(undo)", 1, false],
  ["await it.call('a', b, c).catch(undo)", 1, false],
  ["await it.call(this, a, b).catch(undo)", 1, true],
  ["await it().finally(free)", 0, true],
  ["await it.transaction(async (tx) => a(tx))", 0, true],
  ["await it(1)\n a.finally(free)", 0, false],
];

test("the clauses around an await are found", () => {
  for (const [body, catches, hasCleanup] of BODIES) {
    const source = `async ({ job }) => { ${body} }); } catch {} finally {}`;
    const found = enclosureAt(source, source.indexOf("await it"));

    assert.deepEqual([found?.catches.length, found?.hasCleanup], [catches, hasCleanup], body);
  }
});

test("a source that does not fit the stack trace says nothing", () => {
  assert.equal(enclosureAt("async () => { await it }", 3), undefined);
  assert.equal(enclosureAt("async () => { await it ) }", 14), undefined);
});

type Handler = (job: RunningJob) => unknown;

const seen: string[] = [];
const warnings: string[] = [];
const lock = { close: () => void seen.push("freed") };

async function compensates(job: RunningJob): Promise<void> {
  try {
    await job.sleep("nap", 1);
  } catch (error) {
    seen.push("caught");
    throw error;
  }
}

const locked = (job: RunningJob, work: typeof compensates) => work(job).finally(lock.close);

/** Runs a handler whose sleep suspends it, and returns what it has done then. */
async function suspend(handler: Handler): Promise<string> {
  const requests: Requests = new Requests((line) => {
    const { call } = JSON.parse(line);
    setImmediate(() => requests.take({ type: "reply", call, result: "suspended" }));
  });

  const shared = {
    schema: "",
    mainUrl: "",
    handlers: new Map([["naps", { call: handler, written: handler }]]),
    hooks: [],
    logger: { warn: (line: string) => warnings.push(line), error: assert.fail },
    requests,
    onStrayError: () => assert.fail(),
  };

  const run = new Run({ type: "job", id: 1, kind: "naps", tick_at: null } as JobLine, shared, 0);
  await new Promise((resolve) => run.perform(resolve));
  return seen.splice(0).join();
}

test("a suspension frees what a stack trace does not show", async () => {
  const pause = (job: RunningJob) => job.sleep("nap", 1).then(lock.close).finally(lock.close);

  const handlers: Handler[] = [
    (job) => compensates(job).finally(lock.close),
    (job) => locked(job, () => compensates(job)),
    async (job) => void (await locked(job, compensates)),
    async (job) => {
      const work = compensates(job).finally(lock.close);
      await work;
    },
    async (job) => void (await pause(job).catch(() => {})),
    async (job) => {
      try {
        await job.sleep("nap", 1);
      } catch {
        lock.close();
      }
    },
  ];

  for (const handler of handlers) assert.match(await suspend(handler), /freed/, `${handler}`);
});

test("a catch in a function that is called by its name sees no suspension", async () => {
  const service = {
    async run(job: RunningJob) {
      await Promise.all([job].map(compensates));
    },
  };

  const handlers: Handler[] = [
    compensates,
    (job) => job.sleep("nap", 1).catch(() => seen.push("caught")),
    (job) => compensates(job).catch(() => seen.push("caught")),
    (job) => service.run(job),
    service.run.bind(service),
    (job) => {
      return compensates(job);
    },
  ];

  for (const handler of handlers) assert.equal(await suspend(handler), "", `${handler}`);
});

test("a catch whose source cannot be read gets the suspension, and the log warns", async () => {
  // As under tsx, no file has the code that runs.
  const pay = runInThisContext(
    "(async function pay(job, seen) { try { await job.sleep('nap', 1) } catch { seen.push('caught') } })",
    { filename: "payment.ts" },
  );

  assert.equal(await suspend(async (job) => void (await pay(job, seen))), "caught");
  assert.match(`${warnings.at(-1)}`, /any `catch` of pay in payment.ts gets the error Suspended/);
});
