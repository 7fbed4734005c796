// What a handler appends to the log of its job. That never waits, and never fails the job.

import type { Rules } from "../base/strict.js";
import type { LogLevel } from "../recording/following.js";
import type { LineId } from "../steps/requests.js";
import { cut, entryJson } from "../values/report.js";

/** How many characters of all jobs' entries may wait for an engine that reads too slowly. */
const BACKLOG_MAX = 8 * 1024 * 1024;
/** Telling the engine of a dropped entry takes a line too, so a longer gap counts as this many. */
const GAP_MAX = 10_000;
const REASON_BYTES_MAX = 500;

/** The way of all logs of a worker to its engine. */
export class LogOutlet {
  readonly #send: (line: string) => void;
  readonly #unsentLength: () => number;
  /** At least the length of the entries among the unsent lines. A large step must not drop any. */
  #backlog = 0;

  constructor(send: (line: string) => void, unsentLength: () => number) {
    this.#send = send;
    this.#unsentLength = unsentLength;
  }

  get isFull(): boolean {
    this.#backlog = Math.min(this.#backlog, this.#unsentLength());
    return this.#backlog > BACKLOG_MAX;
  }

  send(line: string): void {
    this.#backlog += line.length + "\n".length;
    this.#send(line);
  }
}

/** The call of a handler whose log it is. */
interface Owner {
  readonly id: LineId;
  /** Of its kind or subscription. */
  readonly name: string;
  readonly rules: Rules;
}

export class JobLog {
  /** Whether the handler has appended anything, even if that was dropped. */
  isUsed = false;

  /** Cleared at the end, because the job's next attempt has the same id. */
  #open: { owner: Owner; outlet: LogOutlet } | undefined;
  /** The entries that were dropped since the last line. */
  #gap = 0;

  constructor(owner: Owner, outlet: LogOutlet) {
    this.#open = { owner, outlet };
  }

  get isOpen(): boolean {
    return this.#open !== undefined;
  }

  append(value: unknown, level?: LogLevel): void {
    if (!this.#open) return;
    const { owner, outlet } = this.#open;
    this.isUsed = true;

    if (outlet.isFull) {
      this.#gap++;
      warnOfDrop(owner, "backlog", "entries come faster than the engine takes them");
      return;
    }

    let fields: string;
    try {
      fields = `,"output":${entryJson(value, owner.rules)}${level ? `,"level":"${level}"` : ""}`;
    } catch (problem) {
      this.#gap++;
      this.reportGap();
      warnOfDrop(owner, "value", problem instanceof Error ? problem.message : "it is not JSON");
      return;
    }

    this.reportGap();
    outlet.send(lineOf(owner, fields));
  }

  /** Tells the engine of the dropped entries, each by a line without a value. */
  reportGap(): void {
    const count = Math.min(this.#gap, GAP_MAX);
    this.#gap = 0;

    for (let sent = 0; this.#open && sent < count; sent++) {
      this.#open.outlet.send(lineOf(this.#open.owner, ""));
    }
  }

  /** Call this before the job's answer. */
  close(): void {
    this.reportGap();
    this.#open = undefined;
  }
}

/** Stands for `log` where there is none. It only warns, so that one handler can run anywhere. */
export function missingLog(name: string, place: string, rules: Rules): () => void {
  return () =>
    rules.warn(
      `the handler of \`${name}\` calls \`log\`, which stores nothing in ${place}: use your logger`,
      `${name} has no log`,
    );
}

/** Lets a hook keep a logger of its own in `log`, which a getter alone would refuse. */
export function replaceLog(message: object, value: unknown): void {
  Object.defineProperty(message, "log", {
    value,
    writable: true,
    enumerable: true,
    configurable: true,
  });
}

function lineOf({ id }: Owner, fields: string): string {
  return `{"type":"log","id":${JSON.stringify(id)}${fields}}`;
}

function warnOfDrop({ name, rules }: Owner, cause: "backlog" | "value", why: string): void {
  rules.warn(
    `the log of a job of \`${name}\` drops an entry: ${cut(why, REASON_BYTES_MAX)}`,
    `${name} drops an entry for its ${cause}`,
  );
}
