// Checks payloads with any library that implements Standard Schema, such as zod or valibot.

import { invalid } from "./errors.js";
import { parse, stringify } from "./json.js";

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

/** Refuses a payload that the handler could not parse, which gets it as JSON. */
export async function checkStored(
  schema: StandardSchema | undefined,
  value: unknown,
  place: string,
): Promise<void> {
  if (schema) await validated(schema, parse(stringify(value ?? {})), place);
}
