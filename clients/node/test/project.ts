// What the tests of apps share.

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { after, type TestContext } from "node:test";
import { promisify } from "node:util";
import pg from "pg";
import { urlAt } from "../src/base/fleet.js";
import { App } from "../src/index.js";
import { connectionString, until } from "./server.js";

export const SCHEMA = "project";
export const HISTORY = "select state::text, output from job_history order by id";
export const ATTEMPTS =
  "select outcome, split_part(error, e'\\n', 1) from job_attempt order by job_id";

/** The test helpers need the word `test` in a database's name. */
const TEMPLATE = `node_test_${randomUUID().slice(0, 8)}`;
const admin = new pg.Pool({ connectionString, max: 1, idleTimeoutMillis: 0 });
const { host, port } = new pg.Client({ connectionString });
const urlOf = (database: string) => urlAt(connectionString, host, port, database);

let migrated: Promise<void> | undefined;
let copies = 0;

async function createTemplate(): Promise<void> {
  await admin.query(`create database ${TEMPLATE}`);

  const env = { ...process.env, DATABASE_URL: urlOf(TEMPLATE) };
  await promisify(execFile)("postrider", ["migrate", "--schema", SCHEMA], { env });
}

after(async () => {
  if (migrated) await admin.query(`drop database if exists ${TEMPLATE} with (force)`);
  await admin.end();
});

/** Creates a database with Postrider in `SCHEMA`. A copy costs a fraction of a migration. */
export async function createDatabase() {
  migrated ??= createTemplate();
  await migrated;

  const name = `${TEMPLATE}_${++copies}`;
  await admin.query(`create database ${name} template ${TEMPLATE}`);

  const drop = () => admin.query(`drop database ${name} with (force)`);
  return { name, url: urlOf(name), drop };
}

/** An app with a database of its own. Any other schema than `SCHEMA` is not installed yet. */
export async function project(t: TestContext, schema = SCHEMA, strict = false) {
  const { url, drop } = await createDatabase();
  const db = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}` });
  const env = { ...process.env, DATABASE_URL: url, POSTRIDER_SCHEMA: schema };

  const logged: string[] = [];
  const log = (line: string) => logged.push(line);
  const app = new App({ databaseUrl: url, schema, strict, logger: { warn: log, error: log } });

  const rows = async (text: string) => (await db.query({ text, rowMode: "array" })).rows;
  const has = (text: string, expected: unknown[][]) => until(() => rows(text), expected);

  t.after(async () => {
    await app.stop();

    // The pool does not wait until its connections have closed, so the drop may end some.
    db.on("error", () => {});
    await db.end();
    await drop();
  });

  return { url, schema, env, db, app, rows, has, logged };
}
