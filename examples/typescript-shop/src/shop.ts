// A placed order gets a mail, and expires unless it is paid within a day.

import type pg from "pg";
import { App } from "postrider-client";
import { z } from "zod";
import { transaction } from "./db.js";

export const DAY = 24 * 3_600_000;
export const app = new App({ strict: true });
export const mailer = { send: (to: string, subject: string) => console.log(`${to}: ${subject}`) };

const Order = z.object({ id: z.number(), email: z.email() });
export const orderPlaced = app.event("order.placed", { data: Order });
const orderExpired = app.event("order.expired", { data: Order });

app.subscription("mail", [orderPlaced, orderExpired], { inOrder: "skip" }, ({ event }) => {
  mailer.send(event.data.email, `Order ${event.data.id}: ${event.type.replace("order.", "")}`);
});

export const expire = app.job("order.expire", { arguments: Order }, (job) =>
  transaction(async (tx) => {
    const order = job.arguments;
    if (await settle(tx, order.id, "expired"))
      await orderExpired.record(tx, `order:${order.id}`, order);
    await job.complete(tx);
  }),
);

export async function place(tx: pg.PoolClient, email: string): Promise<number> {
  const { rows } = await tx.query("insert into public.orders (email) values ($1) returning id", [
    email,
  ]);
  const order = { id: rows[0].id, email };
  await orderPlaced.record(tx, `order:${order.id}`, order);
  await expire.enqueue(tx, order, { delayMs: DAY });
  return order.id;
}

/** Returns whether the order was still open. */
export async function settle(
  tx: pg.PoolClient,
  id: number,
  state: "paid" | "expired",
): Promise<boolean> {
  const update = "update public.orders set state = $2 where id = $1 and state = 'placed'";
  return (await tx.query(update, [id, state])).rowCount === 1;
}
