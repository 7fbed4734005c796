// Turns a handler's steps, sleeps, waits and reports into requests for the engine.
//
// A sleep or wait is sent only when no step runs, because the engine refuses all that follows a
// suspension. Other branches therefore get as far as they can, and their failures are not hidden.

import { setImmediate as nextTurn } from "node:timers/promises";
import { DAY, milliseconds, millisecondsLeft } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
import { stemOf } from "../base/strict.js";
import type { Event } from "../recording/events.js";
import { parse } from "../values/json.js";
import { type Logger, storableProgress } from "../values/report.js";
import { awaitedEvent, conditionRequest, waitRequest } from "./awaited.js";
import { Calls, type Owner, type Step } from "./calls.js";
import { ChildrenOf, partsOf } from "./children.js";
import type {
  AwaitedTypes,
  ChildKind,
  ChildOptions,
  Children,
  ConditionOptions,
  StepOptions,
  WaitOptions,
} from "./methods.js";
import {
  checkedCount,
  checkedJson,
  type Finished,
  type Request,
  type Requests,
} from "./requests.js";
import { resultJson, StepRunner } from "./runner.js";

const ATTEMPTS_MAX = 1_000;
const PROGRESS_BYTES_MAX = 1024;

export class Checkpoints {
  readonly calls: Calls;
  readonly runner: StepRunner;

