// Turns a handler's steps, sleeps, waits, races and reports into requests for the engine.

import { DAY, milliseconds, millisecondsLeft } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
import { stemOf } from "../base/strict.js";
import type { Event } from "../recording/events.js";
import { parse } from "../values/json.js";
import { checkSchema } from "../values/payloads.js";
import { type Logger, storableProgress } from "../values/report.js";
import { awaitedEvent, conditionRequest, waitRequest } from "./awaited.js";
import { Calls, type Owner, type Step } from "./calls.js";
import { ChildrenOf, partsOf } from "./children.js";
import type { Exchange } from "./exchange.js";
import type {
  AwaitedTypes,
  Branches,
  ChildKind,
  ChildOptions,
  Children,
  ConditionOptions,
  StepOptions,
  WaitOptions,
} from "./methods.js";
import { race } from "./race.js";
import {
  checkedCount,
  checkedJson,
  checkedText,
  NAME_BYTES_MAX,
  type Request,
  type Requests,
} from "./requests.js";
import { resultJson, StepRunner } from "./runner.js";
import { type OutputOption, parsedResult } from "./schemas.js";

const ATTEMPTS_MAX = 1_000;
const PROGRESS_BYTES_MAX = 1024;

export class Checkpoints {
  readonly calls: Calls;
  readonly runner: StepRunner;

  readonly #owner: Owner;
  readonly #firstNames = new Map<string, string>();
  #unsentProgress: string | undefined;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(owner: Owner, requests: Requests, logger: Logger) {
    this.#owner = owner;
    this.calls = new Calls(owner, requests);
    this.runner = new StepRunner(owner, this.calls, logger);
  }

  step(
    name: string,
    work: () => unknown,
    options: StepOptions & OutputOption = {},
  ): Promise<unknown> {
    return this.calls.tracked(name, async () => {
      const { connection, maxAttempts, timeoutMs, output, ...rest } = options;
      rejectUnknown(rest);
      checkSchema("output", output);
      if (typeof work !== "function") throw invalid("work", "must be a function, not its result");
      if ("connection" in options && !connection) throw invalid("connection", `is ${connection}`);

      const request: Request = { type: "step" };
      if (maxAttempts !== undefined) {
        request.max_attempts = checkedCount("maxAttempts", maxAttempts, ATTEMPTS_MAX);
      }
      if (timeoutMs !== undefined) {
        request.timeout_ms = milliseconds("timeoutMs", timeoutMs, 1, DAY);
      }

      const hasOwnAttempts = maxAttempts !== undefined || timeoutMs !== undefined;
      const step = { name, work, connection, hasOwnAttempts };
      const result = await this.calls.during(name, (exchange) =>
        this.runner.run(exchange, step, request),
      );

      return output ? await parsedResult(name, output, result) : result;
    });
  }

  sleep(name: string, durationMs: number): Promise<void> {
    return this.calls.tracked(name, async () => {
      const delay_ms = millisecondsLeft("durationMs", durationMs);
      await this.calls.during(name, (exchange) => exchange.begin({ type: "sleep", delay_ms }));
    });
  }

  wait(
    name: string,
    types: AwaitedTypes,
    subject: string,
    options: WaitOptions,
  ): Promise<Event | null> {
    return this.calls.tracked(name, async () => {
      const request = waitRequest(types, subject, options);
      const stored = await this.calls.during(name, (exchange) => exchange.begin(request));

      return awaitedEvent(name, types, stored?.output);
    });
  }

  waitUntil(
    name: string,
    check: () => unknown,
    types: AwaitedTypes,
    subject: string,
    options: ConditionOptions & OutputOption,
  ): Promise<unknown> {
    return this.calls.tracked(name, async () => {
      if (typeof check !== "function") throw invalid("check", "must be a function, not its result");
      const { output, ...condition } = { ...options };
      checkSchema("output", output);
      const request = conditionRequest(types, subject, condition);

      const result = await this.calls.during(name, async (exchange) => {
        const stored = await exchange.begin(request);
        return stored ? stored.output : await this.#check(exchange, { name, work: check });
      });

      return output && result !== null ? await parsedResult(name, output, result) : result;
    });
  }

  call(name: string, kind: ChildKind, args: unknown, options?: ChildOptions): Promise<unknown> {
    return this.calls.tracked(name, async () => {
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
    return this.calls.tracked(name, () => this.#children(name, kind, items, options));
  }

  race(name: string, branches: Branches): Promise<unknown> {
    return this.calls.tracked(name, () => race(this.#owner, this.calls, name, branches));
  }

  renameStep(former: string, name: string): void {
    checkedText("former", former, NAME_BYTES_MAX);
    checkedText("name", name, NAME_BYTES_MAX);

    this.#firstNames.set(name, this.firstName(former));
    if (!this.#owner.hasEnded) this.calls.tell({ type: "rename", former, name });
  }

  dropStep(name: string): void {
    checkedText("name", name, NAME_BYTES_MAX);
    if (!this.#owner.hasEnded) this.calls.tell({ type: "drop", name });
  }

  /** Returns the name that a step had before its renames, which gives it its idempotency key. */
  firstName(name: string): string {
    return this.#firstNames.get(name) ?? name;
  }

  /** Sends one report at a time, so that a loop which does not await them floods nothing. */
  reportProgress(progress: unknown): Promise<void> {
    return this.calls.tracked("", async () => {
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
  async #check(exchange: Exchange, step: Step): Promise<unknown> {
    const { name } = step;
    const found = await this.runner.check(exchange, step);
    if (!this.#holds(name, found)) return (await exchange.ask({ type: "not_yet" }))?.output;

    const result = resultJson(name, found, this.#owner.rules);
    await exchange.ask({ type: "save" }, result);
    return parse(result);
  }

  /** What a query gives when it has found nothing is truthy, and ends the wait in version 0.2. */
  #holds(name: string, found: unknown): boolean {
    if (!isWithoutRows(found)) return Boolean(found);

    const { rules } = this.#owner;
    if (rules.isStrict) return false;

    const what = Array.isArray(found) ? "an empty array" : "a result without rows";
    rules.warn(
      `the check of \`${name}\` returned ${what}, which ends the wait. ` +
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

    const counts = await this.calls.during(name, async (exchange) => {
      for await (const { request, jobsJson } of parts) {
        this.calls.throwIfStopped();
        const stored = await exchange.begin(request, jobsJson);
        if (stored) return stored.output;
      }
      return undefined;
    });

    return new ChildrenOf(name, counts, options.output, {
      ask: async (request) => (await this.calls.ask(request))?.output,
      track: (read) => this.calls.tracked(name, read),
    });
  }
}

/** pg, and raw queries of Knex and Drizzle, add a `rowCount` to the rows. Kysely's add nothing. */
function isWithoutRows(found: unknown): boolean {
  if (Array.isArray(found)) return found.length === 0;

  const { rows, ...rest } = Object(found);
  const isResult = rest.rowCount === 0 || Object.keys(rest).length === 0;
  return isResult && Array.isArray(rows) && rows.length === 0;
}
