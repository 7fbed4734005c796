// Sends the lines of `console` and of pino to the log of the job whose handler writes them.
//
// The copy of the package that a logger was set up with need not be the one that runs the worker,
// so workers offer their logs to the whole process.

import { format } from "node:util";
import { processWide } from "../base/process-wide.js";
import type { LogLevel } from "../recording/following.js";
import { parse, stringifyStrictly } from "../values/json.js";
import { isError } from "../values/losses.js";
import { describe } from "../values/report.js";
import type { JobLog } from "./job-log.js";
import { Scope } from "./scope.js";

const LEVELS_OF_CONSOLE = {
  debug: "debug",
  log: "info",
  info: "info",
  warn: "warning",
  error: "error",
} as const;
const PINO_INFO = 30;
const PINO_WARN = 40;
const PINO_ERROR = 50;
const NUL_OR_HALF_SURROGATE = /[\0\p{Surrogate}]/gu;

const shared = processWide("loggers", () => ({
  finders: new Set<() => Pick<JobLog, "isOpen" | "append"> | undefined>(),
  /** The functions that `captureConsole` has put in place. */
  wrappers: new WeakSet<object>(),
  /** Set while a line is written, so that what this logs in turn is left out. */
  isWriting: false,
}));

/** Lets loggers find the logs of this copy's handlers, until the returned function is called. */
export function offerJobLogs(): () => void {
  const find = () => Scope.current()?.log;
  shared.finders.add(find);

  return () => void shared.finders.delete(find);
}

function runningLog() {
  if (shared.isWriting) return undefined;

  for (const find of shared.finders) {
    const log = find();
    if (log?.isOpen) return log;
  }
  return undefined;
}

/** Appends a line if a handler is running, and then calls `next`, whose own lines are left out. */
function capture(read: () => [text: string, level: LogLevel], next?: () => void): void {
  const log = runningLog();
  if (!log) {
    next?.();
    return;
  }

  shared.isWriting = true;
  try {
    const [text, level] = read();
    log.append(text.replace(NUL_OR_HALF_SURROGATE, "\ufffd"), level);
  } catch {
    log.append("a line that cannot be printed", "warning");
  } finally {
    try {
      next?.();
    } finally {
      shared.isWriting = false;
    }
  }
}

/**
 * Copies what the handlers of an {@link App} write with `console.debug`, `log`, `info`, `warn` and
 * `error` into the log of their job. Call it once when the process starts. A second call, as after
 * a hot reload, changes nothing.
 *
 * The console prints as before. Each line is stored as text with its level, and an error with its
 * stack. Lines from outside a handler go to no job. {@link JobKind.follow} yields these lines too,
 * so show your users only the entries whose `level` is null.
 * @category Logs
 */
export function captureConsole(): void {
  for (const name of Object.keys(LEVELS_OF_CONSOLE) as (keyof typeof LEVELS_OF_CONSOLE)[]) {
    const print = console[name];
    if (shared.wrappers.has(print)) continue;

    console[name] = (...values: unknown[]) =>
      capture(
        () => [consoleText(values), LEVELS_OF_CONSOLE[name]],
        () => Reflect.apply(print, console, values),
      );
    shared.wrappers.add(console[name]);
  }
}

/** Writes errors as in a job's history, without the properties that may contain credentials. */
function consoleText(values: unknown[]): string {
  const shown = values.map((value) => (isError(value) ? describe(value) : value));
  return isError(values[0]) ? format("%s", ...shown) : format(...shown);
}

/**
 * Returns a destination for pino, which appends what the handlers of an {@link App} log to the log
 * of their job. It ignores lines from outside a handler.
 *
 * Each line is stored as text with its level and its error's stack, after pino's `redact`. pino's
 * `multistream` passes on `info` and above, unless you give it `{ level: "debug", stream }`.
 * {@link JobKind.follow} yields these lines too, so show your users only the entries whose `level`
 * is null.
 *
 * @example
 * ```ts
 * const logger = pino({}, pino.multistream([process.stdout, jobLogStream()]));
 * ```
 * @category Logs
 */
export function jobLogStream(): { write(line: string): void } {
  // Not a `Writable`, which may hold a line back until another job runs.
  const stream = {
    // By this pino knows a stream from options.
    writable: true,
    // Has pino set `lastLevel`, whatever its formatters make of the level in the line.
    [Symbol.for("pino.metadata")]: true,
    lastLevel: PINO_INFO,
    write: (line: string) => capture(() => [pinoText(`${line}`), levelOfPino(stream.lastLevel)]),
  };
  return stream;
}

function levelOfPino(level: number): LogLevel {
  if (level >= PINO_ERROR) return "error";
  if (level >= PINO_WARN) return "warning";
  return level >= PINO_INFO ? "info" : "debug";
}

/** Returns the message, the fields and the error. They come from the line, which is redacted. */
function pinoText(line: string): string {
  if (!line.startsWith("{")) return line.trimEnd();

  const { level, time, pid, hostname, msg, ...fields } = parse(line) as Record<string, unknown>;
  const { stack } = Object(fields.err);
  if (typeof stack === "string") delete fields.err;

  const details = Object.keys(fields).length > 0 ? stringifyStrictly(fields) : undefined;
  const text = [msg, details].filter((part) => part !== undefined).join(" ");
  return typeof stack === "string" ? `${text}\n${stack}` : text;
}
