// An app whose jobs run the handlers that tests give it, so that many tests share one engine.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { z } from "zod";
import { Discard, type Received, Recorder, type RunningJob } from "../src/index.js";
import { project, SCHEMA } from "./project.js";
import { until } from "./server.js";

export const HOUR = 3_600_000;
export const never = () => assert.fail("this step must not run");

type Handler = (job: Received<RunningJob>) => unknown;
export type StepWorker = Awaited<ReturnType<typeof stepWorker>>;

export function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

export async function failsUnawaited(job: RunningJob): Promise<void> {
  void job.step("early", () => assert.fail("lost"));
  await job.step("caught", never).catch(() => {});
  await job.step("later", () => {});
}

/** Declares the app. The caller starts it. */
export async function stepWorker(t: TestContext, strict = false) {
  const own = await project(t, SCHEMA, strict);
  const { schema, db, app, has } = own;

  const dated = z.object({ day: z.coerce.date() });
  const packed = app.event("parcel.packed", { data: dated });
  const finished = app.event("import.finished");
  const failed = app.event("work.failed");

  const handlers: Handler[] = [];
  const policy = { backoff: "1ms", maxAttempts: 2, discardEvent: failed };
  const work = app.job<number>("work", policy, async (job) => {
    const handler = handlers[job.arguments] ?? assert.fail("no such handler");

    // Without `strict`, a `catch` is spared a suspension only if its function is called by its name.
    Object.defineProperty(handler, "name", { value: "handler" });
    return await handler(job);
  });

  const other = app.job("other", () => {});
  const year = app.job("year", { arguments: dated }, ({ arguments: { day } }) => {
    if (day.getTime() === 0) throw new Discard("no day");
    return day.getUTCFullYear();
  });

  const tenants = new Map<number, string>();

  async function start(handler: Handler, maxAttempts = 1, tenant = ""): Promise<number> {
    const { id } = await work.enqueue(db, handlers.push(handler) - 1, { maxAttempts, tenant });
    tenants.set(id, tenant);
    return id;
  }

  const status = async (id: number) =>
    (await work.status(db, id, { tenant: tenants.get(id) ?? "" })) ?? assert.fail("no such job");

  const waitsIn = (id: number, name: string) => until(async () => (await status(id)).waitsIn, name);

  async function ends(id: number, state = "completed") {
    await has(`select from job where id = ${id}`, []);

    const ended = await status(id);
    assert.equal(ended.state, state, `${ended.error}`);
    return ended;
  }

  const declared = { packed, finished, failed, work, other, year };
  return { ...own, ...declared, recorder: new Recorder({ schema }), start, status, waitsIn, ends };
}
