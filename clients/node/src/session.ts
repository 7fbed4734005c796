// One run of an app: starts the engine as a child process, and runs the jobs that it sends.
//
// The engine keeps the lease alive, also while a handler blocks the event loop.
// `docs/reference/worker-protocol.md` describes the lines.

import { quote } from "./drivers.js";
import { EngineError } from "./errors.js";
import { type Hook, within } from "./hooks.js";
import { parse } from "./json.js";
import { Interrupted, Snooze } from "./outcomes.js";
import { type Child, exited, notStarted, startProgram, type Target } from "./program.js";
import { cut, describe, type Failure, failure, type Logger, outputJson } from "./report.js";
import { type LineId, type Reply, Requests } from "./requests.js";
import { type BatchLine, type DeliveryLine, type JobLine, Run } from "./running.js";
import { waitForAll } from "./wait.js";

/** The time that handlers get to end after the engine was killed. */
const CLEANUP_MS = 5_000;
/** For all errors of a batch. A line may have 16 MiB, and JSON writes a byte as up to six. */
const ERRORS_BYTES_MAX = 2_500_000;
const ENGINE_ENDED = "the engine has ended";
const REASONS: Record<string, string> = {
  timeout: "it timed out",
  cancelled: "it was cancelled",
  shutdown: "the worker is stopping",
  lease_lost: "its lease was lost",
};

type Line =
  | JobLine
  | DeliveryLine
  | BatchLine
  | Reply
  | { type: "interrupt"; id: LineId; reason: string }
  | { type: "ready" }
  | { type: "error"; message: string; hint: string | null };

export type Handler = (message: never) => unknown;

/** What a session runs. */
export interface Work {
  database: Target;
  flags: readonly string[];
  start: string;
  handlers: ReadonlyMap<string, Handler>;
  hooks: readonly Hook[];
  logger: Logger;
  onReady?: (() => void) | undefined;
}

export class Session {
  readonly running = new Map<LineId, Run>();
  /** Settles when the engine has ended. */
  readonly ended: Promise<void>;
  readonly #work: Work;
  readonly #schema: string;
  readonly #mainUrl: string;
  readonly #child: Child;
  readonly #requests = new Requests((line) => this.#send(line));
  #unsent = "";
  #partial = "";
  #fail: (error: unknown) => void = () => {};
  #onIdle: (() => void) | undefined;

  constructor(work: Work) {
    this.#work = work;
    this.#schema = quote(work.database.schema);
    this.#mainUrl = work.database.url || process.env.DATABASE_URL || "";
    const child = startProgram(work.database, ["pipe", ...work.flags]);
    this.#child = child;
    this.ended = new Promise<void>((resolve, reject) => {
      this.#fail = reject;
      child.on("error", (error) => reject(notStarted(error)));
      child.on("close", (code, signal) => (code === 0 ? resolve() : reject(exited(code, signal))));
    }).finally(() => this.#cleanUp());
    // If the engine has exited, `close` says why.
    child.stdin.on("error", () => {});
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => this.#read(chunk));
    this.#send(work.start);
  }

  /** Begins a graceful stop. */
  stop(): void {
    this.#send('{"type":"stop"}');
  }

  /** Interrupts the handlers that a killed engine has left. */
  async #cleanUp(): Promise<void> {
    this.#child.stdin.end();
    this.#requests.end(new Interrupted(ENGINE_ENDED));
    const runs = [...this.running.values()].filter((run) => !run.interruption);
    if (runs.length === 0) return;
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    for (const run of runs) this.#interrupt(run, ENGINE_ENDED);
    await waitForAll([idle], CLEANUP_MS);
  }

  /** Sends the lines of one turn of the event loop together. */
  #send(line: string): void {
    if (!this.#unsent) setImmediate(() => this.#flush());
    this.#unsent += `${line}\n`;
  }

  #flush(): void {
    if (this.#child.stdin.writable) this.#child.stdin.write(this.#unsent);
    this.#unsent = "";
  }

