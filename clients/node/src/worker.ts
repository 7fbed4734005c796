// The worker: one loop per handler pulls as many jobs as that handler has free slots.

import { once } from "node:events";
import { constants } from "node:os";
import { Attempt, type Context, type Leased, type Logger, STOPPING } from "./attempt.js";
import { DAY, HOUR, milliseconds } from "./duration.js";
import { invalid, RejectedError } from "./errors.js";
import { Api } from "./http.js";
import {
  type Delivery,
  type Job,
  type PulledEvent,
  type PulledJob,
  toDelivery,
  toJob,
} from "./messages.js";
import { backoff, pause, waitForAll } from "./wait.js";

/** A pull is never abandoned, since it may have leased jobs. Short pulls keep stops quick. */
const WAIT_MS = 1_000;
const POLL_INTERVAL_MS = 250;
/** The time that interrupted handlers get to end when the worker stops. */
const CLEANUP_MS = 5_000;
const CONCURRENCY_MAX = 500;

export interface WorkerOptions {
  /** Defaults to POSTRIDER_URL, or else `http://127.0.0.1:8340`. */
  url?: string | undefined;
  /** Defaults to POSTRIDER_TOKEN. */
  token?: string | undefined;
  /** How soon the jobs of a crashed worker return; 30 seconds by default. */
  leaseMs?: number;
  /** How long handlers may continue after a stop; 20 seconds by default. */
  graceMs?: number;
  logger?: Logger;
}

export interface HandlerOptions {
  /** The number of simultaneous calls; 4 by default. */
  concurrency?: number;
}

/** A job kind or subscription, with its handler. */
interface Source {
  name: string;
  concurrency: number;
  pull(count: number, times: { lease_ms: number; wait_ms: number }): Promise<Leased[]>;
  running: number;
  /** Aborts when an attempt ends or the worker stops. */
  changed: AbortController;
}

/** Pulls events and jobs from `postrider serve`, and runs their handlers. It runs only once. */
export class Worker {
  readonly #context: Context;
  readonly #graceMs: number;
  readonly #sources: Source[] = [];
  readonly #running = new Map<Attempt, Promise<void>>();
  readonly #stopped = new AbortController();
  #isStarted = false;

  constructor(options: WorkerOptions = {}) {
    const url = options.url || process.env.POSTRIDER_URL || "http://127.0.0.1:8340";
    const token = options.token ?? process.env.POSTRIDER_TOKEN ?? "";
    this.#context = {
      api: new Api(url, token.trim()),
      leaseMs: milliseconds("leaseMs", options.leaseMs ?? 30_000, 1_000, 12 * HOUR),
      logger: options.logger ?? console,
    };
    this.#graceMs = milliseconds("graceMs", options.graceMs ?? 20_000, 0, DAY);
  }

  /** Registers the handler of a job kind whose sink is `pull`. */
  job<T = unknown>(
    kind: string,
    handler: (job: Job<T>) => unknown,
    options: HandlerOptions = {},
  ): this {
    return this.#add(kind, handler, options, async (count, times) => {
      const body = { jobs_max: count, ...times };
      const jobs = await this.#context.api.post<PulledJob<T>>(`kinds/${kind}/pull`, body);
      return jobs.map((job) => ({
        name: `job ${job.id} of ${kind}`,
        receipt: job.receipt,
        timeoutMs: job.timeout_ms,
        handle: (signal) => handler(toJob(job, signal)),
      }));
    });
  }

  /** Registers the handler of a subscription whose sink is `pull`. */
  subscription<T = unknown>(
    name: string,
    handler: (delivery: Delivery<T>) => unknown,
    options: HandlerOptions & { timeoutMs?: number } = {},
  ): this {
    const timeoutMs = milliseconds("timeoutMs", options.timeoutMs ?? 60_000, 1, DAY);
    const path = `subscriptions/${name}/pull`;
    return this.#add(name, handler, options, async (count, times) => {
      const body = { events_max: count, ...times };
      const events = await this.#context.api.post<PulledEvent<T>>(path, body);
      return events.map((pulled) => ({
        name: `event ${pulled.event.id} of ${name}`,
        receipt: pulled.receipt,
        timeoutMs,
        handle: (signal) => handler(toDelivery(pulled, signal)),
      }));
    });
  }

  /** Works until SIGTERM, Ctrl-C or `stop`. A second signal ends the process. */
  async run(): Promise<void> {
    let signals = 0;
    const onSignal = (name: NodeJS.Signals) => {
      if (++signals > 1) process.exit(128 + constants.signals[name]);
      this.stop();
    };
    process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
    try {
      await this.serve();
    } finally {
      process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
    }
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
    const pulls = this.#sources.map((source) => this.#pull(source));
    for (const pull of pulls) pull.catch(() => this.stop());
    if (!this.#stopped.signal.aborted) await once(this.#stopped.signal, "abort");
    if (this.#running.size > 0) this.#context.logger.warn("stopping after the running jobs");
    await waitForAll([...pulls, ...this.#running.values()], this.#graceMs);
    for (const attempt of this.#running.keys()) attempt.interrupt(STOPPING);
    await Promise.allSettled(pulls);
    await waitForAll([...this.#running.values()], CLEANUP_MS);
    for (const attempt of this.#running.keys()) attempt.abandon();
    await Promise.all(pulls);
  }

  /** Begins a graceful stop. */
  stop(): void {
    this.#stopped.abort();
    for (const source of this.#sources) source.changed.abort();
  }

  #add(name: string, handler: unknown, options: HandlerOptions, pull: Source["pull"]): this {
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
    this.#sources.push({ name, concurrency, pull, running: 0, changed: new AbortController() });
    return this;
  }

  async #pull(source: Source): Promise<void> {
    const { leaseMs, logger } = this.#context;
    let failures = 0;
    while (!this.#stopped.signal.aborted) {
      source.changed = new AbortController();
      const changed = source.changed.signal;
      const free = source.concurrency - source.running;
      if (free === 0) {
        await once(changed, "abort");
        continue;
      }
      // A job that ends can unblock the next one of its key, so a busy worker waits here instead
      // of in the server.
      const waitMs = source.running > 0 ? 0 : WAIT_MS;
      try {
        const pulled = await source.pull(free, { lease_ms: leaseMs, wait_ms: waitMs });
        failures = 0;
        for (const leased of pulled) this.#start(source, leased);
        if (pulled.length === 0 && waitMs === 0) await pause(POLL_INTERVAL_MS, changed);
      } catch (error) {
        if (error instanceof RejectedError) throw error;
        logger.warn(`cannot pull ${source.name}: ${error}`);
        await pause(backoff(failures++), changed);
      }
    }
  }

  #start(source: Source, leased: Leased): void {
    const attempt = new Attempt(this.#context, leased);
    if (this.#stopped.signal.aborted) attempt.interrupt(STOPPING);
    source.running++;
    const ended = attempt.run().finally(() => {
      this.#running.delete(attempt);
      source.running--;
      source.changed.abort();
    });
    this.#running.set(attempt, ended);
  }
}
