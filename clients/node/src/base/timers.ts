// Waits that end early and leave no timer behind.

import { setTimeout as sleep } from "node:timers/promises";

/** Waits until the time has passed or the signal aborts. Returns whether the time has passed. */
export function pause(delayMs: number, signal: AbortSignal, { ref = true } = {}): Promise<boolean> {
  return sleep(delayMs, true, { signal, ref }).catch(() => false);
}

/** Waits until all tasks have ended or the time has passed. */
export async function waitForAll(tasks: Promise<unknown>[], timeoutMs: number): Promise<void> {
  const ended = new AbortController();
  void Promise.allSettled(tasks).then(() => ended.abort());
  await pause(timeoutMs, ended.signal);
}

/** Returns the delay after consecutive failures: at most five seconds, with jitter. */
export function backoff(failures: number): number {
  return (Math.min(5_000, 100 * 2 ** failures) * (1 + Math.random())) / 2;
}
