// One app for three databases, whose jobs have the same ids and tokens.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import pg from "pg";
import { urlAt } from "../src/base/fleet.js";
import { App, Discard, type Transaction } from "../src/index.js";
import { Testing } from "../src/testing.js";
import { DRIVERS } from "./drivers.js";
import { createDatabase, project, SCHEMA } from "./project.js";
import { until } from "./server.js";

const NAMES = ["main", "acme", "beta"];

async function fleet(t: TestContext) {
  const databases = await Promise.all(NAMES.map(createDatabase));
  const urls = databases.map(({ url }) => url);

  const options = `-c search_path=${SCHEMA}`;
  const clients = urls.map((connectionString) => new pg.Client({ connectionString, options }));
  for (const client of clients) await client.connect();

  const query = `select * from (values ('acme', ${pg.escapeLiteral(`${urls[1]}`)}, null),
    ('beta', null, '${databases[2]?.name}')) t(name, url, dbname)`;
  const app = new App({
    databaseUrl: urls[0],
    schema: SCHEMA,
    logger: { warn() {}, error: (line) => t.diagnostic(line) },
    fleet: { query, connections: 50, sleepAfterMs: 60_000 },
  });

  t.after(async () => {
    await app.stop();
    for (const client of clients) await client.end();
    for (const { drop } of databases) await drop();
  });

  /** Runs a query in each database, and returns all values. */
  const values = async (text: string) => {
    const results = await Promise.all(
      clients.map((each) => each.query({ text, rowMode: "array" })),
    );
    return results.flatMap(({ rows }) => rows.flat());
  };
  return { app, urls, clients, values };
}

async function inTransaction(
  url: string | undefined,
  work: (tx: Transaction) => Promise<unknown>,
  driver = "pg",
) {
  const { begin, close } = DRIVERS[driver]?.(url) ?? assert.fail(driver);
  await begin(async (tx) => void (await work(tx))).finally(close);
}

test("in a fleet, every driver works only in the database of its job", async (t) => {
  const { app, urls, clients, values } = await fleet(t);
  let arrivals = 0;
  const together = (count: number) => {
    arrivals++;
    return until(() => arrivals >= count, true);
  };
  app.job("k", { maxAttempts: 1, timeoutMs: 600_000 }, async (job) => {
    const { name, url } = job.database;
    await together(3);
    const elsewhere = inTransaction(urls.at(NAMES.indexOf(name) - 1), job.complete);
    await assert.rejects(elsewhere, RegExp(`InvalidError: .*another database than ${name}`));
    await together(6);
    for (const driver of Object.keys(DRIVERS)) {
      await inTransaction(
        url,
        (connection) => job.step(driver, () => name, { connection }),
        driver,
      );
    }
    const shown = inspect([job, job.database]) + JSON.stringify([job, job.database]);
    const output = [job.id, await job.step("plain", () => name), shown.includes(url)];
    await inTransaction(url, (tx) => job.complete(tx, output));
  });

  // `declare` also installs the schema in a new member.
  await clients[2]?.query(`drop schema ${SCHEMA} cascade`);
  await app.declare();
  await values("alter table lease disable trigger stamp");
  await values("select enqueue('k')");
  await app.start();
  await until(() => values("select id from job"), []);
  assert.deepEqual(
    await values("select output from job_history"),
    NAMES.map((name) => [1, name, false]),
  );
});

test("batches and concurrency span a fleet", async (t) => {
  const { app, values } = await fleet(t);
  let [calls, isReleased] = [0, false];
  app.event("order.placed");
  app.job("probe", { queue: "other" }, () => {});
  app.batchSubscription("ledger", "order.*", { batch: 3, timeoutMs: 600_000 }, async (batch) => {
    calls++;
    await until(() => isReleased, true);
    const own = batch.deliveries.find((each, nth) => each.database?.name === NAMES[nth]);
    batch.fail(own ?? assert.fail(), new Discard("as planned"));
    await inTransaction(batch.database.url, batch.complete);
  });
  await app.declare();
  await values("select record('order.placed', 'order:1', '{}') from generate_series(1, 3)");
  await app.start({ concurrency: 2 });
  await until(() => calls >= 2 && values("select 1 from owed"), []);
  // Each engine runs a later job of another queue, so it has had its chance.
  await values("select enqueue('probe')");
  await until(() => values("select 1 from job_history"), [1, 1, 1]);
  isReleased = true;
  assert.equal(calls, 2);
  await until(() => values("select id from job"), []);
  const discarded = await values("select id::int from job_history where state = 'discarded'");
  assert.deepEqual([discarded, calls], [[1, 2, 3], 3]);
});

test("tests leave a configured fleet alone", async (t) => {
  const { url, app, db } = await project(t);
  const [kind, testing] = [app.job("k", (job) => job.database.url), new Testing(app)];
  await app.declare();
  // Any use of this fleet fails.
  process.env.POSTRIDER_FLEET = "missing.txt";
  t.after(() => delete process.env.POSTRIDER_FLEET);
  await assert.rejects(app.serve(), /missing\.txt/);
  await testing.reset();
  await kind.enqueue(db, {});
  assert.deepEqual(
    (await testing.runDue()).map((run) => run.output),
    [url],
  );
});

test("a fleet has one list, whose addresses get the main login", () => {
  assert.throws(() => new App({ fleet: { file: "fleet.txt", query: "citus" } }), /not both/);
  const main = "postgres://me:p%40ss@one:1,two:2/shop?host=x&sslmode=require";
  assert.equal(urlAt(main, "::1", 7, "a b"), "postgres://me:p%40ss@[::1]:7/a%20b?sslmode=require");
  assert.equal(urlAt("", "/run", 7, "a"), "postgresql://%2Frun:7/a");
});
