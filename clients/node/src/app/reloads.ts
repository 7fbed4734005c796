// Leaves one worker after a hot reload, which evaluates an app's module again in the same process.
//
// Only a name says that two apps are one. Two without it may be meant to work side by side, as in
// a test, so those get a warning.

import { processWide } from "../base/process-wide.js";
import type { Logger } from "../values/report.js";

export interface Start {
  app: object;
  name: string | undefined;
  /** The database, queues and worker's name. Workers that differ in these stand side by side. */
  duty: string;
  handlers: readonly string[];
  worker: { ended: Promise<void>; giveWay(): void };
}

const starts = processWide("starts", () => new Set<Start>());

export function takeOver(start: Start, logger: Logger): void {
  const { app, name, duty, handlers, worker } = start;
  const others = [...starts].filter((other) => other.app !== app && other.duty === duty);

  for (const earlier of others.filter((other) => name && other.name === name)) {
    logger.info?.(`replacing the worker of ${name}, which has been loaded again`);
    starts.delete(earlier);
    earlier.worker.giveWay();
  }

  const unnamed = others.filter((other) => !name || !other.name);
  const shared = handlers.find((each) => unnamed.some((other) => other.handlers.includes(each)));
  if (shared) {
    logger.warn(
      `another app in this process already handles \`${shared}\`. After a hot reload, its old ` +
        "code goes on taking jobs. Give the app a `name`, and its new worker replaces the old one",
    );
  }

  starts.add(start);
  void worker.ended.then(() => starts.delete(start));
}
