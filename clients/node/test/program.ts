// Finding the program in the layouts that package managers make.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { runProgram } from "../src/app/program.js";
import { PROGRAM_FILE, programPackages } from "../src/base/platform.js";

const MODULE = JSON.stringify(new URL("../src/app/program.js", import.meta.url));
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
  const packages = programPackages();
  const options = { cwd: folder, env: { ...process.env, POSTRIDER_PROGRAM: "" } };

  // Each is better than those before it.
  const nested = `postrider-server/node_modules/${packages[0]}`;
  for (const holder of ["postrider-server", ...packages.reverse(), nested]) {
    const program = install(`${holder}/bin/${PROGRAM_FILE}`);
    const { stdout } = await promisify(execFile)(process.execPath, ["--eval", SCRIPT], options);
    assert.equal(stdout, program);
  }
});

const ON_LINUX = { skip: process.platform !== "linux" };

test("the package for musl comes first on Alpine, and wherever glibc is missing", ON_LINUX, () => {
  const glibc = `postrider-server-linux-${process.arch}`;
  const musl = `${glibc}-musl`;
  const loader = "/lib64/ld-linux-x86-64.so.2";
  const packagesWith = (...files: string[]) => programPackages((path) => files.includes(path));

  assert.deepEqual(packagesWith(loader), [glibc, musl]);
  assert.deepEqual(packagesWith("/lib/ld-linux-aarch64.so.1"), [glibc, musl]);
  assert.deepEqual(packagesWith(), [musl, glibc]);
  assert.deepEqual(packagesWith(loader, "/etc/alpine-release"), [musl, glibc]);
});

const ON_UNIX = { skip: process.platform === "win32" };

test("a program that does not start gets the advice for its cause", ON_UNIX, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "postrider-loader-"));
  const before = process.env;
  t.after(() => {
    process.env = before;
    rmSync(folder, { recursive: true });
  });

  writeFileSync(join(folder, "foreign"), "#!/absent/ld-linux.so.2\n", { mode: 0o700 });
  writeFileSync(join(folder, "plain"), "", { mode: 0o600 });

  for (const [program, advice] of [
    [join(folder, "foreign"), /needs glibc.*install postrider-server-\S+-musl/],
    ["foreign", /needs glibc/],
    ["plain", /Check that it is executable/],
    ["absent", /Install the package/],
  ] as const) {
    process.env = { PATH: folder, POSTRIDER_PROGRAM: program };
    await assert.rejects(runProgram({ url: undefined, schema: "postrider" }, []), advice);
  }
});
