// Finds the `postrider` program, and starts it for a database.

import { type ChildProcessByStdio, execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { EngineError } from "../base/errors.js";
import { type Fleet, variablesOf } from "../base/fleet.js";
import { ownPath, requireFrom } from "../base/location.js";
import {
  apartFromTerminal,
  MUSL_PACKAGE,
  PROGRAM_FILE,
  programPackages,
} from "../base/platform.js";
import type { PasswordCallback } from "./passwords.js";

/** The program's exit code for an invalid declaration, setting or flag. */
export const INVALID_USAGE = "2";

export type Child = ChildProcessByStdio<Writable, Readable, Readable | null>;

export interface Target {
  url: string | undefined;
  schema: string;
  fleet?: Fleet | undefined;
  password?: PasswordCallback | undefined;
}

/** Prefers the program of this project to one on the PATH. */
export function findProgram(): string {
  if (process.env.POSTRIDER_PROGRAM) return process.env.POSTRIDER_PROGRAM;

  // The second is for a bundle outside its project.
  for (const from of [ownPath() ?? "", join(process.cwd(), "package.json")]) {
    // pnpm and Yarn show a package only to the one that depends on it.
    const server = resolveFrom(from, "postrider-server/package.json") ?? from;

    for (const holder of programPackages()) {
      const found = resolveFrom(server, `${holder}/bin/${PROGRAM_FILE}`);
      if (found) return found;
    }

    // Older releases of `postrider-server` have the program themselves.
    const found = resolveFrom(from, `postrider-server/bin/${PROGRAM_FILE}`);
    if (found) return found;
  }
  return PROGRAM_FILE;
}

function resolveFrom(path: string, request: string): string | undefined {
  try {
    return requireFrom(path).resolve(request);
  } catch {
    return undefined;
  }
}

export function variables(database: Target): NodeJS.ProcessEnv {
  // The URL stays out of the arguments, which every user of the machine can read.
  const url = database.url ? { DATABASE_URL: database.url } : {};
  return {
    ...process.env,
    POSTRIDER_SCHEMA: database.schema,
    ...url,
    ...variablesOf(database.fleet),
  };
}

/** Runs a command to its end, and throws what it says if it fails. */
export function runProgram(database: Target, words: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { env: variables(database), windowsHide: true };
    execFile(findProgram(), words, options, (error, _, said) => {
      if (!error) resolve();
      else reject(said ? new EngineError(said.trim().replace(/^error: /, "")) : notStarted(error));
    });
  });
}

export function startProgram(database: Target, words: readonly string[]): Child {
  // The engine must get no Ctrl-C before the worker has decided.
  const child = spawn(findProgram(), words, { env: variables(database), ...apartFromTerminal() });
  child.stderr?.on("data", (chunk) => process.stderr.write(chunk));
  return child as Child;
}

export function notStarted(cause: Error): EngineError {
  const message = `cannot start the program: ${cause.message}`;
  return new EngineError(message, { hint: hintForStart(cause), cause });
}

function hintForStart(cause: Error): string {
  if (!exists(findProgram())) {
    return "Install the package postrider-server, or set POSTRIDER_PROGRAM.";
  }

  if (cause.message.includes("ENOENT")) {
    return (
      "The file exists, but its loader does not. It needs glibc. On Alpine, install " +
      `${MUSL_PACKAGE}, or set POSTRIDER_PROGRAM to the program from the archive for linux-musl.`
    );
  }
  return "The file exists. Check that it is executable, and built for this system.";
}

/** Looks for a path, or for a bare name in the PATH. */
function exists(program: string): boolean {
  if (basename(program) !== program) return existsSync(program);

  const folders = process.env.PATH?.split(delimiter) ?? [];
  return folders.some((folder) => existsSync(join(folder, program)));
}

export function exited(code: number | null, signal: string | null): EngineError {
  const how = signal ? `was killed by ${signal}` : `exited with code ${code}`;
  const details = { code: code?.toString(), hint: "Its standard error may say why." };
  return new EngineError(`the engine ${how}`, details);
}
