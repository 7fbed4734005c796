// Hooks around handlers.

import { waitForAll } from "../base/timers.js";
import { registeredSdk } from "../recording/opentelemetry.js";
import type { Delivery, Hook, Job } from "./messages.js";
import { flushSpans, spanHook } from "./spans.js";

/** Less than the five seconds after which the engine kills a worker with a stuck handler. */
const FLUSH_WITHIN_MS = 4_000;

/** Adds the hook for spans as the outermost, if the application has OpenTelemetry now. */
export function withSpanHook(hooks: readonly Hook[]): readonly Hook[] {
  const sdk = registeredSdk();
  return sdk ? [spanHook(sdk), ...hooks] : hooks;
}

/** Sends the spans and reports of the package's own hooks, because the process may exit next. */
export function flushHooks(reporter: { flush(): Promise<void> } | undefined): Promise<void> {
  return waitForAll([flushSpans(), ...(reporter ? [reporter.flush()] : [])], FLUSH_WITHIN_MS);
}

/** Calls a handler inside hooks, of which the first is the outermost. */
export function within(
  hooks: readonly Hook[],
  message: Job | Delivery,
  handler: () => unknown,
  index = 0,
): unknown {
  const hook = hooks[index];
  return hook
    ? around(hook, message, async () => within(hooks, message, handler, index + 1))
    : handler();
}

/** Ends only when the handler has, even if the hook does not wait for it. */
async function around(hook: Hook, message: Job | Delivery, inner: () => Promise<unknown>) {
  let result: Promise<unknown> | undefined;
  let ended: Promise<unknown> | undefined;
  try {
    await hook(message, () => {
      result = inner();
      ended = result.catch(() => {});
      return result;
    });
  } finally {
    await ended;
  }
  if (!result) throw new Error("a hook did not call next()");
  return result;
}
