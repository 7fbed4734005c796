// An application with right and wrong uses of the types. Only the compiler checks it: each wrong
// use must be an error, because an unused `@ts-expect-error` is one too.

import type pg from "pg";
import { z } from "zod";
import {
  App,
  ChildFailed,
  type JobKind,
  type JobStatus,
  type WorkflowSteps,
} from "../src/index.js";

const HOUR = 3_600_000;

const app = new App({ strict: true });
const paid = app.event("order.paid", { data: z.object({ cents: z.number() }) });

const ticket = app.job("ticket", { arguments: z.object({ seat: z.number() }) }, async (job) => ({
  code: `A${job.arguments.seat}`,
  printedAt: new Date(),
}));
const untyped = app.job<number>("untyped", () => "anything");
const silent = app.job("silent", async () => {});

ticket satisfies JobKind<{ seat: number }>;
ticket satisfies JobKind<{ seat: number }, { code: string }>;
// @ts-expect-error The output is no number.
ticket satisfies JobKind<{ seat: number }, number>;

app satisfies App;

const total = app.job("total", () => 1);
const label = app.job("label", () => "text");
// @ts-expect-error Their outputs differ.
label satisfies typeof total;

/** Compiles only if both types are the same, and not `any`. */
declare function same<A, B>(
  proof: 0 extends 1 & A ? never : [A, B] extends [B, A] ? true : never,
): void;

export async function eitherOf(job: WorkflowSteps, pool: pg.Pool, isTotal: boolean) {
  const either = isTotal ? total : label;
  const output = await job.call("either", either, {});
  same<typeof output, number | string>(true);
  const stored = (await either.status(pool, 1))?.output;
  same<typeof stored, number | string | null | undefined>(true);

  const awaited = await either.result(1);
  same<typeof awaited, number | string>(true);

  // @ts-expect-error The output is no string.
  const _result: string = await total.result(1);
  // @ts-expect-error The output is no string.
  const _status: JobStatus<string> | null = await total.status(pool, 1);
}

// Without `strict`, outputs have their types too.
const lenient = new App();
const sum = lenient.job("sum", async () => 1);
const relay = lenient.job("relay", async (job) => job.call("sum", sum, {}));

export async function sumOf(job: WorkflowSteps, pool: pg.Pool) {
  const output = await job.call("relay", relay, {});
  same<typeof output, number>(true);
  const outputs = await (await job.map("sums", sum, [{}])).outputs();
  same<typeof outputs, number[]>(true);
  const stored = (await sum.status(pool, 1))?.output;
  same<typeof stored, number | null | undefined>(true);
  const awaited = await sum.result(1);
  same<typeof awaited, number>(true);
}

app.job("order", async (job) => {
  const one = await job.call("one", ticket, { seat: 1 });
  one satisfies { code: string; printedAt: string };
  // @ts-expect-error A date has become a string.
  one.printedAt satisfies Date;
  // @ts-expect-error The output is no number.
  const count: number = await job.call("count", ticket, { seat: 1 });
  // @ts-expect-error The seat is no string.
  await job.call("seat", ticket, { seat: "1" });

  const all = await job.map("all", ticket, [{ seat: count }], { detached: true });
  (await all.outputs()) satisfies { code: string }[];
  for await (const each of all) {
    // @ts-expect-error It may have failed.
    each.code satisfies string;
    if (!(each instanceof ChildFailed)) each.code satisfies string;
  }

  // A schema, a type argument or the context still gives the type where the kind does not.
  const output = z.object({ printedAt: z.coerce.date() });
  (await job.call("parsed", ticket, { seat: 1 }, { output })).printedAt satisfies Date;
  (await job.call<{ code: string }>("named", ticket, { seat: 1 })).code satisfies string;
  const text: string = await job.call("context", untyped, 1);
  const _completed: number = await job.call("completed", silent, {});

  const winner = await job.race("payment", {
    paid: () => job.waitForEvent("paid", paid, text, { timeoutMs: HOUR }),
    late: () => job.sleep("patience", HOUR),
  });
  if (winner.branch === "paid") winner.value?.data.cents satisfies number | undefined;
  // @ts-expect-error The sleep may have won.
  winner.value satisfies object | null;
  // @ts-expect-error There is no such branch.
  if (winner.branch === "early") return;
});

interface Charge {
  id: string;
  state: "paid" | "open";
  paidAt: Date;
}

declare function charge(): Promise<Charge>;

app.job("checkout", async (job) => {
  const output = z.object({ state: z.enum(["paid", "open"]), paidAt: z.coerce.date() });
  type Parsed = z.output<typeof output>;

  const parsed = await job.step("parsed", charge, { output });
  same<typeof parsed, Parsed>(true);

  const options = { output, maxAttempts: 3 };
  const literal = await job.step("literal", () => ({ state: "paid", paidAt: 0 }), options);
  same<typeof literal, Parsed>(true);

  const plain = await job.step("plain", charge, { maxAttempts: 3 });
  same<typeof plain.paidAt, string>(true);

  // The schema gets the result as JSON, and may accept the shape that earlier code has stored.
  const former = z.string().transform((paidAt) => ({ paidAt }));
  const either = z.union([z.looseObject({ paidAt: z.iso.datetime() }), former]);
  (await job.step("either", charge, { output: either })).paidAt satisfies string;

  // @ts-expect-error The id is no number.
  await job.step("number", charge, { output: z.object({ id: z.number() }) });
  // @ts-expect-error The result has no state.
  await job.step("missing", () => ({ paidAt: new Date() }), { output });

  const find = async () => (plain.id ? await charge() : undefined);
  const found = await job.waitUntil("found", find, paid, "order:1", { timeoutMs: HOUR, output });
  same<typeof found, Parsed | null>(true);
  // @ts-expect-error The value is no object.
  await job.waitUntil("flag", () => true, paid, "order:1", { timeoutMs: HOUR, output });
});

export async function codeOf(pool: pg.Pool, id: number): Promise<string | undefined> {
  const status = await ticket.status(pool, id);
  // @ts-expect-error The job may not have completed.
  status?.output.code;
  return status?.output?.code;
}
