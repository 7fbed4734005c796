// Finds the `postrider` program, and starts it for a database.

import { type ChildProcessByStdio, execFile, spawn } from "node:child_process";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { EngineError } from "./errors.js";
import { type Fleet, variablesOf } from "./fleet.js";
import { ownPath, requireFrom } from "./location.js";
import type { PasswordCallback } from "./passwords.js";

export type Child = ChildProcessByStdio<Writable, Readable, null>;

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
    try {
      return requireFrom(from).resolve("postrider-server/bin/postrider");
    } catch {
      // Not installed there.
    }
  }
  return "postrider";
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
    execFile(findProgram(), words, { env: variables(database) }, (error, _, said) => {
      if (!error) resolve();
      else reject(said ? new EngineError(said.trim().replace(/^error: /, "")) : notStarted(error));
    });
  });
}

export function startProgram(database: Target, words: readonly string[]): Child {
  const env = variables(database);
  // In a session of its own, the engine gets no Ctrl-C before the worker has decided.
  return spawn(findProgram(), words, { env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
}

export function notStarted(cause: Error): EngineError {
  const hint = "Install the package postrider-server, or set POSTRIDER_PROGRAM.";
  return new EngineError(`cannot start the program: ${cause.message}`, { hint, cause });
}

export function exited(code: number | null, signal: string | null): EngineError {
  const how = signal ? `was killed by ${signal}` : `exited with code ${code}`;
  return new EngineError(`the engine ${how}`, { hint: "Its standard error may say why." });
}
