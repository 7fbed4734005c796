// Installs and runs the programs that are pinned in `toolchains`.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const TOOLCHAINS = fileURLToPath(new URL("../../toolchains", import.meta.url));
export const INSTALL =
  "npm ci --ignore-scripts --include=dev --prefer-offline --no-audit --no-fund";

export async function shell(script: string, cwd: string, variables: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, ...variables };
  await promisify(execFile)("sh", ["-ec", script], { cwd, env }).catch((error) =>
    assert.fail(`${script}\n${error.stdout}${error.stderr}`),
  );
}

export function manifestIn(directory: string) {
  const path = join(directory, "package.json");
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
}

/** Installs what a project pins, unless it is there. Returns its `node_modules`. */
export async function installOnce(project: string): Promise<string> {
  const modules = join(project, "node_modules");
  const isInstalled = Object.entries(manifestIn(project).devDependencies).every(
    ([name, version]) => manifestIn(join(modules, name)).version === version,
  );

  if (!isInstalled) await shell(INSTALL, project);
  return modules;
}
