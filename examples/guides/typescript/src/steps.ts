// The examples of docs/application/steps.md.

// [start workflow]
import { App } from "postrider-client";
// [end workflow]
import { Testing } from "postrider-client/testing";
import { transaction } from "./support.js";

// [start workflow]
const app = new App({ strict: true });

type Order = { id: number };

app.job<Order>("order.fulfil", async (job) => {
  const order = job.arguments.id;
  console.log(`attempt ${job.attempt}`);

  const key = job.stepIdempotencyKey("charge");
  const payment = await job.step("charge", () => chargeCard(order, key));
  const parcel = await job.step("ship", () => bookParcel(order));
  await job.step("receipt", () => sendReceipt(payment, parcel));
});
// [end workflow]

// [start transaction]
app.job<Order>("order.reward", async (job) => {
  await transaction(async (tx) => {
    const addPoints = async () => {
      const sql = "insert into bonus (order_id, points) values ($1, 10)";
      await tx.query(sql, [job.arguments.id]);
    };
    await job.step("points", addPoints, { connection: tx });
  });
});
// [end transaction]

const carrierErrors = [new Error("the carrier does not answer")];

async function chargeCard(order: number, _key: string) {
  console.log(`charged order ${order}`);
  return "pay_81";
}

async function bookParcel(order: number) {
  const error = carrierErrors.pop();
  if (error) throw error;
  console.log(`booked a parcel for order ${order}`);
  return "parcel_5";
}

async function sendReceipt(payment: string, parcel: string) {
  console.log(`sent a receipt for ${payment} and ${parcel}`);
}

export async function workTwice() {
  await work();
  await new Testing(app).advance(60_000);
  await work();
}

export async function declare() {
  await app.declare();
}

export async function work() {
  await new Testing(app).runDue({ throwErrors: false });
}
