// A shop written against the Node package: it records, enqueues and works off what it gets.
//
// Needs DATABASE_URL, POSTRIDER_URL and POSTRIDER_TOKEN; the external type `order.placed`; and the
// subscription `ledger` and the job kind `mail`, both with the sink `pull`.

import pg from "pg";
import {
  type Delivery,
  Discard,
  ExactNumber,
  IdTakenError,
  Inbox,
  type Job,
  type NewJob,
  PostriderError,
  parse,
  Recorder,
  RejectedError,
  Retry,
  Snooze,
  stringify,
  UndeclaredTypeError,
  Worker,
} from "postrider-client";

const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();
const recorder = new Recorder({ schema: "postrider" });

/** Prints the refusal of a call. */
async function refused(call: Promise<unknown>, kind: typeof PostriderError): Promise<void> {
  const error = await call.catch((error: unknown) => error);
  if (!(error instanceof kind && error instanceof PostriderError)) throw error;
  console.log(error.name, error.code);
}

await db.query("begin");
await recorder.record(db, "order.placed", "order:0");
await db.query("rollback");
await db.query("begin");
const key = await recorder.lockKey(db, "customer:7");
const order = { amount: new ExactNumber("12345678901234567890.10"), items: 2n ** 70n };
const id = "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f";
await recorder.record(db, "order.placed", "order:1", order, { id, key, headers: { a: "b" } });
const image = { body: Uint8Array.of(0, 255), contentType: "image/png" };
await recorder.recordMany(db, [{ type: "order.placed", subject: "order:2", ...image }]);
await db.query("commit");
await refused(recorder.record(db, "order.placed", "order:1", {}, { id }), IdTakenError);
await refused(recorder.record(db, "order.palced", "order:1"), UndeclaredTypeError);

for (let turn = 0; turn < 2; turn++) {
  const job = await recorder.enqueue(db, "mail", { to: 1 }, { delayMs: 3.6e6, uniqueBy: ["to"] });
  console.log(job.result);
}
const servers = ["up", "busy", "down", "gone"];
const jobs: NewJob[] = servers.map((server) => ({ kind: "mail", arguments: { server } }));
console.log((await recorder.enqueueMany(db, jobs)).map((job) => job.result).join());

const logger = { warn() {}, error() {} };
const worker = new Worker({ leaseMs: 30_000, graceMs: 20_000, logger });
const story: string[] = [];

function tell(line: string): void {
  if (story.push(line) >= 8) worker.stop();
}

async function book({ event, replayId, signal }: Delivery): Promise<void> {
  signal.throwIfAborted();
  await db.query("begin");
  const isNew = await new Inbox("ledger").firstTime(db, event, { replay: replayId });
  await db.query("commit");
  const payload = event.body ? `${event.contentType} ${event.body.join()}` : stringify(event.data);
  tell(`${event.subject} ${event.key} ${payload} ${stringify(event.headers)} ${isNew}`);
}

function mail(job: Job<{ server: string }>): void {
  const { server } = job.arguments;
  const line = `${job.kind} to ${server}, attempt ${job.attempt}`;
  const isRepeat = story.includes(line);
  tell(line);
  if (server === "busy" && !isRepeat) throw new Snooze(10);
  if (server === "down" && job.attempt === 1) throw new Retry("no answer", { delayMs: 10 });
  if (server === "gone") throw new Discard("no such server");
}

worker.subscription("ledger", book, { concurrency: 1, timeoutMs: 60_000 });
setTimeout(() => worker.stop(), 120_000).unref();
await worker.job("mail", mail, { concurrency: 2 }).run();
console.log(story.sort().join("\n"));

const stranger = new Worker({ token: "postrider_unknown", logger }).job("mail", mail);
await refused(stranger.serve(), RejectedError);
console.log(stringify(parse("[123456789012345678901234567890.123, 0.5]")));
await db.end();
