// Describes what a handler returned or threw, for the job's history.

import { inspect } from "node:util";
import { stringify } from "./json.js";
import { Discard, Retry } from "./outcomes.js";

/** The engine stores 4,096 bytes, and may put a sentence in front. */
const BYTES_MAX = 3_900;
const OUTPUT_BYTES_MAX = 256 * 1024;
const LINE_MAX = 500;
const MEMBERS_MAX = 10;
const DEPTH_MAX = 5;
const PACKAGE = new URL(".", import.meta.url).href;

export interface Logger {
  info?(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

/** Returns an output, or a note on why it is not stored: the work must not be repeated for it. */
export function outputJson(job: string, output: unknown, logger: Logger): string {
  try {
    const text = stringify(output);
    if (Buffer.byteLength(text) <= OUTPUT_BYTES_MAX) return text;
    throw new RangeError(`it is longer than ${OUTPUT_BYTES_MAX} bytes`);
  } catch (problem) {
    const why = cut(problem instanceof Error ? problem.message : "it is not JSON", LINE_MAX);
    logger.warn(`the output of ${job} is not stored: ${why}`);
    return JSON.stringify({ output_not_stored: why });
  }
}

/** What the engine needs to know of a failure. */
export interface Failure {
  error: string;
  delay_ms: number | undefined;
  permanent: boolean;
}

export function failure(thrown: unknown): Failure {
  const delay_ms = thrown instanceof Retry ? thrown.delayMs : undefined;
  return { error: describe(thrown), delay_ms, permanent: thrown instanceof Discard };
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
  if (!(thrown instanceof Error)) {
    return [cut(inspect(thrown, { depth: depth === 0 ? 1 : -1 }), LINE_MAX)];
  }
  const isChosen = thrown instanceof Retry || thrown instanceof Discard;
  const isFrame = (line: string) => /^\s+at /.test(line) && !line.includes(PACKAGE);
  const stack = `${thrown.stack}`
    .slice(-BYTES_MAX * 4)
    .split("\n")
    .filter(isFrame);
  const own = isChosen
    ? [cut(thrown.message, BYTES_MAX)]
    : [String(thrown), ...stack.slice(0, frames)].map((line) => cut(line, LINE_MAX));
  if (depth === DEPTH_MAX) return own;
  const nested = (label: string, inner: unknown) => {
    const [first, ...rest] = lines(inner, frames, depth + 1);
    return [`${label}: ${first}`, ...rest].map((line) => `  ${line}`);
  };
  const members: unknown[] = thrown instanceof AggregateError ? thrown.errors : [];
  return [
    ...own,
    ...members
      .slice(0, MEMBERS_MAX)
      .flatMap((member, index) => nested(`${index + 1} of ${members.length}`, member)),
    ...(thrown.cause === undefined ? [] : nested("caused by", thrown.cause)),
  ];
}

/** Shortens a text. Cutting bytes cannot leave a lone surrogate, which JSON parsers reject. */
export function cut(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text.slice(0, bytesMax + 1));
  return bytes.length <= bytesMax ? `${bytes}` : `${bytes.toString("utf8", 0, bytesMax - 6)}…`;
}
