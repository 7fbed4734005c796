// The worker over HTTP: one loop per handler pulls as many jobs as that handler has free slots.
//
// A batch handler's loop pulls a batch for one slot. The deliveries that must run alone then wait
// for slots, and the next pull waits for them.

import { hostname } from "node:os";
import { DAY, HOUR, milliseconds } from "../base/duration.js";
import { invalid, RejectedError } from "../base/errors.js";
import { backoff, pause } from "../base/timers.js";
import { BatchOf, checkBatch } from "../handlers/batch.js";
import { flushHooks, within, withSpanHook } from "../handlers/hooks.js";
import {
  type Batch,
  type Delivery,
  type Hook,
  type Job,
  type PulledEvent,
  type PulledJob,
  toDelivery,
  toJob,
} from "../handlers/messages.js";
import { loopClock, Scope } from "../handlers/scope.js";
import { SentryReporter, type SentrySdk } from "../handlers/sentry.js";
import { runUntilSignal } from "../handlers/signals.js";
import { refusedSteps } from "../steps/methods.js";
import { copied } from "../values/json.js";
import { failure, type Logger } from "../values/report.js";
import { Answers, RECEIPTS_MAX } from "./acknowledgements.js";
import {
  Attempt,
  type Context,
  type Leased,
  type LeasedBatch,
  type Outcome,
  RETURNED,
  STOPPING,
} from "./attempt.js";
import { Api } from "./client.js";
import { Presence } from "./presence.js";

/** A pull is never abandoned, since it may have leased jobs. Short pulls keep stops quick. */
const WAIT_MS = 1_000;
/** The time that interrupted handlers get to end at a stop, or in a job's last attempt. */
const CLEANUP_MS = 5_000;
const CONCURRENCY_MAX = 500;
/** A renewal can name 100,000 jobs, and a worker holds up to twice as many as it runs. */
const RUNNING_MAX = 50_000;
const NO_STEPS = refusedSteps("a worker over HTTP has no steps; run this handler in an `App`");

export interface WorkerOptions {
  /** Defaults to POSTRIDER_URL, or else `http://127.0.0.1:8340`. */
  url?: string | undefined;
  /** Defaults to POSTRIDER_TOKEN. */
  token?: string | undefined;
  /** How soon the jobs of a crashed worker return; 30 seconds by default. */
  leaseMs?: number;
  /** How long handlers may continue after a stop; 20 seconds by default. */
  graceMs?: number;
  /** How long after its timeout a handler may keep its job; 10 minutes by default. */
  stuckAfterMs?: number;
  /** Whether a handler's result is stored as the job's output; false by default. */
  storeOutputs?: boolean;
  /** The worker's name in the panel; host and process id by default. */
  name?: string;
  logger?: Logger;
  /** Gets each failed attempt: `import * as Sentry from "@sentry/node"`. */
  sentry?: SentrySdk | undefined;
}

export interface HandlerOptions {
  /** The number of simultaneous calls; 4 by default. */
  concurrency?: number;
}

/** A job or an event from a pull. */
interface Pulled {
  attempt: number;
}

/** A call of a handler: for one attempt, or for several as a batch. */
interface Call {
  attempts: Attempt[];
  batch?: LeasedBatch;
}

/** A job kind or subscription, with its handler. */
interface Source {
  collection: "kinds" | "subscriptions";
  name: string;
  concurrency: number;
  /** Binds a pulled job or event to the handler. */
  bind(pulled: Pulled): Leased;
  /** For a batch handler: the most events in one call, and what binds several to it. */
  batch: { size: number; bind(pulled: Pulled[]): LeasedBatch } | undefined;
  /** The calls that wait for a slot. */
  waiting: Call[];
  running: number;
  /** The attempts whose outcome the server has not confirmed, running or not. */
  held: number;
  /** Ends the wait for a free slot. */
  wake(): void;
}

/** Pulls events and jobs from `postrider serve`, and runs their handlers. It runs only once. */
export class Worker {
  readonly #api: Api;
  readonly #context: Context;
  readonly #presence: Presence;
  readonly #answers: Answers;
  readonly #reporter: SentryReporter | undefined;
  readonly #name: string;
  readonly #leaseMs: number;
  readonly #graceMs: number;
  readonly #stuckAfterMs: number;
  readonly #sources: Source[] = [];
  readonly #hooks: Hook[] = [];
  readonly #stopped = new AbortController();
  #idle: AbortController | undefined;
  #isStarted = false;

