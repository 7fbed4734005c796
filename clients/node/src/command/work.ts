// Loads the app, and runs its worker in this process.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { App } from "../app/app.js";
import { reportJson } from "../app/run-report.js";
import { Health, serveHealth } from "./health.js";
import { type Options, UsageError } from "./options.js";
import { isSupervised, tellSupervisor } from "./supervisor.js";

export async function work(options: Options): Promise<void> {
  if (!isSupervised && !options.declareOnly && !options.once) return workAlone(options);

  const app = await load(options);
  if (options.declareOnly) return app.declare({ migrate: options.run.migrate ?? true });
  if (options.once) return workOnce(app, options);

  // The supervisor disconnects to stop this process, and also by dying.
  if (!process.connected) return;
  process.on("disconnect", () => void app.stop());

  retireAtLimits(app, options);
  const onReady = () => tellSupervisor({ postrider: "ready" });
  const onHealth = (troubles: string[]) => tellSupervisor({ postrider: "health", troubles });
  await app.run({ ...options.run, onReady, ...(options.healthAddress && { onHealth }) });
}

async function workAlone(options: Options): Promise<void> {
  const { healthAddress, run } = options;
  const health = new Health();
  if (healthAddress) await serveHealth(healthAddress, () => health.troubles);

  const app = await load(options);
  await app.run({ ...run, ...(healthAddress && { onHealth: health.report }) });
}

async function workOnce(app: App, { run, deadlineMs }: Options): Promise<void> {
  const report = await app.runOnce({ ...run, deadlineMs });
  await print(reportJson(report));
}

/** Returns the exit code: 1 if a job would differ, fail, or need a higher workflow version. */
export async function rehearse(options: Options): Promise<number> {
  const app = await load(options);
  const report = await app.rehearse({ concurrency: options.run.concurrency ?? 10 });

  await print(report.text);
  return report.isSafe ? 0 : 1;
}

/** Waits for the write, because the process exits next, which could cut off one to a pipe. */
async function print(text: string): Promise<void> {
  await new Promise((written) => process.stdout.write(`${text}\n`, written));
}

async function load({ file, exportName }: Options): Promise<App> {
  const path = resolve(file);
  if (!existsSync(path)) throw new UsageError(`cannot find ${path}; name the module's file`);

  // What a CommonJS module exports is the default export here.
  const module = await import(pathToFileURL(path).href);
  const candidates = [module, module.default].flatMap((exported) =>
    exportName ? [exported?.[exportName]] : [exported?.app, exported?.default],
  );

  const app = candidates.find(isApp);
  if (!app) throw new UsageError(`${file} exports no App called ${exportName ?? "app"}`);

  return app;
}

/** Needs no `instanceof`, because the app may be bundled with a copy of the package. */
function isApp(value: Partial<App> | undefined): value is App {
  return typeof value?.run === "function" && typeof value.retire === "function";
}

function retireAtLimits(app: App, { maxJobs, maxMemory }: Options): void {
  if (!maxJobs && !maxMemory) return;

  let jobs = 0;
  let isRetiring = false;
  const retire = (reason: string) => {
    if (isRetiring) return;
    isRetiring = true;

    console.error(`replacing the worker process ${process.pid}: ${reason}`);
    tellSupervisor({ postrider: "retiring" });
    app.retire();
  };

  app.around(async (_, next) => {
    if (++jobs === maxJobs) retire(`it has taken ${jobs} jobs`);

    try {
      await next();
    } finally {
      // Only after a job, so that a limit below an idle process's size causes no endless restarts.
      const bytes = maxMemory ? process.memoryUsage.rss() : 0;
      if (maxMemory && bytes > maxMemory) retire(`it uses ${Math.ceil(bytes / 2 ** 20)} MiB`);
    }
  });
}