  #read(chunk: string): void {
    const end = chunk.lastIndexOf("\n");
    const lines = end < 0 ? "" : this.#partial + chunk.slice(0, end);
    this.#partial = (end < 0 ? this.#partial : "") + chunk.slice(end + 1);
    try {
      for (const line of parse(`[${lines.replaceAll("\n", ",")}]`) as Line[]) this.#take(line);
    } catch (error) {
      this.#fail(error);
    }
  }

  #take(line: Line): void {
    if (line.type === "job" || line.type === "delivery" || line.type === "batch") {
      void this.#run(new Run(line, this.#schema, this.#mainUrl, this.#requests));
    } else if (line.type === "reply") {
      this.#requests.take(line);
    } else if (line.type === "interrupt") {
      const run = this.running.get(line.id);
      if (run) this.#interrupt(run, REASONS[line.reason] ?? line.reason);
    } else if (line.type === "ready") {
      const names = [...this.#work.handlers.keys()].join(", ");
      this.#work.logger.info?.(`handling ${names || "no jobs"}`);
      this.#work.onReady?.();
    } else if (line.type === "error") {
      this.#fail(new EngineError(line.message, { hint: line.hint ?? undefined }));
    }
  }

  #interrupt(run: Run, reason: string): void {
    this.#work.logger.warn(`${run} is interrupted: ${reason}`);
    run.interrupt(reason);
  }

  async #run(run: Run): Promise<void> {
    const { handlers, hooks } = this.#work;
    const handler = handlers.get(run.name) as Handler;
    this.running.set(run.id, run);
    const given = (run.batch ?? run.message) as never;
    let result: unknown;
    let hasThrown = false;
    try {
      result = await within(hooks, run.message, () => handler(given));
    } catch (thrown) {
      result = thrown;
      hasThrown = true;
    }
    run.hasEnded = true;
    if (run.checkpoints) {
      const errors = await run.checkpoints.drain();
      // A job that runs again repeats these calls.
      for (const error of hasThrown || run.checkpoints.suspension ? [] : errors) {
        this.#work.logger.warn(`${run} did not await a call that failed: ${describe(error)}`);
      }
    }
    this.running.delete(run.id);
    this.#send(this.#answer(run, result, hasThrown));
    if (this.running.size === 0) this.#onIdle?.();
  }

  #answer(run: Run, result: unknown, hasThrown: boolean): string {
    const isSuspended = run.checkpoints?.suspension !== undefined;
    if (!isSuspended && !hasThrown) return this.#done(run, result);
    const outcome = isSuspended ? { type: "snoozed" } : this.#unfinished(run, result);
    return JSON.stringify({ ...outcome, ...this.#fields(run) });
  }

  #done(run: Run, output: unknown): string {
    const head = JSON.stringify({ type: "done", ...this.#fields(run) });
    if (output === undefined || run.batch) return head;
    return `${head.slice(0, -1)},"output":${outputJson(`${run}`, output, this.#work.logger)}}`;
  }

  /** Returns what every answer has. */
  #fields(run: Run): object {
    const [{ batch }, fields] = [run, { id: run.id, in_transaction: run.isInTransaction }];
    if (!batch?.failures.size) return fields;
    const bytesMax = Math.floor(ERRORS_BYTES_MAX / batch.failures.size);
    const except = [...batch.failures].map(([delivery, thrown]) => {
      const id = batch.idOf(delivery);
      const answer = this.#unfinished(run, thrown, `job ${id} of ${run.name}`);
      return { ...answer, id, error: answer.error && cut(answer.error, bytesMax) };
    });
    return { ...fields, except };
  }

  /** Returns the answer for an error of the call, or of one of its deliveries. */
  #unfinished(run: Run, thrown: unknown, name = `${run}`): { type: string } & Partial<Failure> {
    if (thrown instanceof Snooze) return { type: "snoozed", delay_ms: thrown.delayMs };
    const details = failure(thrown);
    if (!run.interruption) this.#work.logger.error(`${name} failed: ${details.error}`);
    return { type: "failed", ...details };
  }
}
