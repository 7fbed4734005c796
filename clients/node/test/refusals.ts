// A refusal that the application catches never ends in a commit that only seems to succeed.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import knex from "knex";
import pg from "pg";
import { DataSource } from "typeorm";
import { PostriderError, RolledBackError, type Transaction } from "../src/index.js";
import { execute, quote } from "../src/recording/drivers.js";
import { DRIVERS, type Driver } from "./drivers.js";
import { connectionString, db, inbox, recorder, rows, schema } from "./server.js";

const TABLE = `${quote(schema)}.purchase`;
const BEGIN_AND_WRITE = `begin; insert into ${TABLE} values ('lost')`;

/** The database refuses each. A NUL is for those that accept any other text. */
const CALLS: Record<string, (tx: Transaction) => Promise<unknown>> = {
  record: (tx) => recorder.record(tx, "order.placd", "order:1"),
  recordMany: (tx) => recorder.recordMany(tx, [{ type: "order.placed", subject: "" }]),
  enqueue: (tx) => recorder.enqueue(tx, "male"),
  enqueueMany: (tx) => recorder.enqueueMany(tx, [{ kind: "mail" }, { kind: "male" }]),
  lockKey: (tx) => recorder.lockKey(tx, "\0"),
  jobStatus: (tx) => recorder.jobStatus(tx, 1.5),
  cancelJob: (tx) => recorder.cancelJob(tx, 1.5),
  closeGroup: (tx) => recorder.closeGroup(tx, "group", "order.placd"),
  cancelGroup: (tx) => recorder.cancelGroup(tx, "\0"),
  groupStatus: (tx) => recorder.groupStatus(tx, "\0"),
  firstTime: (tx) => inbox.firstTime(tx, "no id"),
};

const refuse = (tx: Transaction) =>
  assert.rejects(recorder.enqueue(tx, "male"), { name: "UndeclaredKindError" });

await db.query(`create table ${TABLE} (id text)`);

function purchase() {
  const id = randomUUID();
  return {
    write: (tx: Transaction) => execute(tx, `insert into ${TABLE} values ('${id}')`),
    isStored: async () => (await rows(`select from ${TABLE} where id = '${id}'`)).length > 0,
  };
}

/** Ends a transaction as an application does that has no callback for it. */
async function byHand(work: Promise<void>, commit: () => unknown, rollBack: () => unknown) {
  await work.catch(async (error) => {
    await rollBack();
    throw error;
  });
  await commit();
}

const BY_HAND: typeof DRIVERS = {
  "Knex, committed by hand"() {
    const pool = knex({ client: "pg", connection: { connectionString } });
    const begin: Driver["begin"] = async (work) => {
      const tx = await pool.transaction();
      await byHand(work(tx), () => tx.commit(), tx.rollback);
    };
    return { pool, begin, close: () => pool.destroy() };
  },
  "TypeORM, committed by hand"() {
    const source = new DataSource({ type: "postgres", url: connectionString, driver: pg });
    const ready = source.initialize();
    const begin: Driver["begin"] = async (work) => {
      const runner = (await ready).createQueryRunner();
      await runner.startTransaction();
      const ended = byHand(
        work(runner),
        () => runner.commitTransaction(),
        () => runner.rollbackTransaction(),
      );
      await ended.finally(() => runner.release());
    };
    return { pool: source, begin, close: () => source.destroy() };
  },
};