  readonly #owner: Owner;
  #openWait: string | undefined;
  #unsentProgress: string | undefined;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(owner: Owner, requests: Requests, logger: Logger) {
    this.#owner = owner;
    this.calls = new Calls(owner, requests);
    this.runner = new StepRunner(owner, this.calls, requests, logger);
  }

  step(name: string, work: () => unknown, options: StepOptions = {}): Promise<unknown> {
    return this.calls.tracked(name, false, async () => {
      const { connection, maxAttempts, timeoutMs, ...rest } = options;
      rejectUnknown(rest);
      if (typeof work !== "function") throw invalid("work", "must be a function, not its result");
      if ("connection" in options && !connection) throw invalid("connection", `is ${connection}`);
      this.calls.checkName(name);

      const request: Request = { type: "step", name };
      if (maxAttempts !== undefined) {
        request.max_attempts = checkedCount("maxAttempts", maxAttempts, ATTEMPTS_MAX);
      }
      if (timeoutMs !== undefined) {
        request.timeout_ms = milliseconds("timeoutMs", timeoutMs, 1, DAY);
      }

      const hasOwnAttempts = maxAttempts !== undefined || timeoutMs !== undefined;
      const step = { name, work, connection, hasOwnAttempts };
      return await this.runner.run(step, request);
    });
  }

  sleep(name: string, durationMs: number): Promise<void> {
    return this.calls.tracked(name, true, async () => {
      const delay_ms = millisecondsLeft("durationMs", durationMs);
      await this.#asWait(name, () => this.#askAlone({ type: "sleep", name, delay_ms }));
    });
  }

  wait(
    name: string,
    types: AwaitedTypes,
    subject: string,
    options: WaitOptions,
  ): Promise<Event | null> {
    return this.calls.tracked(name, true, async () => {
      const request = { ...waitRequest(types, subject, options), name };
      const stored = await this.#asWait(name, () => this.#askAlone(request));

      return awaitedEvent(name, types, stored?.output);
    });
  }

  waitUntil(
    name: string,
    check: () => unknown,
    types: AwaitedTypes,
    subject: string,
    options: ConditionOptions,
  ): Promise<unknown> {
    return this.calls.tracked(name, true, async () => {
      if (typeof check !== "function") throw invalid("check", "must be a function, not its result");
      const request = { ...conditionRequest(types, subject, options), name };

      return await this.#asWait(name, async () => {
        const stored = await this.#askAlone(request);
        return stored ? stored.output : await this.#check({ name, work: check });
      });
    });
  }

  call(name: string, kind: ChildKind, args: unknown, options?: ChildOptions): Promise<unknown> {
    return this.calls.tracked(name, true, async () => {
      const children = await this.#children(name, kind, [args], options);
      const [output] = await children.readOutputs();
      return output;
    });
  }

  map(
    name: string,
    kind: ChildKind,
    items: Iterable<unknown>,
    options?: ChildOptions,
  ): Promise<Children> {
    return this.calls.tracked(name, true, () => this.#children(name, kind, items, options));
  }

  /** Sends one report at a time, so that a loop which does not await them floods nothing. */
  reportProgress(progress: unknown): Promise<void> {
    return this.calls.tracked("", false, async () => {
      // The engine would wait for the handler's transaction, and the handler for the engine.
      if (this.#owner.isInTransaction) throw invalid("progress", "report it before `complete`");

      const isQueued = this.#unsentProgress !== undefined;
      const { rules } = this.#owner;
      const storable = storableProgress(progress, rules);
      this.#unsentProgress = checkedJson("progress", storable, rules, PROGRESS_BYTES_MAX);

      const send = () => {
        const latest = this.#unsentProgress;
        this.#unsentProgress = undefined;
        return this.calls.ask({ type: "progress" }, latest);
      };
      if (!isQueued) this.#reported = this.#reported.then(send, send);
      await this.#reported;
    });
  }

  /** Runs the check of a wait that the engine has opened, so that no change can be missed. */
  async #check(step: Step): Promise<unknown> {
    const { name } = step;
    const found = await this.runner.check(step);
    if (!this.#holds(name, found)) return (await this.#askAlone({ type: "not_yet", name }))?.output;

    const result = resultJson(name, found, this.#owner.rules);
    await this.calls.ask({ type: "save", name }, result);
    return parse(result);
  }

  /** An empty array is truthy, but is what a query gives when it has found nothing. */
  #holds(name: string, found: unknown): boolean {
    if (!Array.isArray(found) || found.length > 0) return Boolean(found);

    const { rules } = this.#owner;
    if (rules.isStrict) return false;

    rules.warn(
      `the check of \`${name}\` returned an empty array, which ends the wait. ` +
        'With `strict: true` it means "not yet"',
      `${this.#owner.name} checks ${stemOf(name)}`,
    );
    return true;
  }

  async #children(
    name: string,
    kind: ChildKind,
    items: Iterable<unknown>,
    options: ChildOptions = {},
  ): Promise<ChildrenOf> {
    const parts = partsOf(kind, items, options, this.#owner.rules);

    const counts = await this.#asWait(name, async () => {
      for await (const { request, jobsJson } of parts) {
        const stored = await this.#askAlone({ ...request, name }, jobsJson);
        if (stored) return stored.output;
      }
      return undefined;
    });

    return new ChildrenOf(name, counts, options.output, {
      ask: async (request) => (await this.calls.ask(request))?.output,
      track: (read) => this.calls.tracked(name, false, read),
    });
  }

  /** Runs an exchange with the engine as the job's only sleep or wait. */
  async #asWait<T>(name: string, exchange: () => Promise<T>): Promise<T> {
    this.calls.checkName(name);

    const step = this.calls.enclosingStep();
    if (step !== undefined) {
      const problem = `is inside the step \`${step}\`, whose work would run again after it`;
      throw this.calls.refuse(`\`${name}\` ${problem}; move it out of the step`);
    }

    if (this.#openWait !== undefined) {
      const problem = `begins while \`${this.#openWait}\` is open, but a job has one sleep or wait`;
      throw this.calls.refuse(`\`${name}\` ${problem} at a time; await one before the next begins`);
    }

    this.calls.throwIfStopped();
    this.#openWait = name;
    try {
      return await exchange();
    } finally {
      this.#openWait = undefined;
    }
  }

  /** Sends a request that may suspend the job, once no step runs. */
  async #askAlone(request: Request, json?: string): Promise<Finished | undefined> {
    for (;;) {
      // A branch whose step has just ended begins its next one in this turn.
      await nextTurn();

      this.calls.throwIfStopped();
      if (this.#owner.hasThrown) throw new Error("the handler has failed before this could begin");
      if (this.calls.runningSteps.size === 0) return await this.calls.ask(request, json);

      await this.calls.untilWoken();
    }
  }
}
