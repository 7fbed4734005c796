// Runs the worker command in several processes, and replaces each one that ends.
//
// Each process is the same command again. It says when it is ready, and stops gracefully when its
// channel closes, so also if the supervisor is killed. On Windows, Node kills it with the supervisor.

import { type ChildProcess, fork } from "node:child_process";
import { dirname, resolve } from "node:path";
import { exitFor } from "../base/platform.js";
import { runUntilSignal } from "../handlers/signals.js";
import type { Options } from "./options.js";
import { watchSources } from "./sources.js";

const VARIABLE = "POSTRIDER_SUPERVISED";
export const READY = "postrider:ready";
/** The delay after a crash doubles, until a process has lived for the longest. */
const BACKOFF_MIN_MS = 250;
const BACKOFF_MAX_MS = 10_000;

export const isSupervised = VARIABLE in process.env;
// A command that a handler starts is not supervised.
delete process.env[VARIABLE];

interface Process {
  child: ChildProcess;
  startedAt: number;
  isReady: boolean;
  isStopping: boolean;
}

interface Slot {
  process: Process | undefined;
  /** Runs out when the slot may be filled again. */
  timer: ReturnType<typeof setTimeout> | undefined;
  backoffMs: number;
}

export class Supervisor {
  readonly #options: Options;
  readonly #slots: Slot[];
  /** Whether a process has become ready with the current code. */
  #hasStarted = false;
  #isStopping = false;
  #exitCode = 0;
  #onEnd = () => {};

  constructor(options: Options) {
    this.#options = options;
    this.#slots = Array.from({ length: options.processes ?? 1 }, () => ({
      process: undefined,
      timer: undefined,
      backoffMs: BACKOFF_MIN_MS,
    }));
  }

  /** Returns the command's exit code. */
  async run(): Promise<number> {
    const { reload, file } = this.#options;
    if (reload) watchSources([process.cwd(), dirname(resolve(file))], (path) => this.#reload(path));

    const serve = () =>
      new Promise<void>((onEnd) => {
        this.#onEnd = onEnd;
        this.#fillSlots();
      });

    const kill = (signal: NodeJS.Signals) => {
      for (const slot of this.#slots) slot.process?.child.kill("SIGKILL");
      exitFor(signal);
    };

    await runUntilSignal(serve, () => this.#stop(), kill);
    return this.#exitCode;
  }

  #stop(): void {
    this.#isStopping = true;
    this.#stopProcesses();
  }

  #reload(path: string): void {
    if (this.#isStopping) return;

    console.error(`reloading, because ${path} has changed`);
    this.#hasStarted = false;
    this.#stopProcesses();
  }

  #stopProcesses(): void {
    for (const slot of this.#slots) {
      clearTimeout(slot.timer);
      slot.timer = undefined;
      slot.backoffMs = BACKOFF_MIN_MS;
      if (!slot.process || slot.process.isStopping) continue;

      const { child, isReady } = slot.process;
      slot.process.isStopping = true;
      if (child.connected) child.disconnect();
      // A process that still loads the app does not watch its channel.
      if (!isReady) child.kill("SIGTERM");
    }

    this.#fillSlots();
  }

  #fillSlots(): void {
    if (this.#isStopping) {
      if (this.#slots.every((slot) => !slot.process)) this.#onEnd();
      return;
    }

    // One process goes first, so that a mistake in the code or the settings is reported once.
    for (const slot of this.#hasStarted ? this.#slots : this.#slots.slice(0, 1)) {
      if (!slot.process && !slot.timer) this.#start(slot);
    }
  }

  #start(slot: Slot): void {
    const [, command = "", ...words] = process.argv;
    const child = fork(command, words, { env: { ...process.env, [VARIABLE]: "yes" } });
    const started = { child, startedAt: performance.now(), isReady: false, isStopping: false };
    slot.process = started;

    child.on("message", (message) => {
      if (message !== READY || started.isStopping) return;

      started.isReady = this.#hasStarted = true;
      this.#fillSlots();
    });

    const end = (how: string, code: number) => {
      if (slot.process !== started) return;

      slot.process = undefined;
      this.#afterExit(slot, started, `the worker process ${child.pid ?? ""} ${how}`, code);
      this.#fillSlots();
    };

    child.on("error", (error) => child.pid ?? end(`did not start: ${error.message}`, 1));
    child.on("exit", (code, signal) =>
      end(signal ? `was killed by ${signal}` : `exited with code ${code}`, code ?? 1),
    );
  }

  #afterExit(slot: Slot, ended: Process, description: string, code: number): void {
    if (ended.isStopping) {
      if (code === 0 || !ended.isReady || !this.#isStopping) return;

      console.error(description);
      this.#exitCode = 1;
    } else if (this.#hasStarted) {
      if (code !== 0 || !ended.isReady) this.#backOff(slot, ended, description);
    } else if (this.#options.reload) {
      // The mistake may also be outside the code, such as a database that is down.
      console.error(`${description} before it was ready; waiting for a change of the code`);
      this.#leaveEmpty(slot, BACKOFF_MAX_MS);
    } else {
      console.error(`${description} before it was ready`);
      this.#exitCode = code || 1;
      this.#stop();
    }
  }

  #backOff(slot: Slot, ended: Process, description: string): void {
    if (performance.now() - ended.startedAt > BACKOFF_MAX_MS) slot.backoffMs = BACKOFF_MIN_MS;

    console.error(`${description}; starting another in ${slot.backoffMs} ms`);
    this.#leaveEmpty(slot, slot.backoffMs);
    slot.backoffMs = Math.min(2 * slot.backoffMs, BACKOFF_MAX_MS);
  }

  #leaveEmpty(slot: Slot, timeMs: number): void {
    slot.timer = setTimeout(() => {
      slot.timer = undefined;
      this.#fillSlots();
    }, timeMs);
  }
}
