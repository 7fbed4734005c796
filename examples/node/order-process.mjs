// Charges for an order, waits for the bank, prints tickets, and ships or refunds. See ../README.md.

import pg from "pg";
import { App, StepFailed } from "postrider-client";

const DAY = 86_400_000;

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query("create table if not exists order_effect (order_id bigint, effect text)");
await pool.query("create table if not exists order_effect_key (key uuid primary key)");

const app = new App({ strict: true });
const paid = app.event("payment.succeeded");
const declined = app.event("payment.declined");

const printTicket = app.job("ticket.print", async (job) => {
  const { order, seat } = /** @type {{ order: number, seat: number }} */ (job.arguments);
  await request(order, "ticket", job.idempotencyKey);
  return `ticket ${order}-${seat}`;
});

app.job("order.fulfil", async (job) => {
  const { id: order, seats } = /** @type {{ id: number, seats: number }} */ (job.arguments);
  await job.step("charge", () => request(order, "charge", job.stepIdempotencyKey("charge")));

  const subject = `order:${order}`;
  const answer = await job.waitForEvent("payment", [paid, declined], subject, { timeoutMs: DAY });
  if (!paid.matches(answer)) {
    await job.step("cancel", () => request(order, "cancel", job.stepIdempotencyKey("cancel")));
    return "unpaid";
  }

  try {
    const items = Array.from({ length: seats }, (_, seat) => ({ order, seat }));
    const tickets = await job.map("tickets", printTicket, items);
    return await ship(job, order, await tickets.outputs());
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error;

    await job.step("refund", () => request(order, "refund", job.stepIdempotencyKey("refund")));
    return "refunded";
  }
});

await app.run();
await pool.end();

/**
 * Stands in for another service. A crash can repeat the call, so it ignores a key that it knows.
 * @param {number} order
 * @param {string} effect
 * @param {string} idempotencyKey
 */
async function request(order, effect, idempotencyKey) {
  const once = `
    with new_key as (insert into order_effect_key values ($3) on conflict do nothing returning key)
    insert into order_effect select $1, $2 from new_key`;

  await pool.query(once, [order, effect, idempotencyKey]);
}

/**
 * Ships exactly once without a key, because the row and its step commit together.
 * @param {import("postrider-client").Steps} job
 * @param {number} order
 * @param {unknown[]} tickets
 */
async function ship(job, order, tickets) {
  const connection = await pool.connect();
  const insert = async () => {
    await connection.query("insert into order_effect values ($1, $2)", [order, "ship"]);
    return `shipped ${tickets.length} tickets`;
  };

  try {
    await connection.query("begin");
    const receipt = await job.step("ship", insert, { connection, maxAttempts: 3 });
    await connection.query("commit");
    return receipt;
  } catch (error) {
    await connection.query("rollback");
    throw error;
  } finally {
    connection.release();
  }
}
