// What the tests of apps share.

import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";
import pg from "pg";
import { App } from "../src/index.js";
import { connectionString, until } from "./server.js";

export const HISTORY = "select state::text, output from job_history order by id";
export const ATTEMPTS =
  "select outcome, split_part(error, e'\\n', 1) from job_attempt order by job_id";

/** An app with a schema of its own. */
export function project(t: TestContext) {
  const schema = `project_${randomUUID().slice(0, 8)}`;
  const db = new pg.Pool({ connectionString, options: `-c search_path=${schema}` });
  const logged: string[] = [];
  const log = (line: string) => logged.push(line);
  const app = new App({ schema, logger: { warn: log, error: log } });
  const rows = async (text: string) => (await db.query({ text, rowMode: "array" })).rows;
  const has = (text: string, expected: unknown[][]) => until(() => rows(text), expected);
  t.after(async () => {
    await app.stop();
    await db.query(`drop schema if exists ${schema} cascade`);
    await db.end();
  });
  return { schema, db, app, rows, has, logged };
}