  constructor(options: WorkerOptions = {}) {
    const url = options.url || process.env.POSTRIDER_URL || "http://127.0.0.1:8340";
    const token = options.token ?? process.env.POSTRIDER_TOKEN ?? "";
    const logger = options.logger ?? console;
    this.#api = new Api(url, token.trim());
    this.#name = options.name ?? `${hostname()}:${process.pid} node`;
    this.#leaseMs = milliseconds("leaseMs", options.leaseMs ?? 30_000, 1_000, 12 * HOUR);
    this.#graceMs = milliseconds("graceMs", options.graceMs ?? 20_000, 0, DAY);
    this.#stuckAfterMs = milliseconds("stuckAfterMs", options.stuckAfterMs ?? 600_000, 0, DAY);
    this.#context = { logger, storeOutputs: options.storeOutputs ?? false };
    const terms = { leaseMs: this.#leaseMs, stuckAfterMs: this.#stuckAfterMs, logger };
    this.#presence = new Presence(this.#api, terms);
    this.#answers = new Answers(this.#api, logger);

    this.#reporter = options.sentry === undefined ? undefined : new SentryReporter(options.sentry);
    if (this.#reporter) this.around(this.#reporter.hook);
  }

  /** Registers the handler of a job kind. */
  job<T = unknown>(
    kind: string,
    handler: (job: Job<T>) => unknown,
    options: HandlerOptions = {},
  ): this {
    return this.#add("kinds", kind, handler, options, (job: PulledJob<T>) => ({
      name: `job ${job.id} of ${kind}`,
      receipt: job.receipt,
      isInLane: job.is_in_lane,
      timeoutMs: job.timeout_ms,
      // Nothing could start beside a last attempt, so its timeout need not wait.
      stuckAfterMs:
        job.is_last_attempt && !job.is_in_lane
          ? Math.min(this.#stuckAfterMs, CLEANUP_MS)
          : this.#stuckAfterMs,
      handle: (signal) => this.#call(handler, toJob(job, signal)),
    }));
  }

