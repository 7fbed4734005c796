// The work that the package must do under every toolchain.

import { writeFileSync } from "node:fs";
import { App, InvalidError, Recorder, type Transaction } from "postrider-client";
import { Testing } from "postrider-client/testing";

type Pool = Transaction & { end(): Promise<void> };

/** Hides the driver from the toolchain, because only the package is under test. */
function connect(): Pool {
  const load = process.getBuiltinModule("node:module").createRequire(`${process.env.DRIVER}`);
  const { Pool } = load("pg");
  return new Pool({ connectionString: process.env.DATABASE_URL });
}

/** Runs a job that completes and one that fails, and writes what was stored to the file REPORT. */
export async function work(): Promise<void> {
  const [app, recorder, pool] = [new App(), new Recorder(), connect()];

  const charge = app.job<{ amount: number }>("charge", { maxAttempts: 1 }, async (job) => {
    const share = 6 / job.arguments.amount;
    await recorder.enqueue(pool, "receipt", { share });
    return job.step("share", () => share);
  });
  app.job("receipt", () => {});
  await app.declare({ migrate: false });

  const good = await charge.enqueue(pool, { amount: 2 });
  const bad = await charge.enqueue(pool, { amount: 0 });
  const runs = await new Testing(app).runDue({ throwErrors: false });

  const report = {
    output: (await charge.status(pool, good.id))?.output,
    result: await charge.result(good.id, { timeoutMs: 120_000 }),
    error: (await charge.status(pool, bad.id))?.error,
    isInvalidError: runs.some((run) => run.error instanceof InvalidError),
    databaseUrl: process.env.DATABASE_URL,
  };
  writeFileSync(`${process.env.REPORT}`, JSON.stringify(report));
  await pool.end();
}
