// JSON that keeps every digit of its numbers.
//
// Such numbers pass through `JSON` as strings that hold a random marker. `JSON.rawJSON` cannot
// insert a whole object that is already written, and only a reviver sees a number's text, which
// limits the nesting.

import { randomUUID } from "node:crypto";
import { InvalidError } from "../base/errors.js";
import { applicationFrameOf } from "../base/stack.js";
import { Rules, STRICT } from "../base/strict.js";
import { isAlwaysRefused, lossIn, summarized, unwrapped } from "./losses.js";

const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;
/** Not whole strings: matching one with millions of escapes would overflow the stack. */
const ESCAPE_QUOTE_OR_NUMBER = /\\["\\]|"|-?\d[\d.e+-]*/gi;
/** Matches wherever a number may have more digits than a `number` holds, and in some strings. */
const LONG_NUMBER = /(^|[:,[\s])-?([\d.]{16}|[\d.]+e)/i;
const INTEGER = /^-?\d+$/;
/** SQL can read a smaller number as a `bigint`, but only without `.0`. */
const BIGINT_COLUMN_MAX = 2 ** 63;
const LARGE_NUMBER =
  "is a number beyond 2^53, which is stored as an integer, and without a schema arrives as a " +
  "`bigint`. With `strict: true` it gets `.0` and stays a number; pass a `bigint` for an integer";
const FIELD = /^[a-z_]{1,40}$/i;

/**
 * A JSON number with more digits than a `number` holds. A payload's fraction arrives as one if a
 * `number` would round it. Put one into a payload to store a number with all its digits.
 *
 * @example
 * ```ts
 * await priceSet.record(tx, "item:7", { price: new ExactNumber("0.12345678901234567890123") });
 * ```
 * @category Values
 */
export class ExactNumber {
  /** The number as JSON writes it. Pass it to a decimal library. */
  readonly text: string;

  /**
   * Wraps the text of a JSON number, such as `"-1.5e3"`.
   * @throws An {@link InvalidError} if the text is not a JSON number.
   */
  constructor(text: string) {
    if (!NUMBER.test(text)) throw new InvalidError(`${JSON.stringify(text)} is not a JSON number`);
    this.text = text;
  }

  /** Returns the number's text with all its digits. */
  toString(): string {
    return this.text;
  }
}

/** A value that is already written. `stringify` inserts its text. */
export class Written {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * Writes a value as JSON by the rules for payloads. Unlike `JSON.stringify`, it writes a `bigint`
 * and an {@link ExactNumber} with all their digits. Use it to print a payload or a log entry, which
 * may contain either.
 *
 * It keeps the rules of `strict` only if the environment variable `POSTRIDER_STRICT` is `1` or
 * `true`.
 * @throws An {@link InvalidError} if JSON would lose a part, such as `NaN`, a `Map` or a `Set`, or
 *   if the value is circular. With the rules of `strict`, also for an invalid `Date`, a typed
 *   array, an `Error` and the like.
 * @category Values
 */
export function stringify(value: unknown): string {
  return write(value, "value", new Rules());
}

/** Writes a document of the package's own, in which the payloads are already `Written`. */
export function stringifyStrictly(value: unknown): string {
  return write(value, "value", STRICT);
}

/** Writes a payload now, so that later changes to it do not count. Errors begin with `field`. */
export function written(payload: unknown, field: string, rules: Rules): Written | undefined {
  if (payload === undefined || payload instanceof Written) return payload;
  return new Written(write(payload, field, rules));
}

/**
 * Writes what a handler or step returns. That is often just what its last call returned, as with
 * `fetch` or `Promise.allSettled`, so responses and errors are summarized instead of refused.
 */
export function stringifyResult(result: unknown, field: string, rules: Rules): string {
  return write(result, field, rules, true);
}

function write(root: unknown, field: string, rules: Rules, isResult = false): string {
  const adapt = isResult ? summarized : undefined;
  const verbatim: string[] = [];
  let marker = "";

  // The containers from the root to the current value, and the key of each.
  const containers: object[] = [];
  const keys: string[] = [];

  function mark(text: string): string {
    marker ||= randomUUID();
    verbatim.push(text);
    return marker;
  }

  function refusal(key: string, problem: string): InvalidError {
    const place = [field, ...[...keys, key].slice(1)].join(".");
    const error = new InvalidError(`cannot write JSON: ${place} ${problem}`, { field: place });

    // A stack has ten frames, which must reach the application.
    Error.captureStackTrace(error, write);
    return error;
  }

  /** Shows only the keys that look like fields, because others may be data. */
  function warn(key: string, problem: string): void {
    const shown = [...keys, key].slice(1).map((each) => (FIELD.test(each) ? each : "*"));
    const variable = rules.followsVariable ? " (for this call, set POSTRIDER_STRICT=1)" : "";
    const message = `${[field, ...shown].join(".")} ${problem}${variable}`;

    const here = new Error();
    Error.captureStackTrace(here, write);
    rules.warn(message, message, applicationFrameOf(here));
  }

  function writeLarge(key: string, large: number): string {
    const text = withFraction(large);
    if (isResult || Math.abs(large) >= BIGINT_COLUMN_MAX || rules.isStrict) return text;

    warn(key, LARGE_NUMBER);
    return text.slice(0, -".0".length);
  }

  function convert(this: Record<string, unknown>, key: string, given: unknown): unknown {
    // `given` is what `toJSON` made of the value, and applications define that for `bigint` too.
    const original = this[key];
    if (typeof original === "bigint") return mark(`${original}`);
    if (typeof given === "string" || typeof given === "boolean") return given;

    while (containers.length > 0 && containers.at(-1) !== this) {
      containers.pop();
      keys.pop();
    }

    if (given instanceof ExactNumber || given instanceof Written) return mark(given.text);
    const value = typeof given === "object" && given !== null ? unwrapped(given, adapt) : given;
    if (typeof value === "bigint") return mark(`${value}`);

    const isRoot = containers.length === 0;
    const problem = lossIn(value, original, isRoot);
    if (problem && (rules.isStrict || isAlwaysRefused(value, isRoot))) throw refusal(key, problem);
    if (problem) warn(key, `${problem}. With \`strict: true\`, this would be refused`);

    if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
      return mark(writeLarge(key, value));
    }
    if (typeof value === "object" && value !== null) {
      containers.push(value);
      keys.push(key);
    }
    return value;
  }

  try {
    const text = JSON.stringify(root ?? null, convert);
    let inserted = 0;
    return marker ? text.replaceAll(`"${marker}"`, () => verbatim[inserted++] as string) : text;
  } catch (cause) {
    if (cause instanceof InvalidError) throw cause;
    throw new InvalidError(`cannot write JSON: ${cause}`, { field, cause });
  }
}

/**
 * Writes a large `number` with all its places and `.0`, which `jsonb` keeps. An exponent would come
 * back as a plain integer, and so be read as a `bigint`.
 */
function withFraction(large: number): string {
  const [mantissa = "", exponent] = Math.abs(large).toExponential().split("e");
  const places = mantissa.replace(".", "").padEnd(Number(exponent) + 1, "0");
  return `${large < 0 ? "-" : ""}${places}.0`;
}

/** Returns the `number` that was stored as this integer, if any was. */
export function asLargeNumber(integer: bigint): number | undefined {
  const large = Number(integer);
  return Number.isFinite(large) && withFraction(large) === `${integer}.0` ? large : undefined;
}

/** Returns a number's significant digits. */
function digits(text: string): string {
  return /[1-9](\d*[1-9])?/.exec(text.replace(/\.|e.*/gi, ""))?.[0] ?? "";
}

function fitsNumber(text: string): boolean {
  const number = Number(text);
  return INTEGER.test(text) ? Number.isSafeInteger(number) : digits(`${number}`) === digits(text);
}

/**
 * Reads JSON without losing digits. Unlike `JSON.parse`, it returns a `bigint` for an integer
 * beyond `Number.MAX_SAFE_INTEGER`, and an {@link ExactNumber} for a fraction that a `number` would
 * round.
 *
 * @example
 * ```ts
 * parse('{"id": 9007199254740993}'); // { id: 9007199254740993n }
 * ```
 * @throws A `SyntaxError` if the text is not JSON.
 * @category Values
 */
export function parse(text: string): unknown {
  if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  const marker = randomUUID();
  let isInString = false;
  const marked = text.replace(ESCAPE_QUOTE_OR_NUMBER, (token) => {
    if (token === '"') isInString = !isInString;
    return !isInString && NUMBER.test(token) && !fitsNumber(token) ? `"${marker}${token}"` : token;
  });
  if (marked.length === text.length) return JSON.parse(text);
  // A reviver would overflow the stack on nesting that PostgreSQL accepts.
  const root = { value: JSON.parse(marked) as unknown };
  const containers: Record<string, unknown>[] = [root];
  for (const container of containers) {
    for (const [key, value] of Object.entries(container)) {
      if (typeof value === "string" && value.startsWith(marker)) {
        const number = value.slice(marker.length);
        container[key] = INTEGER.test(number) ? BigInt(number) : new ExactNumber(number);
      } else if (typeof value === "object" && value !== null) {
        containers.push(value as Record<string, unknown>);
      }
    }
  }
  return root.value;
}

/** Copies parsed JSON. `structuredClone` would lose each `ExactNumber`, and limit the nesting. */
export function copied<T>(original: T): T {
  const root = { value: original };
  const containers: Record<string, unknown>[] = [root];
  for (const container of containers) {
    for (const [key, value] of Object.entries(container)) {
      if (typeof value !== "object" || value === null || value instanceof ExactNumber) continue;
      container[key] = Array.isArray(value) ? [...value] : { ...value };
      containers.push(container[key] as Record<string, unknown>);
    }
  }
  return root.value;
}
