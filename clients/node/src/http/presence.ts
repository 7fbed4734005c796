// The session of a worker over HTTP, which leases all its jobs while the worker renews it.

import { Worker as Thread } from "node:worker_threads";
import { RejectedError } from "../base/errors.js";
import { packageVersion } from "../base/location.js";
import { pause } from "../base/timers.js";
import type { Logger } from "../values/report.js";
import type { Attempt } from "./attempt.js";
import type { Api } from "./client.js";

/** Renewals also discover cancelled jobs, so they are frequent even under a long lease. */
const RENEW_INTERVAL_MAX_MS = 2_000;
const TICK_MS = 250;
/** The server gives up on a job that the worker has not named 30 seconds after its claim. */
const PULL_AGE_MAX_MS = 15_000;
/** How long the server may delay a process that is exiting. */
const EXIT_WITHIN_MS = 10_000;
const BACKGROUND = { ref: false };
/** The places of the times that the two threads share. */
const [TICKED_AT, RENEWED_AT, CLOSED_AT] = [0, 1, 2];

/**
 * Renews the session while a handler blocks the event loop, but not for ever, and sends the last
 * requests of a process that is exiting. It is a text so that it survives bundlers.
 */
const STAND_IN = `import("node:worker_threads").then(async ({ parentPort, workerData }) => {
  const { times, intervalMs, stuckAfterMs } = workerData;
  const send = ({ url, ...options }) =>
    fetch(url, { ...options, redirect: "manual", signal: AbortSignal.timeout(10_000) })
      .then((response) => response.text().then(() => response.ok))
      .catch(() => false);

  let request;
  parentPort.on("message", async ({ renewal, outcomes, closing }) => {
    request = renewal;
    if (renewal) return;

    await Promise.all(outcomes.map(send));
    await send(closing);
    Atomics.store(times, ${CLOSED_AT}, process.hrtime.bigint() / 1_000_000n);
    Atomics.notify(times, ${CLOSED_AT});
  });

  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, ${TICK_MS}));
    const now = process.hrtime.bigint() / 1_000_000n;
    const blockedMs = now - Atomics.load(times, ${TICKED_AT});
    const isDue = now - Atomics.load(times, ${RENEWED_AT}) > intervalMs;
    if (!request || !isDue || blockedMs <= ${2 * TICK_MS} || blockedMs >= stuckAfterMs) continue;
    if (await send(request)) Atomics.store(times, ${RENEWED_AT}, now);
  }
});`;

function nowMs(): bigint {
  return process.hrtime.bigint() / 1_000_000n;
}

export interface Terms {
  leaseMs: number;
  stuckAfterMs: number;
  logger: Logger;
}

export class Presence {
  /** The attempts whose outcome the server has not confirmed. */
  readonly held = new Set<Attempt>();
  /** When each unanswered pull was sent, by its path. */
  readonly pulls = new Map<string, number>();
  readonly #api: Api;
  readonly #terms: Terms;
  readonly #times = new BigInt64Array(new SharedArrayBuffer(24));
  readonly #closed = new AbortController();
  #thread: Thread | undefined;
  #opened: Promise<string> | undefined;
  #id: string | undefined;

  constructor(api: Api, terms: Terms) {
    this.#api = api;
    this.#terms = terms;
  }

