// Kills programs together with those that they have started.
//
// On Windows there is nothing to do, because Node ends a process's children with it.

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { IS_WINDOWS } from "./platform.js";

const LIST_WITHIN_MS = 2_000;

interface Listed {
  pid: number;
  parent: number;
  group: number;
}

/** Spares a program that has left this process's group, as one with `detached` has. */
export function killTrees(roots: readonly number[]): void {
  if (IS_WINDOWS || roots.length === 0) return;

  const all = process.platform === "linux" ? listFromProc() : listFromPs();
  const ownGroup = all.find(({ pid }) => pid === process.pid)?.group;
  const members = all.filter(({ group }) => group === ownGroup);

  const doomed = new Set(members.filter(({ pid }) => roots.includes(pid)));
  for (const { pid } of doomed) {
    for (const child of members.filter(({ parent }) => parent === pid)) doomed.add(child);
  }

  for (const { pid } of doomed) signal(pid, "SIGKILL");
}

/** Signals the group that a child leads, also after the child's own end. */
export function signalGroup(leader: number | undefined, name: NodeJS.Signals): void {
  if (!IS_WINDOWS && leader) signal(-leader, name);
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended, or belongs to another user.
  }
}

/** Slim images have no `ps`. */
function listFromProc(): Listed[] {
  const pids = unlessGone(() => readdirSync("/proc").filter((name) => /^\d+$/.test(name)));

  return pids.flatMap((pid) =>
    unlessGone(() => {
      // The program's name stands in parentheses, and may contain any character.
      const status = readFileSync(`/proc/${pid}/stat`, "utf8");
      const [, parent, group] = status.slice(status.lastIndexOf(")") + 2).split(" ");
      return [{ pid: Number(pid), parent: Number(parent), group: Number(group) }];
    }),
  );
}

function unlessGone<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

function listFromPs(): Listed[] {
  const columns = ["-o", "pid=", "-o", "ppid=", "-o", "pgid="];
  const { stdout } = spawnSync("ps", ["-A", ...columns], { timeout: LIST_WITHIN_MS });

  return [...`${stdout}`.matchAll(/(\d+) +(\d+) +(\d+)/g)].map(([, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
  }));
}
