// The options of the worker command.

import { parseArgs } from "node:util";
import type { RunOptions } from "../app/run-options.js";

export const HELP = `\
Runs an app's handlers until SIGTERM or Ctrl-C.

Usage: postrider-worker [OPTIONS] MODULE[:NAME]

MODULE is the file that exports the App: as NAME, as \`app\` or as its default.

Options:
  --concurrency N        Jobs at once in each queue (10)
  --queue NAME[=N]       Run only this queue, N jobs at once; repeatable
  --no-relay             Leave fan-out and maintenance to others
  --sinks                Also deliver to brokers and webhook endpoints
  --no-migrate           Do not install or upgrade the schema
  --grace SECONDS        Time for handlers to finish at a stop (20)
  --stuck-after SECONDS  Time for an interrupted handler (600)
  --name NAME            The worker's name in the panel (host and process id)
  --once                 Run what is due, print a report as JSON, and exit
  --deadline SECONDS     With --once, start no job after this (300)
  --processes N          Run this many processes, and replace any that ends
  --max-jobs N           Replace a process after this many jobs
  --max-memory SIZE      Replace a process above this, such as 512MiB
  --no-overlap           Start a successor only after its process has ended
  --health-address HOST:PORT
                         Answer /health/live and /health/ready there
                         (POSTRIDER_HEALTH_ADDRESS)
  --reload               Restart when a source file changes; for development
  --declare-only         Store the declarations, and exit
  --rehearse             Check that this code can read and go on with its jobs
  -h, --help             Print this help`;

const FLAGS = {
  concurrency: { type: "string" },
  queue: { type: "string", multiple: true },
  "no-relay": { type: "boolean" },
  sinks: { type: "boolean" },
  "no-migrate": { type: "boolean" },
  grace: { type: "string" },
  "stuck-after": { type: "string" },
  name: { type: "string" },
  once: { type: "boolean" },
  deadline: { type: "string" },
  processes: { type: "string" },
  "max-jobs": { type: "string" },
  "max-memory": { type: "string" },
  "no-overlap": { type: "boolean" },
  "health-address": { type: "string" },
  reload: { type: "boolean" },
  "declare-only": { type: "boolean" },
  rehearse: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

const UNITS: Record<string, number> = {
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
};

/** A mistake on the command line. */
export class UsageError extends Error {}

export interface Address {
  host: string;
  port: number;
}

export interface Options {
  file: string;
  exportName: string | undefined;
  run: RunOptions;
  once: boolean;
  deadlineMs: number | undefined;
  processes: number | undefined;
  maxJobs: number | undefined;
  /** In bytes. */
  maxMemory: number | undefined;
  /** Whether a successor starts while a retiring process still finishes its jobs. */
  overlaps: boolean;
  healthAddress: Address | undefined;
  reload: boolean;
  declareOnly: boolean;
  rehearse: boolean;
}

/** Returns nothing if help is wanted. */
export function parseOptions(words: string[]): Options | undefined {
  const { values, positionals } = split(words);
  if (values.help) return undefined;

  const [, file, exportName] = /^(.+?)(?::([\w$]+))?$/.exec(positionals[0] ?? "") ?? [];
  if (!file || positionals.length > 1) {
    throw new UsageError("name one file that exports the App; see --help");
  }

  const concurrency = count("concurrency", values.concurrency) ?? 10;
  const run: RunOptions = {
    concurrency,
    relay: !values["no-relay"],
    sinks: values.sinks ?? false,
    migrate: !values["no-migrate"],
  };

  const { queue: queues, grace, "stuck-after": stuckAfter, name } = values;
  if (queues) run.queues = Object.fromEntries(queues.map((text) => queue(text, concurrency)));
  if (grace !== undefined) run.graceMs = milliseconds("grace", grace);
  if (stuckAfter !== undefined) run.stuckAfterMs = milliseconds("stuck-after", stuckAfter);
  if (name !== undefined) run.name = name;

  const { once = false, deadline } = values;
  if (deadline !== undefined && !once) throw new UsageError("--deadline needs --once");

  const healthAddress = values["health-address"] ?? process.env.POSTRIDER_HEALTH_ADDRESS;

  return {
    file,
    exportName,
    run,
    once,
    deadlineMs: deadline === undefined ? undefined : milliseconds("deadline", deadline),
    processes: count("processes", values.processes),
    maxJobs: count("max-jobs", values["max-jobs"]),
    maxMemory: bytes("max-memory", values["max-memory"]),
    overlaps: !values["no-overlap"],
    healthAddress: healthAddress ? address("health-address", healthAddress) : undefined,
    reload: values.reload ?? false,
    declareOnly: values["declare-only"] ?? false,
    rehearse: values.rehearse ?? false,
  };
}

function split(words: string[]) {
  try {
    return parseArgs({ args: words, options: FLAGS, allowPositionals: true });
  } catch (error) {
    const [problem] = (error as Error).message.split(". ");
    throw new UsageError(`${problem}; see --help`);
  }
}

function refusal(flag: string, expected: string, text: string): UsageError {
  return new UsageError(`--${flag} must be ${expected}, got ${JSON.stringify(text)}`);
}

function count(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,14}$/.test(text)) throw refusal(flag, "a whole number from 1", text);

  return Number(text);
}

function queue(text: string, concurrency: number): [string, number] {
  const [, name = "", limit] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  return [name, count(`queue ${name}=N`, limit) ?? concurrency];
}

function milliseconds(flag: string, seconds: string): number {
  if (!/^\d+(\.\d+)?$/.test(seconds)) throw refusal(flag, "a number of seconds", seconds);

  return Math.round(Number(seconds) * 1_000);
}

function bytes(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;

  const [, number, unit = ""] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/.exec(text.toLowerCase()) ?? [];
  const size = Math.round(Number(number) * (UNITS[unit] ?? 0));
  if (!size) throw refusal(flag, "a size such as 512MiB or 2GiB", text);

  return size;
}

function address(flag: string, text: string): Address {
  const [, inBrackets, plain, port] = /^(?:\[(.+)\]|([^:/]+)):(\d+)$/.exec(text) ?? [];
  const host = inBrackets ?? plain;
  if (!host || Number(port) > 65_535) throw refusal(flag, "HOST:PORT, such as 0.0.0.0:8341", text);

  return { host, port: Number(port) };
}
