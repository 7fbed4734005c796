// The worker over HTTP: one loop per handler pulls as many jobs as that handler has free slots.
//
// A batch handler's loop pulls a batch for one slot. The deliveries that must run alone then wait
// for slots, and the next pull waits for them.

import { hostname } from "node:os";
import { DAY, HOUR, milliseconds } from "../base/duration.js";
import { invalid, RejectedError } from "../base/errors.js";
import { Rules } from "../base/strict.js";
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
import {
  BATCH_HAS_NO_OUTPUT,
  failure,
  type Logger,
  warnOfDroppedOutput,
} from "../values/report.js";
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
/** A renewal can name 100,000 jobs, and a worker leases up to twice as many as it runs. */
const RUNNING_MAX = 50_000;
const NO_STEPS = refusedSteps("a worker over HTTP has no steps; run this handler in an `App`");

/**
 * The options of a {@link Worker}.
 * @category Workers over HTTP
 */
export interface WorkerOptions {
  /**
   * The http or https URL of `postrider serve`, without a user or password. For one database of a
   * fleet, end it with `/db/NAME`.
   * @defaultValue The environment variable `POSTRIDER_URL`, or else `"http://127.0.0.1:8340"`
   */
  url?: string | undefined;

  /**
   * The token that the worker sends to the server, from
   * `postrider tokens create NAME --role consumer`.
   * @defaultValue The environment variable `POSTRIDER_TOKEN`, or else none
   */
  token?: string | undefined;

  /**
   * How soon the jobs of a crashed worker return, in milliseconds, from a second to 12 hours. A
   * living worker extends its leases by itself, so this does not limit a handler. In an outage that
   * lasts longer, ordered and limited jobs are interrupted.
   * @defaultValue 30,000
   */
  leaseMs?: number;

  /**
   * How long running handlers may continue after a stop, in milliseconds, up to a day. Then their
   * signals abort, and each job returns without using an attempt once its handler has ended.
   * @defaultValue 20,000
   */
  graceMs?: number;

  /**
   * How long after its timeout a handler may keep an enqueued job, in milliseconds, up to a day.
   * Meanwhile the job starts nowhere else. After this time it is retried, and the handler keeps its
   * slot until it ends. A subscription's handler keeps its event until it ends.
   *
   * If the event loop stays blocked for this long, the worker loses all its jobs and events.
   * @defaultValue 600,000, which is ten minutes
   */
  stuckAfterMs?: number;

  /**
   * Whether what a handler returns is stored as the job's output. `false` drops it in silence.
   * @defaultValue It is dropped, with one warning for each handler
   */
  storeOutputs?: boolean;

  /**
   * The worker's name in the panel.
   * @defaultValue The host and the process id, as in `web-1:4711 node`
   */
  name?: string;

  /**
   * Gets the worker's messages, such as the errors of handlers and failed pulls.
   * @defaultValue `console`
   */
  logger?: Logger;

  /**
   * The Sentry SDK, from `import * as Sentry from "@sentry/node"`. Each handler then runs in a
   * Sentry scope of its own, and each failed attempt is reported as one event. By default nothing
   * is reported.
   */
  sentry?: SentrySdk | undefined;
}

/**
 * The options of each handler of a {@link Worker}.
 * @category Workers over HTTP
 */
export interface HandlerOptions {
  /**
   * How many calls of this handler run at once, from 1 to 500.
   * @defaultValue 4
   */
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

/**
 * A worker that pulls jobs and events from `postrider serve` over HTTP. It needs neither access to
 * the database nor the program `postrider`. It declares nothing, so declare its job kinds and
 * subscriptions on the server, with `--sink pull`.
 *
 * Outcomes and hooks are those of an {@link App}, which is faster. But no schema parses the
 * payloads, there are no steps, and an {@link Inbox} takes the place of `complete`. A worker can be
 * started only once.
 *
 * @example
 * ```ts
 * await new Worker()
 *   .job<{ order_id: number }>("mail.receipt", (job) => mailer.send(job.arguments.order_id))
 *   .subscription("receipts", ({ event }) => console.log(event.subject), { concurrency: 10 })
 *   .run();
 * ```
 * @category Workers over HTTP
 */
export class Worker {
  readonly #api: Api;
  readonly #context: Context;
  readonly #rules: Rules;
  readonly #presence: Presence;
  readonly #answers: Answers;
  readonly #reporter: SentryReporter | undefined;
  /** For the reporter. A server before version 0.4 does not send them. */
  readonly #jobIds = new WeakMap<Delivery, number | undefined>();
  readonly #name: string;
  readonly #leaseMs: number;
  readonly #graceMs: number;
  readonly #stuckAfterMs: number;
  readonly #sources: Source[] = [];
  readonly #hooks: Hook[] = [];
  readonly #stopped = new AbortController();
  #idle: AbortController | undefined;
  #isStarted = false;

