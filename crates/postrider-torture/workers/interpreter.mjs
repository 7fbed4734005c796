// Runs the program in a job of the load `programs`. `src/program.rs` describes its parts.

import { once } from "node:events";

/** @typedef {{ kind: string, value: string, first: Part, second: Part }} Part */
/** @typedef {import("postrider-client").Received<import("postrider-client").RunningJob>} Job */

/**
 * @typedef {object} Arguments
 * @property {number} number
 * @property {Part} program
 * @property {unknown} value
 * @property {string} [name] The name of a child's part.
 * @property {number} [input] The number that a child's part gets.
 */

/**
 * @typedef {object} Tools
 * @property {(line: object) => void} report Writes a line.
 * @property {(line: object, signal: AbortSignal) => Promise<string>} ask Also awaits the answer.
 * @property {(text: string) => unknown} parse
 * @property {(value: unknown) => string} stringify
 * @property {typeof import("postrider-client").StepFailed} StepFailed
 */

/** Longer than any run, so that no timeout makes up for a lost wake-up. */
const WAIT_MS = 24 * 3_600_000;

/** The failure that a program catches. */
class Declined extends Error {}

/** One run of a program. */
export class Run {
  /**
   * @param {Job} job
   * @param {Tools} tools
   */
  constructor(job, tools) {
    this.job = job;
    this.tools = tools;
    this.arguments = /** @type {Arguments} */ (job.arguments);
  }

  async interpret() {
    const { program, value, name = "p", input = 1 } = this.arguments;
    this.got("arguments", value);

    const result = await this.perform(program, name, input);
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
        await this.wait(name, "program.awaited");
        return number;
      case "either":
        await this.wait(name, ["program.decoy", "*.awaited"], '$.type != "program.decoy"');
        return number;
      case "until":
        await this.until(name, part.value);
        return number;
      case "failure":
        return await this.fail(name);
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
      case "compensate": {
        const result = await first();
        try {
          return await this.fail(name);
        } catch (error) {
          if (!(error instanceof this.tools.StepFailed)) throw error;
          return await second(result);
        }
      }
      case "call": {
        const child = this.child(part.first, `${name}a`, number);
        return this.numberOf(await this.job.call(name, this.job.kind, child));
      }
      case "map":
        return await this.map(part, name, number);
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
  async fail(name) {
    const decline = () => Promise.reject(new Declined("declined on purpose"));
    return Number(await this.job.step(name, decline, { maxAttempts: 2 }));
  }

  /**
   * @param {{ kind: string }} program
   * @param {string} name
   * @param {number} input
   */
  child(program, name, input) {
    return { ...this.arguments, program, name, input };
  }

  /**
   * Returns the number in a child's output, and tells the driver the value beside it.
   *
   * @param {unknown} output
   */
  numberOf(output) {
    const [number, value] = /** @type {[number, unknown]} */ (output);
    this.got("arguments", value);
    return number;
  }

  /**
   * @param {Part} part
   * @param {string} name
   * @param {number} number
   */
  async map(part, name, number) {
    const parts = Object.entries({ a: part.first, b: part.second, c: { kind: "failure" } });
    const items = parts.map(([letter, inner]) => this.child(inner, name + letter, number));

    let sum = 0;
    let position = 1;
    for await (const result of await this.job.map(name, this.job.kind, items)) {
      sum += position * (result instanceof this.tools.StepFailed ? 1 : this.numberOf(result));
      position += 1;
    }
    return sum;
  }

  /** @param {string} name */
  subject(name) {
    return `program:${this.arguments.number}:${name}`;
  }

  /**
   * @param {string} name
   * @param {string} value
   */
  async until(name, value) {
    const subject = this.subject(name);
    const check = async () => {
      const line = { program: this.arguments.number, check: subject };
      const outcome = await this.tools.ask(line, this.job.signal);
      this.job.signal.throwIfAborted();
      if (outcome === "retry") throw new Error("the driver could not check");
      return outcome === "done" && [this.tools.parse(value)];
    };

    const options = { timeoutMs: WAIT_MS };
    this.got(name, await this.job.waitUntil(name, check, "program.awaited", subject, options));
  }

  /**
   * @param {string} name
   * @param {string | string[]} types
   * @param {string} [filter]
   */
  async wait(name, types, filter) {
    const options = { timeoutMs: WAIT_MS, ...(filter && { filter }) };
    const event = await this.job.waitForEvent(name, types, this.subject(name), options);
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