  /** Registers the handler of a subscription, whose timeout is the default. */
  subscription<T = unknown>(
    name: string,
    handler: (delivery: Delivery<T>) => unknown,
    options: HandlerOptions & { timeoutMs?: number } = {},
  ): this {
    const timeoutOf = timeouts(options.timeoutMs);
    return this.#add("subscriptions", name, handler, options, (pulled: PulledEvent<T>) => ({
      ...leasedEvent(name, pulled),
      timeoutMs: timeoutOf(pulled),
      handle: (signal) => this.#call(handler, toDelivery(name, pulled, signal)),
    }));
  }

  /** Like `subscription`, but a call gets up to `batch` deliveries, and at most 500. */
  batchSubscription<T = unknown>(
    name: string,
    handler: (batch: Batch<T>) => unknown,
    options: HandlerOptions & { batch: number; timeoutMs?: number },
  ): this {
    checkBatch(options?.batch);
    const timeoutOf = timeouts(options.timeoutMs);
    const start = (pulled: PulledEvent<T>[], signal: AbortSignal) => {
      const batch = new BatchOf<unknown>(name, pulled, signal);
      const call = async () => this.#within(batch.first, () => handler(batch as Batch<T>));
      return { batch, ended: call() };
    };
    const alone = (pulled: PulledEvent<T>): Leased => ({
      ...leasedEvent(name, pulled),
      timeoutMs: timeoutOf(pulled),
      async handle(signal) {
        const { batch, ended } = start([pulled], signal);
        await ended.finally(() => {
          for (const error of batch.failures.values()) throw error;
        });
      },
    });
    const bind = (pulled: PulledEvent<T>[]): LeasedBatch => ({
      name: `event ${pulled[0]?.event.id} of ${name} with ${pulled.length - 1} more`,
      timeoutMs: timeoutOf(pulled[0]),
      // The handler may change the payloads of a batch, and then get each again.
      start: (signal) => start(copied(pulled), signal),
    });
    const size = Math.min(options.batch, RECEIPTS_MAX);
    return this.#add("subscriptions", name, handler, options, alone, { size, bind });
  }

  /** Runs a hook around each handler. */
  around(hook: Hook): this {
    this.#hooks.push(hook);
    return this;
  }

  /** Works until SIGTERM, Ctrl-C or `stop`. A signal over a second later ends the process. */
  run(): Promise<void> {
    return runUntilSignal(
      () => this.serve(),
      () => this.stop(),
    );
  }

  /**
   * Works until `stop`, then waits for the running handlers.
   * @throws {RejectedError} if the server rejects a pull.
   */
  async serve(): Promise<void> {
    if (this.#isStarted) throw new Error("this worker was already started: create a new one");
    if (this.#sources.length === 0) {
      throw new Error("this worker has no handlers: use `job` or `subscription` first");
    }
    this.#isStarted = true;
    const [{ logger }, { held }] = [this.#context, this.#presence];
    // Not through `console.info`: standard output belongs to the application.
    const handling = `handling ${this.#sources.map((source) => source.name).join(", ")}`;
    if (logger === console) console.error(handling);
    else logger.info?.(handling);
    this.#presence.keep();
    process.on("exit", this.#answerAtExit);
    const stopClock = loopClock.start();
    const pulls = this.#sources.map((source) => this.#pull(source));
    for (const pull of pulls) pull.catch(() => this.stop());
    // The timer keeps the process alive, even if every handler waits for something that does not.
    while (await pause(DAY, this.#stopped.signal));
    if (this.#sources.some(({ running }) => running))
      logger.warn("stopping after the running jobs");
    for (const source of this.#sources) this.#fillSlots(source);
    await this.#untilIdle(this.#graceMs);
    for (const attempt of held) attempt.interrupt(STOPPING);
    await Promise.allSettled(pulls);
    await this.#untilIdle(CLEANUP_MS);
    for (const attempt of held) {
      logger.warn(`${attempt.leased.name} did not end in time, and will run again`);
      attempt.end();
    }
    stopClock();
    this.#answers.abandon();
    await this.#leave();
    await flushHooks(this.#reporter);
    await Promise.all(pulls);
  }

  /** Ends the session, which returns its jobs: at once, or when their handlers have ended. */
  async #leave(): Promise<void> {
    const isRunning = () => this.#sources.some(({ running }) => running > 0);
    const closeSession = () => {
      process.off("exit", this.#answerAtExit);
      return this.#presence.close();
    };
    if (this.#presence.held.size === 0 || !isRunning()) return closeSession();

    const close = () => {
      process.off("beforeExit", close);
      clearInterval(timer);
      void closeSession();
    };
    const until = performance.now() + this.#stuckAfterMs;
    const timer = setInterval(
      () => (isRunning() && performance.now() < until) || close(),
      250,
    ).unref();
    process.on("beforeExit", close);
  }

  /** Begins a graceful stop. */
  stop(): void {
    this.#stopped.abort();
    for (const source of this.#sources) source.wake();
  }

  #call<M extends Job | Delivery>(handler: (message: M) => unknown, message: M): unknown {
    Object.defineProperties(message, NO_STEPS);
    return this.#within(message, () => handler(message));
  }

  #within(message: Job | Delivery, call: () => unknown): unknown {
    return within(withSpanHook(this.#hooks), message, call);
  }

  #add(
    collection: Source["collection"],
    name: string,
    handler: unknown,
    options: HandlerOptions,
    bind: Source["bind"],
    batch?: Source["batch"],
  ): this {
    const { concurrency = 4 } = options;
    if (this.#isStarted) throw new Error("register handlers before starting the worker");
    if (!/^[\w.-]+$/.test(name)) {
      throw invalid("name", `${JSON.stringify(name)} must consist of letters, digits, ., _ and -`);
    }
    if (this.#sources.some((source) => source.name === name)) {
      throw invalid("name", `${name} already has a handler`);
    }
    if (typeof handler !== "function") throw invalid("handler", "must be a function");
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > CONCURRENCY_MAX) {
      throw invalid("concurrency", `must be between 1 and ${CONCURRENCY_MAX}`);
    }
    const jobs = [...this.#sources, { concurrency, batch }].reduce(
      (sum, each) => sum + each.concurrency * (each.batch?.size ?? 1),
      0,
    );
    if (batch && jobs > RUNNING_MAX) {
      const problem = `times batch must be at most ${RUNNING_MAX} for all handlers, got ${jobs}`;
      throw invalid("concurrency", problem);
    }
    const idle = { waiting: [], running: 0, held: 0, wake() {} };
    this.#sources.push({ collection, name, concurrency, bind, batch, ...idle });
    return this;
  }

  #description(): object {
    const names = (of: Source["collection"]) =>
      this.#sources.filter(({ collection }) => collection === of).map(({ name }) => name);
    return { name: this.#name, kinds: names("kinds"), subscriptions: names("subscriptions") };
  }

  async #pull(source: Source): Promise<void> {
    const [description, path] = [this.#description(), `${source.collection}/${source.name}/pull`];
    const count = source.collection === "kinds" ? "jobs_max" : "events_max";
    let [worker, failures] = ["", 0];
    while (!this.#stopped.signal.aborted) {
      if (free(source) <= 0) {
        await new Promise<void>((resolve) => {
          // The handlers that end in this turn of the event loop then share one pull.
          source.wake = () => {
            source.wake = () => {};
            setImmediate(resolve);
          };
        });
        continue;
      }
      try {
        worker = await this.#presence.open(description);
        const body = { worker, [count]: free(source), lease_ms: this.#leaseMs, wait_ms: WAIT_MS };
        this.#presence.pulls.set(path, performance.now());
        const pulled = await this.#api.send<Pulled[]>("POST", path, body);
        failures = 0;
        this.#take(source, worker, pulled);
      } catch (error) {
        if (error instanceof RejectedError && !this.#presence.hasEnded(worker, error)) throw error;
        this.#context.logger.warn(`cannot pull ${source.name}: ${error}`);
        await pause(backoff(failures++), this.#stopped.signal);
      } finally {
        this.#presence.pulls.delete(path);
      }
    }
  }

  #take(source: Source, session: string, pulled: Pulled[]): void {
    const hold = (each: Pulled) => {
      const attempt = new Attempt(this.#context, session, source.bind(each));
      source.held++;
      this.#presence.held.add(attempt);
      return attempt;
    };
    // An event that has failed before could fail a whole batch.
    const together = pulled.filter(({ attempt }) => attempt === 1);
    if (source.batch && together.length > 1) {
      source.waiting.push({ attempts: together.map(hold), batch: source.batch.bind(together) });
    }
    for (const each of pulled) {
      if (!source.batch || together.length === 1 || each.attempt > 1)
        source.waiting.push({ attempts: [hold(each)] });
    }
    this.#fillSlots(source);
  }

  /** Starts waiting calls, or returns their jobs if the worker is stopping. */
  #fillSlots(source: Source): void {
    if (this.#stopped.signal.aborted) {
      for (const attempt of source.waiting.splice(0).flatMap(({ attempts }) => attempts)) {
        if (attempt.end()) this.#answer(source, attempt, RETURNED);
      }
    }
    for (const call of source.waiting.splice(0, source.concurrency - source.running)) {
      void this.#run(source, call);
    }
  }

  async #run(source: Source, { attempts, batch }: Call): Promise<void> {
    const answer = (attempt: Attempt, outcome: Outcome) => this.#answer(source, attempt, outcome);
    source.running++;
    // A handler that started just before may have stopped the worker.
    if (this.#stopped.signal.aborted) for (const each of attempts) each.interrupt(STOPPING);
    if (batch) {
      const alone = await Attempt.runTogether(attempts, batch, this.#context.logger, answer);
      source.waiting.push(...alone.map((attempt) => ({ attempts: [attempt] })));
    } else {
      for (const attempt of attempts) await attempt.run((outcome) => answer(attempt, outcome));
    }
    source.running--;
    this.#fillSlots(source);
    source.wake();
  }

  #answer(source: Source, attempt: Attempt, outcome: Outcome): void {
    const { held } = this.#presence;
    const release = () => {
      source.held--;
      source.wake();
      held.delete(attempt);
      if (held.size === 0) this.#idle?.abort();
    };
    this.#answers.add({ attempt, outcome, release });
  }

  /** Fails the jobs of a handler that calls `process.exit`. The others use no attempt. */
  readonly #answerAtExit = (code: number): void => {
    // The handler may also be one of another worker in this process.
    const scope = Scope.current();
    if (!scope?.isRunning) return;

    const outcome: Outcome = { action: "refuse", fields: failure(scope.exitError(code)) };
    for (const attempt of this.#presence.held) {
      const isGuilty = attempt.scope === scope && attempt.end();
      if (isGuilty) this.#answers.add({ attempt, outcome, release() {} });
    }

    this.#presence.closeAtExit(this.#answers.takeUnconfirmed());
  };

  /** Waits until the server has confirmed all outcomes, or the time has passed. */
  async #untilIdle(timeoutMs: number): Promise<void> {
    this.#idle = new AbortController();
    if (this.#presence.held.size > 0) await pause(timeoutMs, this.#idle.signal);
  }
}

/** How many jobs to pull. A pull need not wait for the last outcomes, but stays close. */
function free({ concurrency, running, held, batch }: Source): number {
  const room = 2 * concurrency - Math.ceil(held / (batch?.size ?? 1));
  const slots = Math.min(concurrency - running, room);
  return batch ? Math.min(slots, 1) * batch.size : slots;
}

/** Returns a function that gives the handler's own timeout, or else that of its subscription. */
function timeouts(ownMs: number | undefined): (pulled?: PulledEvent<unknown>) => number {
  // Servers before 0.2 do not send it.
  const fallbackMs = milliseconds("timeoutMs", ownMs ?? 60_000, 1, DAY);
  return (pulled) => ownMs ?? pulled?.timeout_ms ?? fallbackMs;
}

function leasedEvent(subscription: string, { event, receipt, is_in_lane }: PulledEvent<unknown>) {
  return { name: `event ${event.id} of ${subscription}`, receipt, isInLane: is_in_lane };
}