for (const [name, connect] of Object.entries({ ...DRIVERS, ...BY_HAND })) {
  test(`a caught refusal in a transaction of ${name}`, async (t) => {
    const { pool, begin, close } = connect();
    t.after(close);
    t.mock.method(console, "warn", () => {});

    // postgres.js throws the error of any statement again, also after a savepoint written by hand.
    const isPostgresJs = /postgres\.js|adapter/.test(name);

    // Drizzle and TypeORM wrap each error of their driver.
    const commitError = (error: Error) =>
      isPostgresJs ||
      [error, error.cause, Reflect.get(error, "driverError")].some(
        (each) => each instanceof RolledBackError,
      );

    async function commits(work: (tx: Transaction) => Promise<unknown>): Promise<void> {
      const { write, isStored } = purchase();
      await begin((tx) => write(tx).then(async () => void (await work(tx))));
      assert.equal(await isStored(), true);
    }

    async function failsAtCommit(work: (tx: Transaction) => unknown): Promise<void> {
      const { write, isStored } = purchase();
      let hasReturned = false;
      const committed = begin(async (tx) => {
        await write(tx);
        await work(tx);
        hasReturned = true;
      });

      await assert.rejects(committed, commitError);
      assert.deepEqual([hasReturned, await isStored()], [true, false]);
    }

    await t.test("fails the commit after each call, and not the next transaction", async () => {
      for (const call of Object.values(CALLS)) {
        await failsAtCommit((tx) => assert.rejects(call(tx), PostriderError));
        await commits((tx) => recorder.lockKey(tx, name));
      }
    });

    await t.test("fails the commit beside other calls", async () => {
      const lock = (tx: Transaction) => recorder.lockKey(tx, name);
      await failsAtCommit((tx) => Promise.allSettled([lock(tx), refuse(tx), lock(tx)]));
      await commits((tx) => Promise.all([lock(tx), lock(tx)]));
    });

    await t.test("spares other transactions, and calls without one", async () => {
      await refuse(pool);
      await commits(() => failsAtCommit(refuse));
      await failsAtCommit((tx) => refuse(tx).then(() => commits(async () => {})));
    });

    await t.test("leaves the application's own error to it", async () => {
      const own = new RangeError();
      await assert.rejects(
        begin((tx) => refuse(tx).then(() => Promise.reject(own))),
        (thrown) => thrown === own,
      );
    });

    if (isPostgresJs) return;

    await t.test("lets the commit pass after mere reads, if the driver tells that", async () => {
      const committed = begin(async (tx) => {
        await execute(tx, "select 1");
        await refuse(tx);
      });

      // Prisma drops the field of the error that holds the mark, and Kysely throws by itself.
      if (name === "Prisma") await assert.rejects(committed, commitError);
      else if (name === "Kysely") await assert.rejects(committed, /Transaction was aborted/);
      else await committed;
    });

    await t.test("does not deceive a commit that has not waited for it", async () => {
      const { write, isStored } = purchase();
      const committed = begin((tx) => write(tx).then(() => void refuse(tx).catch(() => {})));

      // With some drivers the commit overtakes the call.
      const hasCommitted = await committed.then(
        () => true,
        () => false,
      );
      assert.equal(hasCommitted, await isStored());
    });

    await t.test("is undone by the application's savepoint", async () => {
      const withSavepoint = async (tx: Transaction) => {
        await execute(tx, "savepoint own");
        await refuse(tx);
        await execute(tx, "rollback to own");
      };

      await commits(withSavepoint);
      await failsAtCommit((tx) => withSavepoint(tx).then(() => refuse(tx)));
    });
  });
}

async function connectPg(t: TestContext, settings: object = {}): Promise<pg.Client> {
  const client = new pg.Client({ connectionString, ...settings });
  await client.connect();
  t.after(() => client.end());
  return client;
}

test("each way to commit with pg fails after a refusal, and no way to roll back", async (t) => {
  for (const pipeline of [false, true]) {
    const client = await connectPg(t, { pipeline });
    const withCallback = (text: string) =>
      new Promise((resolve, reject) => {
        client.query(text, (error, result) => (error ? reject(error) : resolve(result)));
      });

    for (const send of [
      withCallback,
      (text: string) => client.query(text),
      (text: string) => client.query({ text }),
    ]) {
      for (const text of ["COMMIT;", " end", "/* a\n */ -- b\ncommit work", "commit; select 1"]) {
        await client.query(BEGIN_AND_WRITE);
        await refuse(client);
        await assert.rejects(send(text), /RolledBackError: nothing was committed.*male/);
      }

      for (const text of ["rollback", "abort"]) {
        await client.query(BEGIN_AND_WRITE);
        await refuse(client);
        await send(text);
        await send("commit");
      }
    }
  }
});

test("a call that succeeds sends one statement, and leaves a spy working", async (t) => {
  const client = await connectPg(t);
  const query = t.mock.method(client, "query");

  await client.query("begin");
  await recorder.lockKey(client, "spied");
  await client.query("commit");
  assert.equal((client.query as typeof query).mock.callCount(), 3);
});

test("the log warns if an adapter hides the commit of an aborted transaction", async (t) => {
  const client = await connectPg(t);
  const adapter = { query: (text: string, values: string[]) => client.query(text, values) };
  const tooLarge = () => assert.rejects(recorder.enqueue(adapter, "mail", "x".repeat(300_000)));
  const warn = t.mock.method(console, "warn", () => {});

  await tooLarge();
  assert.equal(warn.mock.callCount(), 0);

  await client.query("begin");
  await tooLarge();
  await client.query("rollback");
  assert.equal(warn.mock.callCount(), 0);

  await client.query(BEGIN_AND_WRITE);
  await tooLarge();
  assert.match(`${warn.mock.calls[0]?.arguments}`, /^TooLargeError has aborted a transaction/);
});
