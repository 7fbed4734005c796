// The values that `JSON.stringify` would silently write as something else.
//
// Some conversions are documented, and programs rely on them: `toJSON` is called, an instance
// becomes its public fields, and `undefined` and functions vanish from objects and are null in
// arrays. No test here uses only `instanceof`, because Jest runs code with globals of its own.

import { isBoxedPrimitive, isDate, isPromise } from "node:util/types";

const BYTES = 'pass text, such as `Buffer.from(bytes).toString("base64")`, or an array';
const REMEDIES: Record<string, string> = {
  ArrayBuffer: BYTES,
  Error: "pass its `message`",
  Map: "pass `Object.fromEntries(map)`",
  Promise: "await it",
  Set: "pass `[...set]`",
  Uint8Array: BYTES,
};

export function isError(value: unknown): value is Error {
  return value instanceof Error || Error.isError(value);
}

/** Returns whether a value is an object whose content is its fields. */
export function isPlainRecord(value: unknown): boolean {
  return typeof value === "object" && value !== null && tagOf(value) === "Object";
}

function isPlain(value: object): boolean {
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}

/** Returns the built-in kind of an object, such as `Map`, or else `Object`. */
function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** Returns the value to write for an object: the primitive in a box, or what `adapt` returns. */
export function unwrapped(value: object, adapt?: (value: object) => object): unknown {
  if (isPlain(value)) return value;
  if (isBoxedPrimitive(value)) return value.valueOf();
  return adapt ? adapt(value) : value;
}

/** Returns the fields that say how a call ended, for an error or a response of `fetch`. */
export function summarized(value: object): object {
  if (isError(value)) return { ...value, name: value.name, message: value.message };
  if (tagOf(value) !== "Response") return value;

  const { ok, status, statusText } = value as Response;
  return { ...value, ok, status, statusText };
}

/** Says why JSON cannot hold a value, and what to do. `original` is the value before `toJSON`. */
export function lossIn(value: unknown, original: unknown, isRoot: boolean): string | undefined {
  switch (typeof value) {
    case "number":
      return Number.isFinite(value) ? undefined : `is ${value}; pass a finite number, or null`;
    case "symbol":
      return "is a symbol; pass a string";
    case "function":
      return isRoot ? "is a function; pass its result" : undefined;
    case "undefined":
      return isRoot ? "has a `toJSON` that returns nothing" : undefined;
    case "object":
      if (value !== null) return isPlain(value) ? undefined : lossInInstance(value);
      return isDate(original) ? "is an invalid Date; pass a valid one, or null" : undefined;
    default:
      return undefined;
  }
}

/** Returns whether a loss is refused without `strict` too, because no release has accepted it. */
export function isAlwaysRefused(value: unknown, isRoot: boolean): boolean {
  if (typeof value !== "object") return isRoot || typeof value === "number";
  if (value instanceof Map || value instanceof Set) return true;
  return value !== null && ["Map", "Set"].includes(tagOf(value));
}

function lossInInstance(value: object): string | undefined {
  if (!hidesContent(value)) return undefined;

  const tag = tagOf(value);
  const name = value.constructor?.name || tag;
  const remedy = REMEDIES[tag] ?? "pass its data as a plain object, or give it a `toJSON`";
  return `is an instance of ${name}, whose content would be lost; ${remedy}`;
}

/** Returns whether an instance keeps its content elsewhere than in its public fields. */
function hidesContent(value: object): boolean {
  if (isError(value)) return !Object.keys(value).includes("message");
  if (isPromise(value) || ArrayBuffer.isView(value)) return true;

  const tag = tagOf(value);
  if (tag === "Map" || tag === "Set") return true;
  if (Object.keys(value).length > 0) return false;

  // An instance of an ordinary class may simply be empty.
  const hasPrivateFields = /\bthis\.#/.test(`${value.constructor}`);
  return tag !== "Object" || Symbol.iterator in value || hasPrivateFields;
}
