// Runs `trials.ts` in a process of its own. The test runner follows every promise, which would take
// longer than the trials themselves.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const TRIALS = fileURLToPath(new URL("trials.js", import.meta.url));

test("interruptions do not change the effects of generated handlers", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "postrider-programs-"));
  t.after(() => rmSync(folder, { recursive: true }));

  await promisify(execFile)(process.execPath, [TRIALS, folder]);
});
