// The test helpers with `node:test`, in a process of their own. The TypeScript shop covers vitest.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { rows, until } from "./server.js";

test("an application's tests get a database, which is dropped afterwards", async () => {
  const [setUp = "", file = ""] = ["../src/test-database.js", "shop.js"].map((path) =>
    fileURLToPath(new URL(path, import.meta.url)),
  );
  const words = ["--import", setUp, "--test", "--test-reporter=tap", file];
  const { stdout } = await promisify(execFile)(process.execPath, words).catch((error) =>
    assert.fail(`${error.stdout}${error.stderr}`),
  );
  const [name] = /postrider_test_\w+/.exec(stdout) ?? assert.fail(stdout);
  assert.match(stdout, /# pass 7\n/);
  await until(() => rows(`select from pg_database where datname = '${name}'`), []);
});
