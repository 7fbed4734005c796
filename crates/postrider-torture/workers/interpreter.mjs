// Runs the program in a job of the load `programs`. `src/program.rs` describes its parts.

import { once } from "node:events";

/** @typedef {{ kind: string, value: string, first: Part, second: Part }} Part */
/** @typedef {{ number: number, program: Part, value: unknown }} Arguments */

/**
 * @typedef {object} Tools
 * @property {(line: object) => void} report Writes a line.
 * @property {(line: object, signal: AbortSignal) => Promise<string>} ask Also awaits the answer.
 * @property {(text: string) => unknown} parse
 * @property {(value: unknown) => string} stringify
 */

/** Longer than any run, so that no timeout makes up for a lost wake-up. */
const WAIT_MS = 24 * 3_600_000;

/** The failure that a program catches. */
class Declined extends Error {}

/** One run of a program. */
export class Run {
  /**
   * @param {import("postrider-client").RunningJob} job
   * @param {Tools} tools
   */
  constructor(job, tools) {
    this.job = job;
    this.tools = tools;
    this.arguments = /** @type {Arguments} */ (job.arguments);
  }

  async interpret() {
    const { program, value } = this.arguments;
    this.got("arguments", value);

    const result = await this.perform(program, "p", 1);
    await this.job.reportProgress([value]);
    return [result, value];
  }

  /**
   * @param {Part} part
   * @param {string} name
   * @param {number} number
   * @returns {Promise<number>}
   */
  async perform(part, name, number) {
    const first = (given = number, letter = "a") => this.perform(part.first, name + letter, given);
    const second = (given = number) => this.perform(part.second, `${name}b`, given);

    switch (part.kind) {
      case "step":
        return await this.step(name, number, part.value);
      case "sleep":
        await this.job.sleep(name, 200);
        return number;
      case "wait":
        await this.wait(name);
        return number;
      case "race":
        return await this.race(name, number, part.value);
      case "sequence":
        return await second(await first());
      case "loop":
        return await first(await first(), "c");
      case "branch":
        return await (number % 2 ? first() : second());
      case "together": {
        const [one, other] = await Promise.all([first(), second()]);
        return one + 2 * other;
      }
      case "catch": {
        let result = number;
        try {
          result = await first();
          await this.job.step(name, () => Promise.reject(new Declined()));
          return result;
        } catch (error) {
          if (!(error instanceof Declined)) throw error;
          return await second(result);
        }
      }
      case "finally":
        try {
          return await first();
        } finally {
          await second();
        }
      default:
        throw new Error(`this worker does not know the part \`${part.kind}\``);
    }
  }

  /**
   * @param {string} name
   * @param {number} number
   * @param {string} value
   */
  async race(name, number, value) {
    // The loser's work ends with the race. It fails if the winner has, or it would win next time.
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, this.job.signal]);
    const end = async () => {
      if (!signal.aborted) await once(signal, "abort");
      if (signal.reason !== "decided") throw signal.reason;
    };

    const steps = [this.step(`${name} loser`, number, value, end), this.step(name, number, value)];
    try {
      const result = await Promise.race(steps);
      over.abort("decided");
      await Promise.all(steps);
      return result;
    } finally {
      over.abort();
    }
  }

  /**
   * Runs a step, whose work lasts until the driver has answered and `end` has returned.
   *
   * @param {string} name
   * @param {number} number
   * @param {string} value
   * @param {() => Promise<void>} [end]
   */
  async step(name, number, value, end) {
    const result = await this.job.step(name, async () => {
      const line = { program: this.arguments.number, step: name, input: number };
      await this.tools.ask(line, this.job.signal);
      this.job.signal.throwIfAborted();
      await end?.();
      return [(number * 31 + name.length) % 1009, this.tools.parse(value)];
    });

    this.got(name, result);
    return Number(result[0]);
  }

  /** @param {string} name */
  async wait(name) {
    const subject = `program:${this.arguments.number}:${name}`;
    const options = { timeoutMs: WAIT_MS };
    const event = await this.job.waitForEvent(name, "program.awaited", subject, options);
    this.got(name, event?.data ?? null);
  }

  /**
   * Tells the driver which value the handler was given.
   *
   * @param {string} name
   * @param {unknown} value
   */
  got(name, value) {
    const text = this.tools.stringify(value);
    this.tools.report({ program: this.arguments.number, got: name, value: text });
  }
}