  /**
   * Creates a worker without connecting to the server.
   * @throws An {@link InvalidError} if the URL, the token, a duration or `sentry` is invalid.
   */
  constructor(options: WorkerOptions = {}) {
    const url = options.url || process.env.POSTRIDER_URL || "http://127.0.0.1:8340";
    const token = options.token ?? process.env.POSTRIDER_TOKEN ?? "";
    const logger = options.logger ?? console;
    this.#api = new Api(url, token.trim());
    this.#name = options.name ?? `${hostname()}:${process.pid} node`;
    this.#leaseMs = milliseconds("leaseMs", options.leaseMs ?? 30_000, 1_000, 12 * HOUR);
    this.#graceMs = milliseconds("graceMs", options.graceMs ?? 20_000, 0, DAY);
    this.#stuckAfterMs = milliseconds("stuckAfterMs", options.stuckAfterMs ?? 600_000, 0, DAY);
    this.#context = { logger, storeOutputs: options.storeOutputs };
    this.#rules = new Rules(undefined, logger);
    const terms = { leaseMs: this.#leaseMs, stuckAfterMs: this.#stuckAfterMs, logger };
    this.#presence = new Presence(this.#api, terms);
    this.#answers = new Answers(this.#api, logger);

    const { sentry } = options;
    const jobIdOf = (delivery: Delivery) => this.#jobIds.get(delivery);
    this.#reporter = sentry === undefined ? undefined : new SentryReporter(sentry, logger, jobIdOf);
    if (this.#reporter) this.around(this.#reporter.hook);
  }

  /**
   * Registers the handler of a job kind that is declared on the server. The kind's policy there
   * sets the timeout and the attempts.
   *
   * A handler that returns completes the job. One that throws fails the attempt, unless it chooses
   * another outcome with {@link Retry}, {@link Snooze} or {@link Discard}.
   * @typeParam T - The type of the arguments. Nothing checks it.
   * @returns This worker, for further calls.
   * @throws An {@link InvalidError} if the name is invalid or already has a handler, or an option
   *   is out of range. After the worker has started, it throws a plain `Error`.
   */
  job<T = unknown>(
    kind: string,
    handler: (job: Job<T>) => unknown,
    options: HandlerOptions = {},
  ): this {
    return this.#add("kinds", kind, handler, options, (job: PulledJob<T>) => ({
      name: `job ${job.id} of ${kind}`,
      handlerName: kind,
      receipt: job.receipt,
      isInLane: job.is_in_lane,
      timeoutMs: job.timeout_ms,
      // Nothing could start beside a last attempt, so its timeout need not wait.
      stuckAfterMs:
        job.is_last_attempt && !job.is_in_lane
          ? Math.min(this.#stuckAfterMs, CLEANUP_MS)
          : this.#stuckAfterMs,
      handle: (signal) => this.#call(handler, toJob(job, signal, this.#rules)),
    }));
  }

