// A generated migration on a watched table.

import assert from "node:assert/strict";
import { test } from "node:test";
import { project } from "./project.js";

test("a watched column changes its type as Prisma and Drizzle write it", async (t) => {
  const { app, db, rows } = await project(t, "postrider");
  await db.query('create table public."Order" (id int primary key, price int not null)');
  app.watch('public."Order"', app.event("order.changed"), "order:{id}", { include: "new" });
  await app.declare();

  await db.query('ALTER TABLE public."Order" ALTER COLUMN "price" SET DATA TYPE BIGINT');
  await db.query(
    'insert into public."Order" values (1, 1); update public."Order" set price = 2^40',
  );
  const prices = await rows("select data #>> '{new,price}' from event order by seq");
  assert.deepEqual(prices, [["1"], [`${2 ** 40}`]]);
});
