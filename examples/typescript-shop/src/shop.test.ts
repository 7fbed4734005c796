import { Testing } from "postrider-client/testing";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { createTables, pool, transaction } from "./db.js";
import { app, DAY, expire, mailer, orderPlaced, place, settle } from "./shop.js";

const postrider = new Testing(app);
const email = "ada@example.com";

beforeAll(createTables);
beforeEach(() => postrider.reset());
afterAll(() => pool.end());

test("an order records its event and its deadline", async () => {
  const tx = await pool.connect();
  await tx.query("begin");
  const order = { id: await place(tx, email), email };
  const [events, jobs] = [
    await postrider.recorded(tx, orderPlaced),
    await postrider.enqueued(tx, expire),
  ];
  await tx.query("rollback");
  tx.release();
  expect(events).toMatchObject([{ data: order }]);
  expect(jobs).toMatchObject([{ arguments: order }]);
});

test("only an unpaid order expires after a day", async () => {
  const send = vi.spyOn(mailer, "send").mockReturnValue();
  const unpaid = await transaction((tx) => place(tx, email));
  await transaction(async (tx) => settle(tx, await place(tx, email), "paid"));
  expect(await postrider.runDue()).toMatchObject([{ name: "mail" }, { name: "mail" }]);

  await postrider.advance(DAY / 2);
  expect(await postrider.runDue()).toEqual([]);

  await postrider.advance(DAY / 2);
  await postrider.runDue();
  expect(send.mock.calls.slice(2)).toEqual([[email, `Order ${unpaid}: expired`]]);
});
