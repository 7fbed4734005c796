// Describes what a handler returned or threw, for the job's history.

import { inspect } from "node:util";
import { Discard, Retry, StepFailed } from "../base/outcomes.js";
import { framesOf } from "../base/stack.js";
import type { Rules } from "../base/strict.js";
import { stringifyResult, Written } from "./json.js";
import { isError } from "./losses.js";

/** The engine stores 4,096 bytes, and may put a sentence in front. */
const BYTES_MAX = 3_900;
const OUTPUT_BYTES_MAX = 256 * 1024;
const ENTRY_BYTES_MAX = 1024 * 1024;
const LINE_MAX = 500;
const MEMBERS_MAX = 10;
const DEPTH_MAX = 5;
/** `JSON.stringify` escapes a surrogate only if its other half is missing. */
const NUL_OR_HALF_SURROGATE = /\\u(0000|d[89a-f])/;
const NOT_JSONB = "it contains NUL or half a surrogate pair, which PostgreSQL cannot store";

/**
 * Gets the library's own messages, each as one string. `console` and the loggers of pino fit this
 * type.
 * @category Logs
 */
export interface Logger {
  /** Gets notes on normal operation, such as a hot reload. Without it, they are dropped. */
  info?(message: string): void;

  /** Gets problems that do not fail a job, such as an output that cannot be stored. */
  warn(message: string): void;

  /** Gets the errors of handlers and steps, and the failures of the worker. */
  error(message: string): void;
}

/** Returns an output, or a note on why it is not stored: the work must not be repeated for it. */
export function outputJson(job: string, output: unknown, logger: Logger, rules: Rules): string {
  try {
    const text = stringifyResult(output, "output", rules);
    if (!fitsJsonb(text)) throw new RangeError(NOT_JSONB);
    if (Buffer.byteLength(text) <= OUTPUT_BYTES_MAX) return text;
    throw new RangeError(`it is longer than ${OUTPUT_BYTES_MAX} bytes`);
  } catch (problem) {
    const why = cut(problem instanceof Error ? problem.message : "it is not JSON", LINE_MAX);
    logger.warn(`the output of ${job} is not stored: ${why}`);
    return JSON.stringify({ output_not_stored: why });
  }
}

/** Returns the output for `complete`. Text that `jsonb` refuses would undo the job's work. */
export function completedOutput(name: string, output: unknown, rules: Rules): Written | undefined {
  if (output === undefined || output === null) return undefined;

  const text = stringifyResult(output, "output", rules);
  if (fitsJsonb(text)) return new Written(text);

  rules.warn(`an output of \`${name}\` is not stored: ${NOT_JSONB}`, `${name} completes with NUL`);
  return new Written(JSON.stringify({ output_not_stored: NOT_JSONB }));
}

export const BATCH_HAS_NO_OUTPUT =
  "a batch has no outputs. Return nothing, and report a failed delivery with `batch.fail`";

/** Warns once for each handler, if it has returned a value. */
export function warnOfDroppedOutput(
  name: string,
  output: unknown,
  why: string,
  rules: Rules,
): void {
  if (output === undefined || output === null) return;

  const message = `the value that the handler of \`${name}\` returns is dropped: ${why}`;
  rules.warn(message, `${name} drops its value`);
}

/** Returns a report of progress. Text that `jsonb` refuses would fail every attempt. */
export function storableProgress(progress: unknown, rules: Rules): Written {
  const text = stringifyResult(progress, "progress", rules);
  return new Written(fitsJsonb(text) ? text : JSON.stringify({ progress_not_stored: NOT_JSONB }));
}

/** Returns an entry for a job's log, or throws why it must be dropped. */
export function entryJson(value: unknown, rules: Rules): string {
  const text = stringifyResult(value, "value", rules);
  if (!fitsJsonb(text)) throw new RangeError(NOT_JSONB);
  if (Buffer.byteLength(text) <= ENTRY_BYTES_MAX) return text;
  throw new RangeError(`it is longer than ${ENTRY_BYTES_MAX} bytes`);
}

