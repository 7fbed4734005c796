// A shop written against the Node package's `App`: steps, waits, batches, a group and a fleet.
//
// It tries itself with the test helpers, and then works for a tenant's database. Needs `postrider`
// on the PATH, DATABASE_URL of a user who may create databases, and FLEET_FILE.

import "postrider-client/test-database";
import { execFileSync } from "node:child_process";
import pg from "pg";
import { App, Discard, InvalidError, Recorder, type StandardSchema } from "postrider-client";
import { Testing } from "postrider-client/testing";

interface Order {
  amount: number;
}

function validate(value: unknown) {
  const given = value as Order;
  return given.amount > 0 ? { value: given } : { issues: [{ message: "is free" }] };
}

const standard = { version: 1, vendor: "shop", validate };
const order: StandardSchema<Order, Order> = { "~standard": standard };

const file = process.env.FLEET_FILE ?? "";
const app = new App({ fleet: { file, connections: 40, sleepAfterMs: 60_000 } });
const orderPlaced = app.event("order.placed", { data: order, external: true });
const parcelPacked = app.event<string>("parcel.packed");
const pageViewed = app.event<number>("page.viewed");
const orderFailed = app.event("order.failed");
const ordersEnded = app.event("orders.ended");
const story: string[] = [];

async function inTransaction<T>(url: string, work: (tx: pg.Client) => Promise<T>): Promise<T> {
  const client = new pg.Client(url);
  await client.connect();
  try {
    await client.query("begin");
    const result = await work(client);
    await client.query("commit");
    return result;
  } finally {
    await client.end();
  }
}

app.around((message, next) => {
  if ("event" in message && message.event.type === orderPlaced.name) {
    story.push(`around ${message.event.subject}`);
  }
  return next();
});

const policy = { maxAttempts: 3, timeoutMs: 300_000, backoff: [60_000], discardEvent: orderFailed };
const fulfil = app.job("order.fulfil", { arguments: order, ...policy }, async (job) => {
  const { amount } = await job.step("charge", () => {
    story.push(`charging ${job.arguments.amount}`);
    return job.arguments;
  });
  await job.reportProgress({ paid: amount });
  await job.sleep("pause", 3_600_000);
  const packed = await job.waitForEvent("packed", parcelPacked, `order:${amount}`, {
    timeoutMs: 86_400_000,
  });
  if (!packed) throw new Discard("never packed");
  return inTransaction(job.database.url, (connection) =>
    job.step("ship", () => `shipped by ${packed.data}`, { connection }),
  );
});

app.subscription("ledger", orderPlaced, { inOrder: "block" }, (delivery) =>
  inTransaction(delivery.database.url, async (tx) => {
    story.push(`booking ${delivery.event.data.amount} ${delivery.isLastAttempt}`);
    await fulfil.enqueue(tx, delivery.event.data, { group: "today" });
    await delivery.complete(tx, "booked");
  }),
);

app.batchSubscription("search", "page.*", { batch: 10 }, ({ subscription, deliveries, fail }) => {
  console.log(subscription, deliveries.map(({ event }) => event.data).join());
  if (deliveries[0]) fail(deliveries[0], new Discard("no such page"));
});

const report = app.job<number>("report.build", { queue: "reports", priority: "low" }, (job) => {
  console.log(`reporting ${job.arguments} in ${job.database.name}`, job.tickAt !== null);
  if (job.database.name !== "main") app.stop();
  return job.arguments + 1;
});

const testing = new Testing(app);

async function runDue(): Promise<void> {
  const runs = await testing.runDue({ throwErrors: false });
  const ends = runs.map((run) => `${run.name} ${(run.error as Error)?.name ?? run.output}`);
  console.log(ends.sort().join(", "));
}

async function tryOut(db: pg.Client): Promise<void> {
  await testing.reset();
  for (const amount of [1, 2]) {
    await orderPlaced.record(db, `order:${amount}`, { amount }, { key: "customer:7" });
  }
  console.log((await testing.recorded(db, orderPlaced)).map(({ data }) => data.amount).join());
  const refused = await orderPlaced.record(db, "order:0", { amount: 0 }).catch((error) => error);
  console.log("refused:", refused instanceof InvalidError && refused.field);
  await runDue();

  await new Recorder().closeGroup(db, "today", ordersEnded.name);
  const [first] = await testing.enqueued(db, fulfil);
  const status = await fulfil.status(db, first?.id ?? 0);
  console.log(JSON.stringify([first?.arguments, status?.state, status?.progress, status?.waitsIn]));
  await testing.advance(2 * 3_600_000);
  await runDue();
  await parcelPacked.record(db, "order:1", "bike");
  await runDue();
  await testing.advance(48 * 3_600_000);
  await runDue();
  console.log(story.sort().join("\n"));
  const jobs = await testing.enqueued(db, "order.fulfil");
  console.log(jobs.map((job) => `${job.state} ${job.output}`).join(", "));
  console.log(JSON.stringify((await testing.recorded(db, "order.failed")).map(({ data }) => data)));
  const group = await new Recorder().groupStatus(db, "today");
  console.log(group?.state, group?.total, group?.completed, group?.discarded);

  await db.query("begin");
  for (const page of [1, 2]) await pageViewed.record(db, `page:${page}`, page);
  await db.query("commit");
  await runDue();
  console.log((await report.enqueue(db, 1)).result);
  console.log(await report.cancel(db, (await report.enqueue(db, 2, { delayMs: 60_000 })).id));
  await runDue();
}

async function workForATenant(): Promise<void> {
  app.periodic(report, "0 0 29 2 *", { name: "leap", arguments: 12, timeZone: "Europe/Berlin" });
  await app.declare();
  const enqueue = ["jobs", "enqueue", "report.build", "--arguments", "3", "--in", "acme"];
  execFileSync("postrider", [...enqueue, "--fleet", file]);
  await app.run({ queues: { reports: 2 }, graceMs: 60_000, name: "office:1" });
}

const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();
await tryOut(db);
await db.end();
await workForATenant();
