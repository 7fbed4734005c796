// Charges for an order, waits for the warehouse, and ships or refunds. See ../README.md.

import pg from "pg";
import { App, Discard } from "postrider-client";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query("create table if not exists order_effect (order_id bigint, effect text)");
await pool.query("create table if not exists payment_key (key uuid primary key)");

const app = new App();
const packed = app.event("parcel.packed");
const failed = app.event("order.failed");

app.job("order.fulfil", { discardEvent: failed }, async (job) => {
  const { order } = /** @type {{ order: number }} */ (job.arguments);
  await job.step("charge", () => pay(order, "charge", job.stepIdempotencyKey("charge")));

  const parcel = await job.waitForEvent("pack", packed, `order:${order}`, { timeoutMs: 3_600_000 });
  if (!parcel) throw new Discard("the warehouse took more than an hour");

  await ship(job, order);
});

// Also runs when the job is out of attempts, which can be before the charge or after shipping.
app.subscription("refunds", failed, async (delivery) => {
  const { order } = /** @type {{ order: number }} */ (delivery.event.data);
  const { rows } = await pool.query("select effect from order_effect where order_id = $1", [order]);
  if (rows.map((row) => row.effect).join() === "charge") {
    await pay(order, "refund", delivery.idempotencyKey);
  }
});

await app.run();
await pool.end();

/**
 * Stands in for a payment service. A crash can repeat the call, so it ignores a key that it knows.
 * @param {number} order
 * @param {string} effect
 * @param {string} idempotencyKey
 */
async function pay(order, effect, idempotencyKey) {
  const once = `
    with new_key as (insert into payment_key values ($3) on conflict do nothing returning key)
    insert into order_effect select $1, $2 from new_key`;

  await pool.query(once, [order, effect, idempotencyKey]);
}

/**
 * Ships exactly once without a key, because the row and its step commit together.
 * @param {import("postrider-client").Steps} job
 * @param {number} order
 */
async function ship(job, order) {
  const connection = await pool.connect();
  const insert = async () => {
    await connection.query("insert into order_effect values ($1, $2)", [order, "ship"]);
  };

  try {
    await connection.query("begin");
    await job.step("ship", insert, { connection });
    await connection.query("commit");
  } catch (error) {
    await connection.query("rollback");
    throw error;
  } finally {
    connection.release();
  }
}