function fitsJsonb(json: string): boolean {
  if (!NUL_OR_HALF_SURROGATE.test(json)) return true;

  // After an escaped backslash, `u0000` is plain text.
  return !NUL_OR_HALF_SURROGATE.test(json.replaceAll("\\\\", ""));
}

/** What the engine needs to know of a failure. */
export interface Failure {
  error: string;
  delay_ms: number | undefined;
  permanent: boolean;
}

export function failure(thrown: unknown): Failure {
  const delay_ms = thrown instanceof Retry ? thrown.delayMs : undefined;
  return { error: describe(thrown), delay_ms, permanent: isPermanent(thrown) };
}

/** Returns whether an error rules out further attempts. */
export function isPermanent(thrown: unknown): boolean {
  return thrown instanceof Discard || thrown instanceof StepFailed;
}

/** Returns a first line that names the error, then its stack, causes and group members. */
export function describe(thrown: unknown): string {
  let text = "";
  try {
    // The innermost frames of every cause say more than all frames of the first.
    for (const frames of [30, 4, 1]) {
      text = lines(thrown, frames, 0).join("\n");
      if (Buffer.byteLength(text) <= BYTES_MAX) break;
    }
  } catch {
    text = "an error that cannot be printed";
  }
  return cut(text, BYTES_MAX);
}

/** Leaves out the properties of errors and causes, in which HTTP clients keep their credentials. */
function lines(thrown: unknown, frames: number, depth: number): string[] {
  if (!isError(thrown)) {
    const options = { depth: depth === 0 ? 1 : -1, breakLength: Number.POSITIVE_INFINITY };
    return [cut(inspect(thrown, options), LINE_MAX)];
  }

  const isChosen = thrown instanceof Retry || isPermanent(thrown);
  const own = isChosen
    ? [cut(thrown.message, BYTES_MAX)]
    : [headline(thrown), ...framesOf(thrown).slice(0, frames)].map((line) => cut(line, LINE_MAX));
  if (depth === DEPTH_MAX) return own;

  const nested = (label: string, inner: unknown) => {
    const text = `${label}: ${lines(inner, frames, depth + 1).join("\n")}`;
    return text.split("\n").map((line) => `  ${line}`);
  };
  const members = membersOf(thrown);

  return [
    ...own,
    ...members
      .slice(0, MEMBERS_MAX)
      .flatMap((member, index) => nested(`${index + 1} of ${members.length}`, member)),
    ...(thrown.cause === undefined ? [] : nested("caused by", thrown.cause)),
  ];
}

export function nameOf(error: Error): string {
  // Many subclasses set no name. A minifier leaves them one of a letter or two.
  const className = `${error.constructor?.name ?? ""}`;
  return error.name === "Error" && className.length > 2 ? className : `${error.name}`;
}

/** Returns `Name: message`. Lists show only its first line, so that must not be blank. */
function headline(error: Error): string {
  // When no address of a host answers, Node throws an `AggregateError` without a message.
  const [firstMember] = membersOf(error);
  const message = `${error.message || (isError(firstMember) ? firstMember.message : "")}`.trim();

  return message ? `${nameOf(error)}: ${message}` : nameOf(error);
}

export function membersOf(error: Error): unknown[] {
  // Under Jest, the errors that Node makes are no instances of the global classes.
  const isGroup = error instanceof AggregateError || error.name === "AggregateError";
  return isGroup && "errors" in error && Array.isArray(error.errors) ? error.errors : [];
}

/** Shortens a text. Cutting bytes cannot leave a lone surrogate, which JSON parsers reject. */
export function cut(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text.slice(0, bytesMax + 1));
  return bytes.length <= bytesMax ? `${bytes}` : `${bytes.toString("utf8", 0, bytesMax - 6)}…`;
}
