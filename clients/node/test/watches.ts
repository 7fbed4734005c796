// The manual's Prisma migration for a watched column.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { project } from "./project.js";

const PAGE = new URL("../../../../docs/application/shipping.md", import.meta.url);
const TABLE = 'create table public."Order" (id int primary key, price int not null)';
const TYPE = `select pg_typeof(max(price))::text from public."Order"`;

test("the manual's migration changes a watched column, also without Postrider", async (t) => {
  const [, migration = ""] = /```sql\n(.*?)```/s.exec(readFileSync(PAGE, "utf8")) ?? assert.fail();
  const { app, db, rows } = await project(t, "postrider");
  const migrate = () => db.query(`set local search_path = public; ${migration}`);

  // Prisma's shadow database has only what the migrations create.
  await db.query(TABLE);
  await migrate();
  assert.deepEqual(await rows(TYPE), [["bigint"]]);

  await db.query(`drop table public."Order"; ${TABLE}`);
  app.watch('public."Order"', app.event("order.changed"), "order:{id}", { include: "new" });
  await app.declare();
  await assert.rejects(db.query('alter table public."Order" alter price type bigint'), /trigger/);

  await migrate();
  await db.query(
    'insert into public."Order" values (1, 1); update public."Order" set price = 2^40',
  );
  const prices = await rows("select data #>> '{new,price}' from event order by seq");
  assert.deepEqual(prices, [["1"], [`${2 ** 40}`]]);
});
