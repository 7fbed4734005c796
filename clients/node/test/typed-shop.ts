// An application with right and wrong uses of the types. Only the compiler checks it: each wrong
// use must be an error, because an unused `@ts-expect-error` is one too.

import type pg from "pg";
import { z } from "zod";
import { App, ChildFailed, type JobKind } from "../src/index.js";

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

export async function codeOf(pool: pg.Pool, id: number): Promise<string | undefined> {
  const status = await ticket.status(pool, id);
  // @ts-expect-error The job may not have completed.
  status?.output.code;
  return status?.output?.code;
}
