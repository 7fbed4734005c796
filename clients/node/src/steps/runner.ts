// Does the work of a run's steps, and stores their results and failures.
//
// A step with attempts of its own gives the handler only its last failure. An earlier one, its
// timeout, and an error in storing its result all end the run, so that no step compensates for
// work that will be tried again.

import { InvalidError, PostriderError } from "../base/errors.js";
import { Discard, Snooze, StepFailed, Suspended } from "../base/outcomes.js";
import type { Rules } from "../base/strict.js";
import { openTransaction, type Transaction } from "../recording/drivers.js";
import { parse } from "../values/json.js";
import { describe, failure, isPermanent, type Logger } from "../values/report.js";
import type { Calls, Owner, Step } from "./calls.js";
import type { Exchange } from "./exchange.js";
import { checkedJson, type Request } from "./requests.js";
import { withSavepoint } from "./savepoints.js";

/** The SQLSTATEs of results that the database would refuse after the next attempt too. */
const UNSTORABLE = /^(PR003|22...|54001)$/;

/** A failed attempt of a step that has attempts of its own. */
export interface StepFailure {
  error: unknown;
  /** What the handler gets for the last attempt. Any other attempt ends the run. */
  stored?: StepFailed;
}

export class StepRunner {
  /** The names of the steps that have failed, by their errors. */
  readonly failedSteps = new Map<unknown, string>();
  readonly stepFailures: StepFailure[] = [];

  readonly #owner: Owner;
  readonly #calls: Calls;
  readonly #logger: Logger;

  constructor(owner: Owner, calls: Calls, logger: Logger) {
    this.#owner = owner;
    this.#calls = calls;
    this.#logger = logger;
  }

  /** Returns a step's stored result, or else does its work and stores that. */
  run(exchange: Exchange, step: Step, request: Request): Promise<unknown> {
    return this.#during(exchange, step, async () => {
      const stored = await exchange.begin(request);
      return stored ? stored.output : await this.#perform(exchange, step);
    });
  }

  /** Does the work of a condition's check, and stores nothing. */
  check(exchange: Exchange, step: Step): Promise<unknown> {
    return this.#during(exchange, step, () => {
      this.#calls.throwIfStopped();
      return this.#enter(exchange, step);
    });
  }

  /** Counts a step as running, and notes how it fails. */
  async #during(exchange: Exchange, step: Step, run: () => unknown): Promise<unknown> {
    this.#calls.runningSteps.set(exchange, step);

    try {
      return await run();
    } catch (error) {
      if (this.#calls.isDropped(error) || this.#hasLost(exchange)) throw error;

      const isOwn = error !== this.#owner.fault && !this.failedSteps.has(error);
      if (isOwn) this.failedSteps.set(error, step.name);

      const isHidden = this.#calls.halt instanceof Suspended && error !== this.#calls.halt;
      if (isHidden && !step.hasOwnAttempts) this.#logFailure(step.name, error);

      throw step.hasOwnAttempts ? this.#haltUnlessFinal(error) : error;
    } finally {
      this.#calls.runningSteps.delete(exchange);
    }
  }

  /** Ends the run for an error after which the step will be tried again. Returns what to throw. */
  #haltUnlessFinal(error: unknown): unknown {
    const { fault, interruption, hasTimedOut } = this.#owner;
    if (hasTimedOut) this.#calls.hasStepTimedOut = true;

    const isForHandler =
      isPermanent(error) || error instanceof Snooze || error instanceof InvalidError;
    if (fault || interruption || isForHandler) return error;

    this.#calls.halt ??= error as Error;
    return this.#calls.halt;
  }

  async #perform(exchange: Exchange, step: Step): Promise<unknown> {
    const { name, connection, hasOwnAttempts } = step;
    const save = connection
      ? await this.#saverIn(exchange, connection)
      : (result: string) => exchange.ask({ type: "save" }, result);
    const stop = this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;

    const result = resultJson(
      name,
      await (hasOwnAttempts ? this.#attempt(exchange, step) : this.#enter(exchange, step)),
      this.#owner.rules,
    );
    await save(result);
    if (connection) await exchange.announce({ type: "saved" }, true);

    return parse(result);
  }

  #enter({ place }: Exchange, { name, work }: Step): unknown {
    return this.#owner.scope.enter(work, { step: name, branch: place.branch });
  }

  #hasLost({ place }: Exchange): boolean {
    return this.#calls.isLost(place.branch?.signal.reason);
  }

  /** Runs the work of a step with attempts of its own, and has the engine count its failure. */
  async #attempt(exchange: Exchange, step: Step): Promise<unknown> {
    const work = () => this.#enter(exchange, step);

    try {
      return await (step.connection ? withSavepoint(step.connection, work) : work());
    } catch (error) {
      const isHalt = this.#calls.halt !== undefined && error === this.#calls.halt;
      const isStopped = isHalt || this.#owner.fault || this.#owner.interruption;
      if (isStopped || this.#hasLost(exchange) || error instanceof Snooze) throw error;

      return await this.#fail(exchange, error);
    }
  }

  async #fail(exchange: Exchange, error: unknown): Promise<unknown> {
    const { name } = exchange;
    this.#logFailure(name, error);

    const noted: StepFailure = { error };
    this.stepFailures.push(noted);

    const reply = await exchange.send({ type: "fail", ...failure(error) });
    if (reply.result === "step_failed") {
      noted.stored = new StepFailed(name, reply.error, reply.attempts);
      throw noted.stored;
    }
    if (reply.result === "lost") this.stepFailures.splice(this.stepFailures.indexOf(noted), 1);
    if (reply.result !== "suspended") return this.#calls.read(name, reply);

    this.#owner.expectAnotherRun();
    this.#calls.halt ??= new Suspended(`the step \`${name}\` will be tried again`, {
      cause: error,
    });
    throw this.#calls.halt;
  }

  #logFailure(name: string, error: unknown): void {
    this.#logger.error(`${this.#owner} failed in the step \`${name}\`: ${describe(error)}`);
  }

  /** Returns a function that stores a result in the transaction that is open now. */
  async #saverIn(
    exchange: Exchange,
    tx: Transaction,
  ): Promise<(result: string) => Promise<unknown>> {
    const { name } = exchange;
    const transaction = await openTransaction(tx, "connection");
    const began = performance.now();
    await exchange.announce({ type: "write", transaction: `${transaction}` });

    const call = `save_step_text(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input ->> 'name',
      input ->> 'result', (input ->> 'duration')::interval)`;
    return (result) => {
      const duration = `${(performance.now() - began).toFixed(3)} milliseconds`;
      const input = { name, result, duration };
      return this.#owner.callHeld(tx, call, input, transaction).catch((error) => {
        const isRefused = error instanceof PostriderError && UNSTORABLE.test(error.code ?? "");
        throw isRefused ? unstorable(name, error) : error;
      });
    };
  }
}

export function resultJson(name: string, result: unknown, rules: Rules): string {
  try {
    return checkedJson("output", result, rules);
  } catch (error) {
    throw unstorable(name, error as Error);
  }
}

function unstorable(name: string, cause: Error): Discard {
  return new Discard(`step \`${name}\`: ${cause.message}`, { cause });
}
