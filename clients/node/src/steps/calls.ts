// Tracks the open steps, waits and reports of a run, and decides which errors reach its handler.
//
// A handler can end while steps still run, as when one member of a `Promise.all` throws. Its job is
// answered only after them, so it never runs twice at once, and no request follows the answer.

import { setImmediate as nextTurn } from "node:timers/promises";
import { invalid, PostriderError } from "../base/errors.js";
import { Discard, StepFailed, Suspended } from "../base/outcomes.js";
import type { Rules } from "../base/strict.js";
import type { Transaction } from "../recording/drivers.js";
import {
  checkedText,
  type Finished,
  type LineId,
  NAME_BYTES_MAX,
  type Reply,
  type Request,
  type Requests,
} from "./requests.js";
import { Uses, Watched } from "./watched.js";

/** Ends the run while the handler still waits, unless it must get the error. Returns which. */
export type Leaver = (halt: Error, uses: Uses) => boolean;

/** The run to which the steps belong. */
export interface Owner {
  readonly id: LineId;
  /** Of its kind or subscription. */
  readonly name: string;
  readonly scope: {
    /** The step whose work is running, if any. */
    readonly step: string | undefined;
    enter<T>(work: () => T, step: string): T;
  };
  readonly interruption: Error | undefined;
  /** Whether the interruption is no failure, so that the job will go on in another run. */
  readonly willContinue: boolean;
  readonly hasTimedOut: boolean;
  readonly hasEnded: boolean;
  readonly hasThrown: boolean;
  readonly isInTransaction: boolean;
  /** Fails the attempt, whatever the handler does. */
  fault: Error | undefined;
  readonly rules: Rules;
  loadLeaver(): Promise<Leaver>;
  expectAnotherRun(): void;
  callHeld(tx: Transaction, call: string, input: object, opened?: string): Promise<unknown>;
}

/** A step, sleep, wait or report. */
interface Call {
  name: string;
  isWait: boolean;
  ended: Promise<unknown>;
}

/** A step, or the check of `waitUntil`. */
export interface Step {
  name: string;
  work(this: void): unknown;
  connection?: Transaction | undefined;
  hasOwnAttempts?: boolean;
}

export class Calls {
  /** The error that has ended this run in one of its steps, for which nothing should compensate. */
  halt: Error | undefined;
  /** Whether the timeout came during a step with attempts of its own. */
  hasStepTimedOut = false;
  readonly runningSteps = new Map<string, Step>();

  readonly #owner: Owner;
  readonly #requests: Requests;
  readonly #open = new Set<Call>();
  readonly #failures: { name: string; error: unknown; uses: Uses }[] = [];
  /** The members of each race, by the function that would end it. */
  readonly #races = new WeakMap<object, Call[]>();
  #wakeWait: (() => void) | undefined;

  constructor(owner: Owner, requests: Requests) {
    this.#owner = owner;
    this.#requests = requests;
  }

  /**
   * Waits for the calls that the handler has left behind, and returns the failures that it has not
   * awaited. A report of progress has no name.
   */
  async drain(): Promise<{ name: string; error: unknown }[]> {
    this.wake();
    while (this.#open.size > 0) {
      await Promise.allSettled([...this.#open].map(({ ended }) => ended));
    }

    return this.#failures.splice(0).filter(({ uses }) => !uses.isAwaited);
  }

  /** Notes whether a timeout is that of a step. The signal aborts the steps beside it too. */
  takeInterruption(): void {
    const steps = [...this.runningSteps.values()];
    this.hasStepTimedOut = this.#owner.hasTimedOut && steps.some((step) => step.hasOwnAttempts);
    if (this.hasStepTimedOut) this.#owner.expectAnotherRun();
    this.wake();
  }

  /** Lets a sleep or wait that is held back see whether it can go on. */
  wake(): void {
    this.#wakeWait?.();
  }

  untilWoken(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeWait = resolve;
    });
  }

  /** Starts a call. Its rejection counts as handled, since the handler may never await it. */
  tracked<T>(name: string, isWait: boolean, start: () => Promise<T>): Promise<T> {
    const isInStep = this.enclosingStep() !== undefined;
    const uses = new Uses();

    const ended = this.#owner.hasEnded
      ? Promise.reject(this.halt ?? new Error("the handler has ended: await each step in it"))
      : start();
    const call = { name, isWait, ended };
    this.#open.add(call);
    uses.onForward = (resolve) => this.#join(call, resolve);

    const deliver = async () => {
      let error: unknown;
      try {
        return await ended;
      } catch (thrown) {
        error = thrown;
      } finally {
        this.#open.delete(call);
      }

      // Each library throws an error of its own when a signal aborts.
      const willContinue = this.#owner.willContinue || this.hasStepTimedOut;
      if (name !== "" && !this.#owner.fault) {
        if (willContinue) this.halt ??= this.#owner.interruption;

        // The next run repeats a call that fails after the end of this one.
        error = this.halt ?? error;
      }

      if (!this.halt || error !== this.halt) {
        this.#failures.push({ name, error, uses });
      } else if (!isInStep && !this.#owner.rules.isStrict) {
        const leave = await this.#owner.loadLeaver();
        await untilAwaited(uses);
        if (leave(this.halt, uses)) return new Promise<never>(() => {});
      }

      watched.markAsHandled();
      throw error;
    };

    const watched: Watched<T> = new Watched(deliver(), uses);
    return watched;
  }

  /** Adds a call to the race that `resolve` would end, and refuses a sleep or wait in a race. */
  #join(call: Call, resolve: object): void {
    const members = [...(this.#races.get(resolve) ?? []), call];
    this.#races.set(resolve, members);

    const wait = members.find(({ isWait }) => isWait);
    if (wait && members.length > 1) {
      const advice = "give the step a `timeoutMs`";
      this.refuse(`\`${wait.name}\` would suspend the job even if it lost its race; ${advice}`);
    }
  }

  enclosingStep(): string | undefined {
    const { step } = this.#owner.scope;
    return step !== undefined && this.runningSteps.has(step) ? step : undefined;
  }

  checkName(name: string): void {
    if (this.runningSteps.has(checkedText("name", name, NAME_BYTES_MAX))) {
      throw invalid("name", `\`${name}\` is already running; give each step its own name`);
    }
  }

  throwIfStopped(): void {
    const stop = this.halt ?? this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;
  }

  /** Fails the attempt for a use that cannot work, even if the handler catches the error. */
  refuse(problem: string): Error {
    this.#owner.fault ??= invalid("name", problem);
    this.wake();
    return this.#owner.fault;
  }

  async ask(request: Request, json?: string): Promise<Finished | undefined> {
    return this.read(request.name ?? "", await this.#requests.ask(this.#owner.id, request, json));
  }

  /** Returns the reply if it is `finished`, and nothing if the step must run. */
  read(name: string, reply: Reply): Finished | undefined {
    if (reply.result === "failed") throw refusal(reply);
    if (reply.result === "step_failed") throw new StepFailed(name, reply.error, reply.attempts);

    if (reply.result === "suspended") {
      this.halt ??= new Suspended(`the job is suspended in \`${name}\``);
      throw this.halt;
    }

    return reply.result === "finished" ? reply : undefined;
  }
}

/** Waits until the stack trace shows the functions that await a call. */
async function untilAwaited(uses: Uses): Promise<void> {
  if (!uses.isAwaited) {
    await new Promise<void>((resolve) => {
      uses.onAwait = resolve;
    });
  }

  await nextTurn();
}

export function refusal({ error, permanent }: { error: string; permanent: boolean }): Error {
  return permanent ? new Discard(error) : new PostriderError(error);
}
