// Helpers for an application's tests, with any test runner.

import { type App, inside } from "./app/app.js";
import { runProgram } from "./app/program.js";
import { jobIdOfDelivery, type RunningDelivery } from "./app/received.js";
import { DAY, milliseconds } from "./base/duration.js";
import { Snooze, Suspended } from "./base/outcomes.js";
import { BatchOf } from "./handlers/batch.js";
import type { Delivery, Job } from "./handlers/messages.js";
import { Scope } from "./handlers/scope.js";
import { retriedStep, type Verdict } from "./handlers/verdict.js";
import type { EventType, JobKind } from "./recording/definitions.js";
import { quote, runExact, type Transaction } from "./recording/drivers.js";
import { type Event, type EventFields, toEvent } from "./recording/events.js";
import { type LogEntry, type LogEntryFields, toLogEntry } from "./recording/following.js";
import { validated } from "./values/payloads.js";

export interface EnqueuedJob {
  id: number;
  kind: string;
  /** As they are stored, in JSON's types. */
  arguments: unknown;
  tenant: string;
  key: string | null;
  headers?: Record<string, string>;
  state: "pending" | "running" | "completed" | "discarded" | "cancelled";
  /** Null once the job has finished. */
  dueAt: Date | null;
  /** When the job is discarded unless it has started, if ever. */
  expiresAt?: Date | null;
  output: unknown;
}

/** One call of a handler, or one delivery in the call of a batch handler, unless held back. */
export interface Run {
  /** The job kind or subscription. */
  name: string;
  message: Job | Delivery;
  output?: unknown;
  /**
   * A `Suspended` if the job sleeps or waits, and the error of a step that will be tried again,
   * whatever the handler did then.
   */
  error?: unknown;
}

/** Tests an app in a database that has the word `test` in its name, and never in its fleet. */
export class Testing {
  readonly #app: App;

  constructor(app: App) {
    this.#app = app;
  }

  /** Deletes all events and jobs, and stores the app's declarations. Call it before each test. */
  async reset(): Promise<void> {
    await runProgram(inside(this.#app).database, ["testing", "clear"]);
    await inside(this.#app).declare();
  }

  /** Lets time pass for delays, expiry, sleeps, waits, backoffs, rates, unique keys and ticks. */
  async advance(timeMs: number): Promise<void> {
    const span = `${milliseconds("timeMs", timeMs, 0, 3_650 * DAY)}ms`;
    await runProgram(inside(this.#app).database, ["testing", "advance", span]);
  }

  /**
   * Runs the due handlers in this process, and those that they cause, until none is left. Only
   * committed events and jobs count. Then throws the first error of a handler.
   */
  async runDue({ throwErrors = true }: { throwErrors?: boolean } = {}): Promise<Run[]> {
    const runs: Run[] = [];
    await inside(this.#app).runDue(async (message, next) => {
      const name = "kind" in message ? message.kind : (message as RunningDelivery).subscription;
      const batch = "batch" in message && message.batch instanceof BatchOf && message.batch;
      const result = await next().then(
        (output) => (batch ? {} : { output }),
        (error) => ({ error }),
      );
      if (batch) {
        for (const each of batch.all) {
          if (batch.isHeldBack(each)) continue;

          const own = batch.failures.has(each) ? { error: batch.failures.get(each) } : result;
          runs.push({ name, message: each, ...own });
        }
      } else {
        const run = { name, message, ...result };
        runs.push(run);
        Scope.current()?.onVerdict((verdict) => noteSuspension(run, verdict));
      }
    });

    const failed = runs.find(hasFailed);
    if (failed && throwErrors) throw failed.error;
    return runs;
  }

  /** Returns the events that the transaction sees, its own too, or those of a type. */
  recorded<Input, Output>(tx: Transaction, of: EventType<Input, Output>): Promise<Event<Output>[]>;
  recorded(tx: Transaction, of?: string): Promise<Event[]>;
  async recorded(tx: Transaction, of?: string | EventType): Promise<Event[]> {
    const all = (await this.#list<EventFields<unknown>>(tx, "recorded")).map(toEvent);
    const { name, schema } = typeof of === "object" ? of : { name: of, schema: undefined };
    const events = all.filter(({ type }) => name === undefined || type === name);
    for (const event of events) {
      if (schema) event.data = await validated(schema, event.data, "data");
    }
    return events;
  }

  /** Returns the jobs that the transaction sees, finished ones too, or those of a kind. */
  async enqueued(tx: Transaction, of?: string | Pick<JobKind, "name">): Promise<EnqueuedJob[]> {
    type Fields = Omit<EnqueuedJob, "dueAt" | "expiresAt"> & {
      due_at: string | null;
      expires_at?: string | null;
    };
    const name = typeof of === "object" ? of.name : of;
    return (await this.#list<Fields>(tx, "enqueued"))
      .filter(({ kind }) => name === undefined || kind === name)
      .map(({ due_at, expires_at, ...job }) => ({
        ...job,
        dueAt: due_at === null ? null : new Date(due_at),
        expiresAt: expires_at ? new Date(expires_at) : null,
      }));
  }

  /** Returns what the log of a job holds so far. It takes a run too, also that of a delivery. */
  async logged(tx: Transaction, of: { id: number } | Run): Promise<LogEntry[]> {
    const job = "message" in of ? of.message : of;
    const id = "event" in job ? jobIdOfDelivery(job) : job.id;

    // The function `job_log` finds no deliveries.
    const rows = `select number, at, attempt, level, data as value, dropped
      from ${quote(inside(this.#app).database.schema)}.log_entry
      where job_id = (input ->> 'id')::bigint`;
    const query = `select coalesce(json_agg(e order by e.number), '[]') from (${rows}) e`;
    return (await runExact<LogEntryFields[]>(tx, query, { id })).map(toLogEntry);
  }

  async #list<T>(tx: Transaction, name: string): Promise<T[]> {
    return runExact(tx, `${quote(inside(this.#app).database.schema)}.${name}()`);
  }
}

/** Replaces the outcome of a run that a sleep, a wait or a step's failed attempt has ended. */
function noteSuspension(run: Run, verdict: Verdict): void {
  if (!isSuspended(run)) return;
  delete run.output;

  const failure = retriedStep(verdict);
  if (failure) run.error = failure.error;
  else if (!(run.error instanceof Suspended)) run.error = new Suspended("the job is suspended");
}

function hasFailed(run: Run): boolean {
  if (run.error instanceof Suspended) return !isSuspended(run);
  return "error" in run && !(run.error instanceof Snooze);
}

function isSuspended({ message }: Run): boolean {
  return "isSuspended" in message && message.isSuspended === true;
}
