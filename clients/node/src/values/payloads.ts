// Checks payloads with any library that implements Standard Schema, such as zod or valibot.

import { invalid } from "../base/errors.js";
import { parse, stringify, type Written, written } from "./json.js";

type Result<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The part of https://standardschema.dev that this package uses. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly validate: (value: unknown) => Result<Output> | Promise<Result<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export function checkSchema(field: string, schema: StandardSchema | undefined): void {
  if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
    throw invalid(field, "must be a Standard Schema, as from zod or valibot");
  }
}

/** Returns the schema's output. An error names the place of the first problem. */
export async function validated(
  schema: StandardSchema,
  value: unknown,
  place: string,
): Promise<unknown> {
  const result = await schema["~standard"].validate(value);
  if (!result.issues) return result.value;
  const { message = "is invalid", path = [] } = result.issues[0] ?? {};
  const keys = path.map((part) => String(typeof part === "object" ? part.key : part));
  throw invalid([place, ...keys].join("."), message);
}

/** Refuses a payload unless the handler, which gets it as JSON, would get what was meant. */
export async function checkStored(
  schema: StandardSchema | undefined,
  payload: unknown,
  place: string,
): Promise<void> {
  await toStore(schema, [payload], place);
}

/** Checks payloads like `checkStored`, and returns them as they were at the call. */
export async function toStore(
  schema: StandardSchema | undefined,
  payloads: readonly unknown[],
  place: string,
): Promise<(Written | undefined)[]> {
  const all = Array.from(payloads, (payload) => written(payload, place));
  if (!schema) return all;

  for (const [index, json] of all.entries()) {
    await checkArrival(schema, payloads[index], json, place);
  }
  return all;
}

/** Refuses a payload that the handler could not parse from JSON, or would parse as another. */
async function checkArrival(
  schema: StandardSchema,
  payload: unknown,
  json: Written | undefined,
  place: string,
): Promise<void> {
  const stored = parse(json?.text ?? "{}");
  const conversions = json ? conversionsIn(payload, stored) : [];
  const arrived = await validated(schema, stored, place);

  // Most schemas keep a converted value or restore it, as `z.coerce.date()` does. A null may
  // stand where the schema would have put its default.
  const doubtful = conversions.filter(
    ({ path, value }) => value === null || !isSameJson(at(arrived, path), value),
  );
  if (doubtful.length > 0) await checkSameReading(schema, payload, arrived, doubtful, place);
}

/** A part of a payload that JSON gives another type, and the value that is stored for it. */
interface Conversion {
  path: string[];
  value: unknown;
}

function conversionsIn(payload: unknown, stored: unknown): Conversion[] {
  const found: Conversion[] = [];
  const path: string[] = [];

  function visit(sent: unknown, value: unknown): void {
    if (sent === value) return;

    if (!isObject(sent) || !isObject(value) || typeof sent.toJSON === "function") {
      found.push({ path: [...path], value });
      return;
    }

    for (const key of Object.keys(value)) {
      path.push(key);
      visit(sent[key], value[key]);
      path.pop();
    }
  }

  visit(payload, stored);
  return found;
}

/** Refuses a part that the schema reads differently after JSON, such as by a fallback. */
async function checkSameReading(
  schema: StandardSchema,
  payload: unknown,
  arrived: unknown,
  conversions: Conversion[],
  place: string,
): Promise<void> {
  const meant = await readingOf(schema, payload);
  // The schema is written for the stored form alone.
  if (!meant) return;

  const lost = conversions.find(
    ({ path }) => !isSameJson(at(meant.value, path), at(arrived, path)),
  );
  if (!lost) return;

  // A transform that reads the clock or is random gives no two equal results.
  const again = await readingOf(schema, parse(stringify(payload)));
  if (!isSameJson(at(again?.value, lost.path), at(arrived, lost.path))) return;

  throw invalid(
    [place, ...lost.path].join("."),
    "the handler would get another value, because the schema does not read it back from JSON; " +
      "use a schema that does, such as `z.coerce.date()`, or pass a JSON value",
  );
}

async function readingOf(schema: StandardSchema, value: unknown) {
  try {
    return { value: await validated(schema, value, "") };
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function at(root: unknown, path: readonly string[]): unknown {
  return path.reduce((value, key) => (isObject(value) ? value[key] : undefined), root);
}

/** A transform may return what JSON cannot hold. Such values cannot be compared, so they pass. */
function isSameJson(first: unknown, second: unknown): boolean {
  try {
    return first === second || stringify(first) === stringify(second);
  } catch {
    return true;
  }
}
