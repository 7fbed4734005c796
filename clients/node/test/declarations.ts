// What an app declares beside its handlers, and what follows when it drops or renames something.

import assert from "node:assert/strict";
import { test } from "node:test";
import { App } from "../src/index.js";
import { project } from "./project.js";

test("an app declares a watch and a forward, and its next version renames and drops", async (t) => {
  const { url, schema, db, rows } = await project(t);
  await db.query("create table public.orders (id int primary key, state text)");

  function version(kindName: string) {
    const app = new App({ name: "shop", databaseUrl: url, schema, strict: true });
    const changed = app.event("order.changed", { external: true });
    const settings = { url: "nats://127.0.0.1:9", subject: "orders" };
    app.watch("orders", changed, "order:{id}", { columns: ["state"], include: "new" });
    app.forward("orders.out", changed, { sink: "nats", settings, maxAttempts: 3 });
    return { app, kind: app.job(kindName, () => "done") };
  }

  const first = version("purge");
  first.app.periodic(first.kind, "0 3 * * *");
  await first.app.declare();
  await db.query("insert into public.orders values (7, 'paid')");
  assert.deepEqual(await rows("select subject, data #>> '{new,state}' from event"), [
    ["order:7", "paid"],
  ]);

  const second = version("cleanup");
  second.app.rename("purge", "cleanup");
  await second.app.declare();
  assert.deepEqual(await rows("select name, sink, max_attempts from subscription order by 1"), [
    ["cleanup", "handler", 20],
    ["orders.out", "nats", 3],
  ]);
  assert.deepEqual(await rows("select name, is_paused from dropped_declarations()"), [
    ["cleanup", true],
  ]);
});
