// The part of `@sentry/node` that the package relies on, because the real one takes 100 MB.
//
// Like that, it drops repeated events, errors that it has seen, and events beyond 64 at a time.
// Unlike that, it sends only in `flush`. With POSTRIDER_TEST_LONG, the same test has the real SDK.

import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";

interface Event {
  fingerprint?: string[];
}

class Scope {
  tags: Record<string, unknown> = {};
  fingerprint: string[] = [];
  processors: ((event: Event) => Event)[] = [];

  clearBreadcrumbs = () => {};
  setTransactionName = () => {};
  setTags = (tags: object) => Object.assign(this.tags, tags);
  getScopeData = () => ({ fingerprint: this.fingerprint });
  setFingerprint = (fingerprint: string[]) => Object.assign(this, { fingerprint });
  addEventProcessor = (processor: (event: Event) => Event) => this.processors.push(processor);

  clone(): Scope {
    const { tags, fingerprint, processors } = this;
    const copies = { tags: { ...tags }, fingerprint, processors: [...processors] };
    return Object.assign(new Scope(), copies);
  }
}

const [storage, outermost] = [new AsyncLocalStorage<Scope>(), new Scope()];
const current = () => storage.getStore() ?? outermost;
const unsent: Event[] = [];
let [url, previous] = ["", ""];

export function init({ dsn }: { dsn: string }): void {
  url = new URL(dsn).origin;

  process.on("uncaughtException", () => process.exit(1));
  process.on("unhandledRejection", (error) =>
    captureException(error, { unhandledPromiseRejection: true }),
  );
}

export function withScope<T>(work: (scope: Scope) => T): T {
  const scope = current().clone();
  return storage.run(scope, work, scope);
}

export const withIsolationScope = withScope;
export const setTag = (name: string, value: string) => current().setTags({ [name]: value });

export function captureException(thrown: unknown, _hint?: object): void {
  const error = thrown as Error & { __sentry_captured__?: true };
  if (error.__sentry_captured__) return;
  error.__sentry_captured__ = true;

  const { tags, fingerprint, processors } = current();
  const identity = `${error.stack} ${fingerprint}`;
  if (identity === previous || unsent.length === 64) return;
  previous = identity;

  const frames = `${error.stack}`.split("\n").map((filename) => ({ filename }));
  const values = [{ type: error.name, value: error.message, stacktrace: { frames } }];
  const event = { tags, fingerprint, exception: { values } };
  unsent.push(processors.reduce<Event>((processed, process) => process(processed), event));
}

export async function flush(): Promise<void> {
  const lines = unsent.splice(0).map((event) => JSON.stringify(event));

  // A worker that does not wait for this has exited by then.
  await sleep(50);
  if (lines.length > 0) await fetch(url, { method: "POST", body: lines.join("\n") });
}
