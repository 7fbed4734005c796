// Finding the program in the layouts that package managers make.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { PROGRAM_FILE } from "../src/platform.js";

const MODULE = JSON.stringify(new URL("../src/program.js", import.meta.url));
const SCRIPT = `import(${MODULE}).then(({ findProgram }) => process.stdout.write(findProgram()))`;

test("the platform's package wins, also where only postrider-server sees it", async (t) => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "postrider layout-")));
  t.after(() => rmSync(folder, { recursive: true }));

  function install(file: string): string {
    const path = join(folder, "node_modules", file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "{}");
    return path;
  }

  install("postrider-server/package.json");
  const own = `postrider-server-${process.platform}-${process.arch}`;
  const options = { cwd: folder, env: { ...process.env, POSTRIDER_PROGRAM: "" } };

  for (const holder of ["postrider-server", own, `postrider-server/node_modules/${own}`]) {
    const program = install(`${holder}/bin/${PROGRAM_FILE}`);
    const { stdout } = await promisify(execFile)(process.execPath, ["--eval", SCRIPT], options);
    assert.equal(stdout, program);
  }
});
