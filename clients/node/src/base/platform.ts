// What differs between Linux, macOS and Windows.

import type { SpawnOptions } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import type { Writable } from "node:stream";
import { isatty } from "node:tty";

export const IS_WINDOWS = process.platform === "win32";
const STANDARD_ERROR = 2;

export const PROGRAM_FILE = IS_WINDOWS ? "postrider.exe" : "postrider";

const PROGRAM_PACKAGE = `postrider-server-${process.platform}-${process.arch}`;
/** On Linux, the package with the static program. */
export const MUSL_PACKAGE = `${PROGRAM_PACKAGE}-musl`;

/** The loaders of glibc, for x86-64 and ARM. */
const LOADERS = ["/lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-aarch64.so.1"];

/** On Windows, SIGBREAK is Ctrl-Break, and SIGHUP is the closing of the console. */
export const STOP_SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS
  ? ["SIGINT", "SIGTERM", "SIGBREAK", "SIGHUP"]
  : ["SIGINT", "SIGTERM"];

/** Lists the optional dependencies of `postrider-server` that may run here, the best first. */
export function programPackages(exists: (path: string) => boolean = existsSync): string[] {
  if (process.platform !== "linux") return [PROGRAM_PACKAGE];

  // Some package managers ignore `libc`, and install both. Alpine's gcompat has glibc's loader.
  const hasGlibc = LOADERS.some(exists) && !exists("/etc/alpine-release");
  return hasGlibc ? [PROGRAM_PACKAGE, MUSL_PACKAGE] : [MUSL_PACKAGE, PROGRAM_PACKAGE];
}

/**
 * Returns the options for a child that gets no Ctrl-C, and can clean up after this process has
 * died. On Windows such a child has no console, so pass on its `stderr` if that is a pipe.
 */
export function apartFromTerminal(): SpawnOptions {
  const log = IS_WINDOWS && isatty(STANDARD_ERROR) ? "pipe" : "inherit";
  return { detached: true, windowsHide: true, stdio: ["pipe", "pipe", log] };
}

/** Writes to a child's input, even if the event loop then blocks or the process exits. */
export function writeNow(pipe: Writable, text: string): void {
  // On Windows a write ends only in the loop's next turn, and `write` holds back others until then.
  if (IS_WINDOWS) pipe._write(text, "utf8", (error) => error && pipe.destroy(error));
  else pipe.write(text);
}

export function exitFor(signal: NodeJS.Signals): never {
  process.exit(128 + constants.signals[signal]);
}

/** Sends this process a signal. A container's first process gets only those that it handles. */
export function raise(signal: NodeJS.Signals): void {
  if ((IS_WINDOWS || process.pid === 1) && process.listenerCount(signal) === 0) exitFor(signal);

  // On Windows, `kill` would end the process without calling its listeners.
  if (IS_WINDOWS) process.emit(signal, signal);
  else process.kill(process.pid, signal);
}

/** Returns the words of a process's command, or none on a system without /proc. */
export function commandOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return [];
  }
}
