// Notices changes of an application's code.
//
// It polls, because file events get lost in containers' mounts and when an editor replaces a file.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

const POLL_MS = 500;
/** Not JSON, which a handler may write. */
const SOURCE = /\.[cm]?[jt]sx?$/;

/** The time of each file's last change, by its path. */
type Times = Map<string, number>;

/** Calls `onChange` once the files have been still for a moment, as after a build. */
export function watchSources(folders: string[], onChange: (path: string) => void): void {
  const read = () => {
    const times: Times = new Map();
    for (const folder of new Set(folders)) addTimes(times, folder);
    return times;
  };

  let known = read();
  let pending: string | undefined;

  setInterval(() => {
    const times = read();
    const paths = [...times.keys(), ...known.keys()];
    const changed = paths.find((path) => times.get(path) !== known.get(path));

    if (pending && !changed) onChange(pending);
    known = times;
    pending = changed;
  }, POLL_MS);
}

function addTimes(times: Times, folder: string): void {
  for (const entry of entriesOf(folder)) {
    if (entry.name.startsWith(".") || entry.name === "node_modules") continue;

    const path = join(folder, entry.name);
    if (entry.isDirectory()) addTimes(times, path);
    else if (SOURCE.test(path)) times.set(path, changedAt(path));
  }
}

/** A build may delete a folder or a file at any time. */
function entriesOf(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}

function changedAt(path: string): number {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return 0;
  }
}
