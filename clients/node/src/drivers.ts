// Runs a statement in the caller's transaction.
//
// Every statement takes one JSON document and returns one, both as text, so a driver's type
// parsers cannot change a value.

import { invalid, translate } from "./errors.js";
import { stringify } from "./json.js";

/** A client or transaction of pg, Prisma, Drizzle or Knex, in this order. */
export type Transaction =
  | { query(text: string, values: string[]): PromiseLike<unknown> }
  | { $queryRawUnsafe(text: string, ...values: string[]): PromiseLike<unknown> }
  | { execute(query: object | string): PromiseLike<unknown> }
  | { raw(text: string, values: string[]): PromiseLike<unknown> };

type Rows = [{ output: string }];

/** Quotes a schema name, and escapes whatever a driver could take for a placeholder. */
export function quote(schema = "postrider"): string {
  if (!schema || Buffer.byteLength(schema) > 63) {
    throw invalid("schema", "must be 1 to 63 bytes long");
  }
  const hex = (character: string) => character.codePointAt(0)?.toString(16).padStart(6, "0");
  const escaped = schema.replace(/\W/gu, (character) => `\\+${hex(character)}`);
  return escaped === schema ? `"${schema}"` : `U&"${escaped}"`;
}

function has<Name extends string>(
  tx: Transaction,
  name: Name,
): tx is Extract<Transaction, Record<Name, unknown>> {
  return typeof Reflect.get(Object(tx), name) === "function";
}

async function drizzle() {
  // Inside `try`, bundlers accept that the package may be missing.
  try {
    return await import("drizzle-orm");
  } catch (cause) {
    throw new TypeError("cannot load drizzle-orm, which this transaction needs", { cause });
  }
}

async function send(tx: Transaction, expression: string, document: string): Promise<unknown> {
  const before = `select to_json(${expression})::text as output from cast(`;
  const after = "::text as jsonb) as input";
  if (has(tx, "$queryRawUnsafe")) return tx.$queryRawUnsafe(`${before}$1${after}`, document);
  if (has(tx, "raw")) return tx.raw(`${before}?${after}`, [document]);
  if (has(tx, "query")) return tx.query(`${before}$1${after}`, [document]);
  if (has(tx, "execute")) {
    const { sql } = await drizzle();
    return tx.execute(sql`${sql.raw(before)}${document}${sql.raw(after)}`);
  }
  throw new TypeError("expected a client or transaction of pg, Prisma, Drizzle or Knex");
}

/** Evaluates a SQL expression, which reads the given document as `input`. */
export async function run<T>(tx: Transaction, expression: string, input?: unknown): Promise<T> {
  const document = stringify(input);
  try {
    const result = (await send(tx, expression, document)) as Rows | { rows: Rows };
    const [row] = "rows" in result ? result.rows : result;
    return JSON.parse(row.output);
  } catch (error) {
    throw translate(error, Array.isArray(input) && input.length > 1);
  }
}
