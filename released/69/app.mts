// A travel agency written against the Node package's workflows, headers and single runs.
//
// Needs `postrider` on the PATH, and DATABASE_URL of a test database.

import pg from "pg";
import { App, ChildFailed, Discard, Recorder, StepFailed } from "postrider-client";
import { Testing } from "postrider-client/testing";

const HOUR_MS = 3_600_000;
const WEEK_MS = 168 * HOUR_MS;

const db = new pg.Client(process.env.DATABASE_URL);
const app = new App();
const visaGranted = app.event<{ days: number }>("visa.granted");
const visaRefused = app.event("visa.refused");
const paymentMade = app.event<number>("payment.made");
const keys = new Set<string>();
let paid = 0;

const priceLeg = app.job<number>("trip.leg", {}, (job) => {
  if (job.arguments === 0) throw new Discard("no such leg");
  return job.arguments * Number(job.headers.rate ?? 10);
});

function bookHotel(): string {
  console.log("asking the hotel");
  throw new Error("no room");
}

const book = app.job<number[]>("trip.book", { backoff: [HOUR_MS] }, async (job) => {
  keys.add(job.idempotencyKey).add(job.stepIdempotencyKey("hotel"));
  let room: string;
  try {
    room = await job.step("hotel", bookHotel, { maxAttempts: 2, timeoutMs: 300_000 });
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error;
    room = `a hostel after ${error.attempts} attempts of ${error.step}`;
  }

  const legs = await job.map<number>("legs", priceLeg, job.arguments);
  const prices = [];
  for await (const each of legs) prices.push(each instanceof ChildFailed ? "failed" : each);
  const back = await job.call("back", priceLeg, 4, { headers: { rate: "100" }, detached: true });
  const visa = await job.waitForEvent("visa", [visaGranted, visaRefused], "trip", {
    timeoutMs: WEEK_MS,
    filter: "$.data.days > 7",
    withoutTenant: true,
  });
  const days = visaGranted.matches(visa) && visa.data.days;
  const amount = await job.waitUntil("paid", () => paid, "payment.*", "trip", {
    timeoutMs: WEEK_MS,
  });
  return `${job.headers.locale}: ${room}, ${prices} ${legs.failed}, ${back}, ${days}, ${amount}`;
});

app.subscription("ledger", paymentMade, { completesInTransaction: true }, async (delivery) => {
  await db.query("begin");
  await delivery.complete(db);
  await db.query("commit");
});

async function travel(): Promise<void> {
  const testing = new Testing(app);
  await testing.reset();
  const trip = await book.enqueue(db, [1, 0, 2], { headers: { locale: "de" } });

  async function runDue(): Promise<void> {
    await testing.runDue({ throwErrors: false });
    const status = await book.status(db, trip.id);
    console.log(`${status?.state} ${status?.waitsIn} ${status?.output}`);
  }

  await runDue();
  await testing.advance(2 * HOUR_MS);
  await runDue();
  for (const days of [3, 30]) await visaGranted.record(db, "trip", { days });
  await runDue();
  paid = 430;
  await paymentMade.record(db, "trip", paid);
  await runDue();
  console.log(`${keys.size} keys`);
}

async function runOnce(): Promise<void> {
  const recorder = new Recorder();
  await priceLeg.enqueue(db, 5, { group: "dropped" });
  console.log(await recorder.cancelGroup(db, "dropped"), await recorder.cancelGroup(db, "unknown"));
  await priceLeg.enqueue(db, 6);
  await priceLeg.enqueue(db, 7, { delayMs: WEEK_MS });
  const { isFinished, completed, failed, nextDueAt } = await app.runOnce({ deadlineMs: 240_000 });
  console.log(`${isFinished} ${completed} ${failed} ${nextDueAt !== null}`);
}

await db.connect();
await travel();
await runOnce();
await db.end();