  /** Renews the sessions from now until `close`, without keeping the process alive. */
  keep(): void {
    const { leaseMs, stuckAfterMs, logger } = this.#terms;
    const intervalMs = Math.min(leaseMs / 3, RENEW_INTERVAL_MAX_MS);
    const workerData = { times: this.#times, intervalMs, stuckAfterMs };
    const warn = (error: unknown) =>
      logger.warn(`a blocked event loop will lose the lease: ${error}`);
    try {
      this.#thread = new Thread(STAND_IN, {
        eval: true,
        execArgv: [],
        env: threadEnv(),
        workerData,
      });
      this.#thread.on("error", warn).unref();
    } catch (error) {
      warn(error);
    }
    void this.#renew(intervalMs);
    void this.#tick();
  }

  /** Returns the session's id, and opens one if there is none. */
  open(worker: object): Promise<string> {
    this.#opened ??= this.#open(worker).catch((error) => {
      this.#opened = undefined;
      throw error;
    });
    return this.#opened;
  }

  /** Returns whether an error says that the session has ended, and then stops its handlers. */
  hasEnded(session: string, error: unknown): boolean {
    if (!(error instanceof RejectedError) || error.code !== "404" || error.field !== "worker") {
      return false;
    }
    if (this.#id === session) [this.#id, this.#opened] = [undefined, undefined];
    for (const attempt of this.held) {
      if (attempt.session === session) attempt.interrupt("the lease expired");
    }
    return true;
  }

  /** Returns the jobs that are still leased, without using their attempts. */
  async close(): Promise<void> {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    await this.#thread?.terminate();
    if (!this.#id) return;
    await this.#api.send("DELETE", `workers/${this.#id}`).catch((error) => {
      this.#terms.logger.warn(`cannot end the worker's session: ${error}`);
    });
  }

  /** Reports outcomes and then closes, without the event loop, which an exit has stopped. */
  closeAtExit(reports: readonly { path: string; body: object }[]): void {
    if (!this.#thread || !this.#id || this.#closed.signal.aborted) return;

    const outcomes = reports.map(({ path, body }) => this.#api.request("POST", path, body));
    const closing = this.#api.request("DELETE", `workers/${this.#id}`);
    this.#thread.postMessage({ outcomes, closing });

    Atomics.wait(this.#times, CLOSED_AT, 0n, EXIT_WITHIN_MS);
  }

  async #open(worker: object): Promise<string> {
    Atomics.store(this.#times, RENEWED_AT, nowMs());
    const client = `${packageVersion()} over HTTP`;
    const body = { ...worker, client, lease_ms: this.#terms.leaseMs };
    const { id } = await this.#api.send<{ id: string }>("POST", "workers", body);
    this.#id = id;

    const lease = { lease_ms: this.#terms.leaseMs };
    this.#thread?.postMessage({ renewal: this.#api.request("POST", `workers/${id}/renew`, lease) });
    return id;
  }

  async #renew(intervalMs: number): Promise<void> {
    while (await pause(intervalMs, this.#closed.signal, BACKGROUND)) {
      const [session, sentAt] = [this.#id, nowMs()];
      if (!session) continue;
      const attempts = [...this.held].filter((attempt) => attempt.session === session);
      const receipts = attempts.map((attempt) => attempt.leased.receipt);
      try {
        // After the event loop was blocked, jobs may be waiting to be read.
        const isComplete = [...this.pulls.values()].every(
          (at) => performance.now() - at < PULL_AGE_MAX_MS,
        );
        const body = { receipts: isComplete ? receipts : undefined, lease_ms: this.#terms.leaseMs };
        const results = await this.#api.send<string[]>("POST", `workers/${session}/renew`, body);
        if (sentAt > Atomics.load(this.#times, RENEWED_AT))
          Atomics.store(this.#times, RENEWED_AT, sentAt);
        for (const [index, attempt] of attempts.entries()) {
          if (results[index] === "stale")
            attempt.interrupt("the job was cancelled or lost its lease");
        }
      } catch (error) {
        if (this.#closed.signal.aborted) return;
        if (this.#api.isNews("renew", error)) {
          this.#terms.logger.warn(`cannot extend the lease: ${error}`);
        }
        this.hasEnded(session, error);
      }
    }
  }

  /** Shows that the loop runs. Without a lease, stops ordered and limited jobs. */
  async #tick(): Promise<void> {
    do {
      Atomics.store(this.#times, TICKED_AT, nowMs());
      if (nowMs() - Atomics.load(this.#times, RENEWED_AT) <= this.#terms.leaseMs) continue;
      for (const attempt of this.held) {
        if (attempt.leased.isInLane) attempt.interrupt("the lease expired");
      }
    } while (await pause(TICK_MS, this.#closed.signal, BACKGROUND));
  }
}

/** Keeps the application's preloaded modules out of the thread. */
function threadEnv(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_OPTIONS: "" };
}
