// What the tests of workers in processes of their own share.

import { type SpawnOptionsWithoutStdio, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { project } from "./project.js";
import { server, until } from "./server.js";

export const PACKAGE = JSON.stringify(new URL("../src/index.js", import.meta.url));
export const COMMAND = fileURLToPath(new URL("../src/command.js", import.meta.url));

/** Starts a process group, which ends with the given test. */
export function startProcess(
  t: TestContext,
  program: string,
  words: string[],
  options: SpawnOptionsWithoutStdio = {},
) {
  const child = spawn(program, words, { ...options, detached: true });
  const pid = child.pid as number;

  let [output, isClosed] = ["", false];
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => {
      output += chunk;
    });
  }

  // The engine shares the standard error, so it has ended too.
  const closed = once(child, "close").then(([code, signal]) => {
    isClosed = true;
    return `${code ?? signal}: ${output}`;
  });

  t.after(async () => {
    if (!isClosed) process.kill(-pid, "SIGKILL");
    await closed;
  });

  const says = (text: string, times = 1) =>
    until(() => output.split(text).length > times || output, true);

  const ends = () => until(() => isClosed || output, true).then(() => closed);

  return { child, pid, ends, says, output: () => output };
}

/** Returns the ids of a process's children. */
export function childrenOf(pid: number): number[] {
  return `${spawnSync("pgrep", ["-P", `${pid}`]).stdout}`.match(/\d+/g)?.map(Number) ?? [];
}

/** Starts a script whose `Worker` pulls from the shared server. */
export function startPulling(t: TestContext, script: string) {
  const env = { ...process.env, POSTRIDER_URL: server.url, POSTRIDER_TOKEN: server.token };
  return startProcess(t, process.execPath, ["--input-type=module", "--eval", script], { env });
}

/** A database, and a folder from which to start workers for it. */
export async function workshop(t: TestContext) {
  const own = await project(t);
  const folder = mkdtempSync(join(tmpdir(), "postrider-workers-"));
  t.after(() => rmSync(folder, { recursive: true }));

  const write = (file: string, text: string) => writeFileSync(join(folder, file), text);

  const start = (test: TestContext, program: string, ...words: string[]) =>
    startProcess(test, program, words, { env: own.env, cwd: folder });

  async function enqueue(kind: string, given: unknown = {}): Promise<number> {
    const text = "select job_id::int from enqueue($1, $2)";
    return (await own.db.query(text, [kind, JSON.stringify(given)])).rows[0].job_id;
  }

  /** Returns a job's state, its attempts and the first line of its error, once it does not run. */
  async function fate(id: number, state: string): Promise<string> {
    await own.has(`select state::text from job_status(${id})`, [[state]]);
    const text = `select attempt, split_part(error, e'\\n', 1) from job_status(${id})`;
    return (await own.rows(text)).flat().join(" ").trim();
  }

  async function outputOf(kind: string): Promise<unknown> {
    const id = await enqueue(kind);
    await fate(id, "completed");
    return (await own.rows(`select output from job_status(${id})`))[0]?.[0];
  }

  return { ...own, folder, write, start, enqueue, fate, outputOf };
}
