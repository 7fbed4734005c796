// Charges for an order, waits for the warehouse, and ships or refunds. See ../README.md.

import pg from "pg";
import { App, Discard } from "postrider-client";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query("create table if not exists order_effect (order_id bigint, effect text)");

const app = new App();
const packed = app.event("parcel.packed");
const failed = app.event("order.failed");

app.job("order.fulfil", { discardEvent: failed }, async (job) => {
  const { order } = /** @type {{ order: number }} */ (job.arguments);
  await write(job, "charge", order);
  const parcel = await job.waitForEvent("pack", packed, `order:${order}`, { timeoutMs: 3_600_000 });
  if (!parcel) throw new Discard("the warehouse took more than an hour");
  await write(job, "ship", order);
});

// Also runs when the job is out of attempts, which can be before the charge or after shipping.
app.subscription("refunds", failed, async (delivery) => {
  const { order } = /** @type {{ order: number }} */ (delivery.event.data);
  const { rows } = await pool.query("select effect from order_effect where order_id = $1", [order]);
  if (rows.map((row) => row.effect).join() === "charge") await write(delivery, "refund", order);
});

await app.run();
await pool.end();

/**
 * Writes an effect exactly once, because its row and its step commit together.
 * @param {import("postrider-client").Steps} job
 * @param {string} effect
 * @param {number} order
 */
async function write(job, effect, order) {
  const connection = await pool.connect();
  const insert = async () => {
    await connection.query("insert into order_effect values ($1, $2)", [order, effect]);
  };
  try {
    await connection.query("begin");
    await job.step(effect, insert, { connection });
    await connection.query("commit");
  } catch (error) {
    await connection.query("rollback");
    throw error;
  } finally {
    connection.release();
  }
}
