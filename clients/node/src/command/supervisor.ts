// Runs the worker command in several processes, and replaces each one that ends.
//
// Each process is the same command again. It says when it is ready and when it retires, and stops
// gracefully when its channel closes, so also if the supervisor is killed. On Windows, Node kills it
// with the supervisor. Elsewhere it leads a process group, which holds its handlers' programs.

import { type ChildProcess, fork } from "node:child_process";
import { dirname, resolve } from "node:path";
import { exitFor, IS_WINDOWS } from "../base/platform.js";
import { signalGroup } from "../base/process-tree.js";
import { runUntilSignal } from "../handlers/signals.js";
import { Health, serveHealth } from "./health.js";
import type { Options } from "./options.js";
import { watchSources } from "./sources.js";

const VARIABLE = "POSTRIDER_SUPERVISED";
/** The delay after a crash doubles, until a process has lived for the longest. */
const BACKOFF_MIN_MS = 250;
const BACKOFF_MAX_MS = 10_000;

export const isSupervised = VARIABLE in process.env;
// A command that a handler starts is not supervised.
delete process.env[VARIABLE];

/** The application may send messages of its own, which lack the field `postrider`. */
type News = { postrider: "ready" | "retiring" } | { postrider: "health"; troubles: string[] };

export function tellSupervisor(news: News): void {
  process.send?.(news, () => {});
}

interface Process {
  child: ChildProcess;
  health: Health;
  startedAt: number;
  isReady: boolean;
  isRetiring: boolean;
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
  /** The processes that have left their slots, and finish their jobs. At most one for each slot. */
  readonly #retiring = new Set<Process>();
  #hasWarnedOfOverlap = false;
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
    const { reload, file, healthAddress } = this.#options;
    if (healthAddress) await serveHealth(healthAddress, () => this.#troubles());
    if (reload) watchSources([process.cwd(), dirname(resolve(file))], (path) => this.#reload(path));

    // The terminal signals only its own group.
    process.on("SIGWINCH", () => {
      for (const { child } of this.#processes()) signalGroup(child.pid, "SIGWINCH");
    });

    const serve = () =>
      new Promise<void>((onEnd) => {
        this.#onEnd = onEnd;
        this.#fillSlots();
      });

    const kill = (signal: NodeJS.Signals) => {
      for (const { child } of this.#processes()) {
        child.kill("SIGKILL");
        signalGroup(child.pid, "SIGKILL");
      }
      exitFor(signal);
    };

    await runUntilSignal(serve, () => this.#stop(), kill);
    return this.#exitCode;
  }

  #processes(): Process[] {
    return [...this.#slots.flatMap((slot) => slot.process ?? []), ...this.#retiring];
  }

  /** The command is ready while one process takes jobs. */
  #troubles(): readonly string[] {
    if (this.#isStopping) return ["stopping"];

    const working = this.#processes().filter((each) => !each.isRetiring && !each.isStopping);
    const troubles = working.map(({ health }) => health.troubles);
    if (troubles.length === 0) return ["starting"];

    return troubles.some((each) => each.length === 0) ? [] : [...new Set(troubles.flat())];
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
    }

    for (const running of this.#processes().filter((each) => !each.isStopping)) {
      const { child, isReady } = running;
      running.isStopping = true;
      if (child.connected) child.disconnect();
      // A process that still loads the app does not watch its channel.
      if (!isReady) child.kill("SIGTERM");
    }

    this.#fillSlots();
  }

  #fillSlots(): void {
    if (this.#isStopping) {
      if (this.#processes().length === 0) this.#onEnd();
      return;
    }

    const retiringMax = this.#options.overlaps ? this.#slots.length : 0;
    for (const slot of this.#slots) {
      if (!slot.process?.isRetiring || this.#retiring.size === retiringMax) continue;

      this.#retiring.add(slot.process);
      slot.process = undefined;
      this.#warnOfOverlap();
    }

    // One process goes first, so that a mistake in the code or the settings is reported once.
    for (const slot of this.#hasStarted ? this.#slots : this.#slots.slice(0, 1)) {
      if (!slot.process && !slot.timer) this.#start(slot);
    }
  }

  #warnOfOverlap(): void {
    if (!this.#options.maxMemory || this.#hasWarnedOfOverlap) return;

    this.#hasWarnedOfOverlap = true;
    console.error(
      "a successor starts beside a retiring process, so there can be twice as many as " +
        "--processes. Allow memory for that, or pass --no-overlap",
    );
  }

  #start(slot: Slot): void {
    const [, command = "", ...words] = process.argv;
    const env = { ...process.env, [VARIABLE]: "yes" };
    const child = fork(command, words, { env, detached: !IS_WINDOWS });

    const state = { isReady: false, isRetiring: false, isStopping: false };
    const started = { child, health: new Health(), startedAt: performance.now(), ...state };
    slot.process = started;
    child.on("message", (news: News | null) => this.#takeNews(started, news));

    const end = (how: string, code: number) => {
      const description = `the worker process ${child.pid ?? ""} ${how}`;

      if (this.#retiring.delete(started)) {
        if (code !== 0) console.error(description);
        if (code !== 0 && this.#isStopping) this.#exitCode = 1;
      } else if (slot.process === started) {
        slot.process = undefined;
        this.#afterExit(slot, started, description, code);
      }

      this.#fillSlots();
    };

    child.on("error", (error) => child.pid ?? end(`did not start: ${error.message}`, 1));
    child.on("exit", (code, signal) => {
      // A process that exits has killed the programs of its unfinished handlers itself.
      if (signal) signalGroup(child.pid, "SIGKILL");
      end(signal ? `was killed by ${signal}` : `exited with code ${code}`, code ?? 1);
    });
  }

  #takeNews(sender: Process, news: News | null): void {
    if (!news?.postrider || sender.isStopping) return;

    if (news.postrider === "health") {
      sender.health.report(news.troubles);
      return;
    }

    // A job can arrive before the engine says that it is ready, so retiring says that too.
    sender.isReady = this.#hasStarted = true;
    if (news.postrider === "retiring") sender.isRetiring = true;
    this.#fillSlots();

    if (news.postrider === "retiring" && !this.#retiring.has(sender)) {
      console.error(
        `the worker process ${sender.child.pid} is replaced once a retiring one has ended`,
      );
    }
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