  /**
   * Registers the handler of a subscription that is declared on the server.
   *
   * A handler that returns completes the delivery. One that throws fails the attempt, unless it
   * chooses another outcome with {@link Retry}, {@link Snooze} or {@link Discard}.
   * @typeParam T - The type of the events' payloads. Nothing checks it.
   * @returns This worker, for further calls.
   * @throws An {@link InvalidError} if the name is invalid or already has a handler, or an option
   *   is out of range. After the worker has started, it throws a plain `Error`.
   */
  subscription<T = unknown>(
    name: string,
    handler: (delivery: Delivery<T>) => unknown,
    options: HandlerOptions & {
      /**
       * How long one call may take, in milliseconds, from 1 ms to a day. By default it is the
       * timeout of the subscription's policy.
       */
      timeoutMs?: number;
    } = {},
  ): this {
    const timeoutOf = timeouts(options.timeoutMs);
    return this.#add("subscriptions", name, handler, options, (pulled: PulledEvent<T>) => ({
      ...leasedEvent(name, pulled),
      timeoutMs: timeoutOf(pulled),
      handle: (signal) => {
        const delivery = toDelivery(name, pulled, signal, this.#rules);
        this.#jobIds.set(delivery, pulled.job_id);
        return this.#call(handler, delivery);
      },
    }));
  }

  /**
   * Registers a handler that gets many deliveries of a subscription in one call. When it returns,
   * all are completed except those that it has passed to {@link Batch.fail}. If it throws with
   * several deliveries, each runs again alone.
   *
   * The sum of `concurrency` times `batch` over all handlers of the worker may be 50,000.
   * @typeParam T - The type of the events' payloads. Nothing checks it.
   * @returns This worker, for further calls.
   * @throws An {@link InvalidError} if the name is invalid or already has a handler, or an option
   *   is out of range. After the worker has started, it throws a plain `Error`.
   */
  batchSubscription<T = unknown>(
    name: string,
    handler: (batch: Batch<T>) => unknown,
    options: HandlerOptions & {
      /** The most deliveries in one call, from 2 to 1,000. Over HTTP, a call gets at most 500. */
      batch: number;
      /**
       * How long one call may take, in milliseconds, from 1 ms to a day. By default it is the
       * timeout of the subscription's policy.
       */
      timeoutMs?: number;
    },
  ): this {
    checkBatch(options?.batch);
    const timeoutOf = timeouts(options.timeoutMs);
    const start = (pulled: PulledEvent<T>[], signal: AbortSignal) => {
      const batch = new BatchOf<T>(name, pulled, signal, this.#rules);
      for (const [index, each] of batch.all.entries())
        this.#jobIds.set(each, pulled[index]?.job_id);

      const call = async () => {
        const output = await this.#within(batch.first, () => handler(batch));
        warnOfDroppedOutput(name, output, BATCH_HAS_NO_OUTPUT, this.#rules);
      };
      return { batch: batch as BatchOf, ended: call() };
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

  /**
   * Adds a {@link Hook} that runs around each handler, for example to set up a logging context. The
   * hook that is added first is the outermost.
   * @returns This worker, for further calls.
   */
  around(hook: Hook): this {
    this.#hooks.push(hook);
    return this;
  }

  /**
   * Pulls and handles jobs until SIGTERM, Ctrl-C or {@link Worker.stop}, and resolves when the
   * worker has stopped. A signal over a second after the first ends the process at once. While the
   * server cannot be reached, the worker keeps trying.
   * @throws A {@link RejectedError} if the server rejects a pull, for example for an expired token.
   *   A worker that has no handlers, or was started before, throws a plain `Error`.
   */
  run(): Promise<void> {
    return runUntilSignal(
      () => this.serve(),
      () => this.stop(),
    );
  }

  /**
   * Pulls and handles jobs until {@link Worker.stop}, and resolves when the worker has stopped.
   * Unlike {@link Worker.run}, it listens for no signals, so use it in an application that handles
   * them itself.
   * @throws A {@link RejectedError} if the server rejects a pull, for example for an expired token.
   *   A worker that has no handlers, or was started before, throws a plain `Error`.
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

  /**
   * Begins a graceful stop, and returns at once. The worker takes no more jobs, and running
   * handlers get {@link WorkerOptions.graceMs} to finish. To wait for the end, await `run` or
   * `serve`.
   */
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
        if (this.#api.isNews(path, error)) {
          this.#context.logger.warn(`cannot pull ${source.name}: ${error}`);
        }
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
  const name = `event ${event.id} of ${subscription}`;
  return { name, handlerName: subscription, receipt, isInLane: is_in_lane };
}
