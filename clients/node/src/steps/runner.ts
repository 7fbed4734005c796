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
import { type Calls, type Owner, refusal, type Step } from "./calls.js";
import { ResultOrder } from "./order.js";
import { checkedJson, type Request, type Requests } from "./requests.js";
import { StepTransactions, withSavepoint } from "./transactions.js";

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
  readonly #requests: Requests;
  readonly #logger: Logger;
  readonly #order = new ResultOrder();
  readonly #transactions = new StepTransactions();

  constructor(owner: Owner, calls: Calls, requests: Requests, logger: Logger) {
    this.#owner = owner;
    this.#calls = calls;
    this.#requests = requests;
    this.#logger = logger;
  }

  /** Returns a step's stored result, or else does its work and stores that. */
  run(step: Step, request: Request): Promise<unknown> {
    return this.#during(step, () => this.#resultOf(step, request));
  }

  /** Does the work of a condition's check, and stores nothing. */
  check(step: Step): Promise<unknown> {
    return this.#during(step, () => this.#enter(step));
  }

  /** Counts a step as running, and notes how it fails. */
  async #during(step: Step, run: () => unknown): Promise<unknown> {
    this.#calls.runningSteps.set(step.name, step);

    try {
      this.#calls.throwIfStopped();
      return await run();
    } catch (error) {
      const isOwn = error !== this.#owner.fault && !this.failedSteps.has(error);
      if (isOwn) this.failedSteps.set(error, step.name);

      const isHidden = this.#calls.halt instanceof Suspended && error !== this.#calls.halt;
      if (isHidden && !step.hasOwnAttempts) this.#logFailure(step.name, error);

      throw step.hasOwnAttempts ? this.#haltUnlessFinal(error) : error;
    } finally {
      this.#calls.runningSteps.delete(step.name);
      this.#transactions.leave(step.name);
      this.#calls.wake();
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

  async #resultOf(step: Step, request: Request): Promise<unknown> {
    const reply = await this.#order.during(this.#requests.ask(this.#owner.id, request));
    if (reply.result === "run") {
      try {
        return await this.#perform(step);
      } catch (error) {
        // The handler may go on without the step, whose end the engine has then not heard of.
        const isKnown = error instanceof StepFailed || this.#calls.halt || this.#owner.interruption;
        if (!isKnown) await this.#stopTimer(step);
        throw error;
      } finally {
        await this.#order.turn();
      }
    }

    const isStored = reply.result === "finished" || reply.result === "step_failed";
    if (isStored) await this.#order.turn(reply.order);

    return this.#calls.read(step.name, reply)?.output;
  }

  async #perform(step: Step): Promise<unknown> {
    const { name, connection, hasOwnAttempts } = step;
    const save = connection
      ? await this.#saverIn(connection, step)
      : (result: string) => this.#calls.ask({ type: "save", name }, result);
    const stop = this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;

    const result = resultJson(
      name,
      await (hasOwnAttempts ? this.#attempt(step) : this.#enter(step)),
      this.#owner.rules,
    );
    await save(result);
    if (connection) await this.#stopTimer(step);

    return parse(result);
  }

  /** Ignores the reply, which must not keep the handler from committing a finished step. */
  async #stopTimer({ name, hasOwnAttempts }: Step): Promise<void> {
    if (hasOwnAttempts) await this.#requests.ask(this.#owner.id, { type: "saved", name });
  }

  #enter({ name, work }: Step): unknown {
    return this.#owner.scope.enter(work, name);
  }

  /** Runs the work of a step with attempts of its own, and has the engine count its failure. */
  async #attempt(step: Step): Promise<unknown> {
    const work = () => this.#enter(step);

    try {
      return await (step.connection ? withSavepoint(step.connection, work) : work());
    } catch (error) {
      const isHalt = this.#calls.halt !== undefined && error === this.#calls.halt;
      const isStopped = isHalt || this.#owner.fault || this.#owner.interruption;
      if (isStopped || error instanceof Snooze) throw error;

      return await this.#fail(step.name, error);
    }
  }

  async #fail(name: string, error: unknown): Promise<never> {
    this.#logFailure(name, error);

    const noted: StepFailure = { error };
    this.stepFailures.push(noted);

    const reply = await this.#requests.ask(this.#owner.id, {
      type: "fail",
      name,
      ...failure(error),
    });
    if (reply.result === "failed") throw refusal(reply);

    if (reply.result === "step_failed") {
      noted.stored = new StepFailed(name, reply.error, reply.attempts);
      throw noted.stored;
    }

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
  async #saverIn(tx: Transaction, step: Step): Promise<(result: string) => Promise<unknown>> {
    const { name, hasOwnAttempts: hasSavepoint = false } = step;
    const transaction = await openTransaction(tx, "connection");
    const began = performance.now();

    const other = this.#transactions.enter(
      { name, transaction, hasSavepoint },
      this.#calls.enclosingStep(),
    );
    if (other !== undefined) {
      const problem = `runs beside \`${other}\` in one transaction, so a failure would undo both`;
      throw this.#calls.refuse(`\`${name}\` ${problem}; await one before the next begins`);
    }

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
