// Uses that compile with the released packages, whose kinds have no output type, or whose steps
// have no schema. Only the compiler checks them.

import type pg from "pg";
import {
  App,
  type Children,
  type JobKind,
  type JobStatus,
  type Received,
  type RunningJob,
  type StepOptions,
  type Steps,
  type WorkflowSteps,
} from "../src/index.js";

interface Receipt {
  paidAt: Date;
}

const app = new App();
const count = app.job("count", async () => 1);
const pay = app.job("pay", async () => ({ paidAt: new Date() }));

// Kinds with different outputs in one place.
export let chosen = count;
chosen = pay;
chosen = pay as JobKind;

export const byName = new Map([
  ["count", count],
  ["pay", pay],
]);

export const list = [count].concat(pay);
list.push(pay);

const nameOf = (kind: typeof count) => kind.name;
nameOf(pay);

// The caller says what an output is.
app.job("parent", async (job) => {
  const declared: Receipt = await job.call("declared", pay, {});
  const cast = (await job.call("cast", pay, {})) as Receipt;
  const named = await job.call<Receipt, unknown>("named", pay, {});
  const children: Children<Receipt> = await job.map("children", pay, [{}]);

  let last = await job.call("first", count, {});
  last = await job.call("second", pay, {});
  return [declared, cast, named.paidAt.getTime(), children.length, last];
});

export async function generic<Input, Kind extends JobKind>(
  job: WorkflowSteps,
  [typed, args]: [JobKind<Input>, Input],
  kind: Kind,
): Promise<Receipt[]> {
  const children: Children<Receipt> = await job.map("children", kind, [{}]);
  const outputs = await children.outputs();
  return [await job.call("typed", typed, args), await job.call("any", kind, {}), ...outputs];
}

export async function statuses(pool: pg.Pool, part: Pick<JobKind, "status">) {
  let last = await count.status(pool, 1);
  last = await pay.status(pool, 2);

  const all: (JobStatus | null)[] = [last, await part.status(pool, 3)];
  for (const kind of [count, pay]) all.push(await kind.status(pool, 4));
  return all;
}

// A test replaces the method.
export function stub(status: JobStatus): Pick<JobKind, "status"> {
  pay.status = async () => status;
  return { status: async () => status };
}

// A test builds a job by hand.
type Handled = Received<RunningJob>;

export function byHand(steps: Steps, workflow: WorkflowSteps): Partial<Handled>[] {
  return [
    { step: steps.step, waitUntil: workflow.waitUntil },
    { step: async (_name, work) => (await work()) as never },
    { waitUntil: async (_name, check) => (await check()) as never },
    { arguments: {}, step: async (_name, work) => work() } as Handled,
  ];
}

// A helper passes a step on, and the context keeps a literal type.
export async function passOn(job: Handled, options: StepOptions) {
  const given: Parameters<Handled["step"]> = ["given", () => 1];
  await job.step(...given);
  await job.step<number>("named", () => 1, options);

  const result: { state: "paid" } = await job.step("literal", () => ({ state: "paid" }), options);
  return result;
}

// Kinds that refer to themselves, or to each other.
export function recursive(pool: pg.Pool) {
  const again = app.job("again", async (job) => {
    await again.enqueue(pool);
    await job.call("child", again, {});
    return 1;
  });

  const ping = app.job("ping", async () => {
    await pong.enqueue(pool);
  });
  const pong = app.job("pong", async () => {
    await ping.enqueue(pool);
  });
}
