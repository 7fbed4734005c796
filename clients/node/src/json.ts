// JSON that keeps every digit of its numbers.
//
// Node 20 can neither read nor write a number's text, so such numbers pass through `JSON` as
// strings that begin with a random marker.

import { randomUUID } from "node:crypto";
import { InvalidError } from "./errors.js";

const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;
/** Not whole strings: matching one with millions of escapes would overflow the stack. */
const ESCAPE_QUOTE_OR_NUMBER = /\\["\\]|"|-?\d[\d.e+-]*/gi;
/** Matches wherever a number may have more digits than a `number` holds, and in some strings. */
const LONG_NUMBER = /(^|[:,[\s])-?([\d.]{16}|[\d.]+e)/i;
const INTEGER = /^-?\d+$/;

/** A JSON number with more digits than a `number` holds. */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    if (!NUMBER.test(text)) throw new InvalidError(`${JSON.stringify(text)} is not a JSON number`);
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/** Like `JSON.stringify`, but writes `bigint` and `ExactNumber`, and rejects what JSON loses. */
export function stringify(value: unknown): string {
  const marker = randomUUID();
  function convert(this: Record<string, unknown>, key: string, value: unknown): unknown {
    // `value` is a string already if the application defines `BigInt.prototype.toJSON`.
    const exact = typeof this[key] === "bigint" ? this[key] : value;
    if (typeof exact === "bigint" || exact instanceof ExactNumber) return `${marker}${exact}`;
    const isInRange = typeof value !== "number" || Number.isFinite(value);
    if (isInRange && !(value instanceof Map || value instanceof Set)) return value;
    throw new TypeError(`${JSON.stringify(key)} is ${value}`);
  }
  try {
    const [first, ...marked] = JSON.stringify(value ?? null, convert).split(`"${marker}`);
    return first + marked.map((part) => part.replace('"', "")).join("");
  } catch (cause) {
    throw new InvalidError(`cannot write JSON: ${cause}`, { cause });
  }
}

/** Returns a number's significant digits. */
function digits(text: string): string {
  return /[1-9](\d*[1-9])?/.exec(text.replace(/\.|e.*/gi, ""))?.[0] ?? "";
}

function fitsNumber(text: string): boolean {
  const number = Number(text);
  return INTEGER.test(text) ? Number.isSafeInteger(number) : digits(`${number}`) === digits(text);
}

/** Like `JSON.parse`, but returns a `bigint` or `ExactNumber` where a `number` would lose digits. */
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
