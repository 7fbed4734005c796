// Tracks the open steps, waits and reports of a run, and decides which errors reach its handler.
// What each call may do, and when, is up to the engine.
//
// A handler can end while steps still run, as when one member of a `Promise.all` throws. Its job is
// answered only after them, so it never runs twice at once, and no request follows the answer.

import { setImmediate as nextTurn } from "node:timers/promises";
import { PostriderError } from "../base/errors.js";
import { Discard, Interrupted, StepFailed, Suspended } from "../base/outcomes.js";
import type { Rules } from "../base/strict.js";
import type { Transaction } from "../recording/drivers.js";
import { Exchange, type Line } from "./exchange.js";
import type { Place } from "./place.js";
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
    readonly place: Place;
    enter<T>(work: () => T, place: Place): T;
  };
  readonly controller: AbortController;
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
  uses: Uses;
  ended: Promise<unknown>;
}

/** A step, or the check of `waitUntil`. */
export interface Step {
  name: string;
  work(this: void): unknown;
  connection?: Transaction | undefined;
  hasOwnAttempts?: boolean;
}

export class Calls implements Line {
  /** The error that has ended this run in one of its steps, for which nothing should compensate. */
  halt: Error | undefined;
  /** Whether the timeout came during a step with attempts of its own. */
  hasStepTimedOut = false;
  readonly runningSteps = new Map<Exchange, Step>();

  readonly #owner: Owner;
  readonly #requests: Requests;
  readonly #open = new Set<Call>();
  readonly #failures: { name: string; error: unknown; uses: Uses }[] = [];
  /** The errors of calls that were ended from outside, with the engine's word for the reason. */
  readonly #dropped = new WeakMap<object, "lost" | "closed">();
  #exchanges = 0;

  constructor(owner: Owner, requests: Requests) {
    this.#owner = owner;
    this.#requests = requests;
  }

  get isAlone(): boolean {
    return this.#exchanges === 1;
  }

  /**
   * Waits for the calls that the handler has left behind, and returns the failures that it has not
   * awaited. A report of progress has no name.
   */
  async drain(): Promise<{ name: string; error: unknown }[]> {
    while (this.#open.size > 0) {
      const open = [...this.#open];
      const forgotten = this.#owner.hasThrown ? [] : open.filter(({ uses }) => !uses.isAwaited);
      const unawaited = forgotten.map(({ name }) => name).filter(isName);

      await Promise.allSettled([
        this.#exchanges > 0 &&
          this.send({ type: "end", unawaited, followers: !this.#owner.hasThrown }),
        ...open.map(({ ended }) => ended),
      ]);
    }

    return this.#failures.splice(0).filter(({ uses }) => !uses.isAwaited);
  }

  /** Returns whether the failure of a step that nothing has awaited fails the attempt. */
  async failsUnawaited(name: string): Promise<boolean> {
    if (!isName(name)) return true;

    const reply = await this.send({ type: "unawaited", name }).catch(() => undefined);
    return reply?.result !== "finished";
  }

  /** Notes whether a timeout is that of a step. The signal aborts the steps beside it too. */
  takeInterruption(): void {
    const isTimed = ([{ place }, step]: [Exchange, Step]) =>
      step.hasOwnAttempts && !place.branch?.signal.aborted;
    this.hasStepTimedOut = this.#owner.hasTimedOut && [...this.runningSteps].some(isTimed);
    if (this.hasStepTimedOut) this.#owner.expectAnotherRun();

    if (this.#exchanges > 0) this.tell({ type: "end" });
  }

  /** Starts a call. Its rejection counts as handled, since the handler may never await it. */
  tracked<T>(name: string, start: () => Promise<T>): Promise<T> {
    const { step, branch } = this.#owner.scope.place;
    const isEnclosed = branch || [...this.runningSteps.keys()].some((each) => each.name === step);
    const uses = new Uses();

    const ended = this.#owner.hasEnded
      ? Promise.reject(this.halt ?? new Error("the handler has ended: await each step in it"))
      : start();
    const call = { name, uses, ended };
    this.#open.add(call);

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
        if (!this.isLost(error)) this.#failures.push({ name, error, uses });
      } else if (!isEnclosed && !this.#owner.rules.isStrict) {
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

  /** Runs the exchange of one call with the engine. */
  async during<T>(name: string, run: (exchange: Exchange) => Promise<T>): Promise<T> {
    const { place } = this.#owner.scope;
    const exchange = new Exchange(checkedText("name", name, NAME_BYTES_MAX), place, this);
    this.throwIfStopped();

    this.#exchanges++;
    try {
      return await run(exchange);
    } finally {
      this.#exchanges--;
      exchange.close();
    }
  }

  throwIfStopped(): void {
    const stop = this.halt ?? this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;
  }

  /** Returns the error for the calls of a branch that has lost its race. */
  lost(reason: string): Interrupted {
    return this.#drop("lost", reason);
  }

  isLost(error: unknown): boolean {
    return this.#dropped.get(error as object) === "lost";
  }

  isDropped(error: unknown): boolean {
    return this.#dropped.has(error as object);
  }

  /** Makes a request that belongs to no exchange. */
  async ask(request: Request, json?: string): Promise<Finished | undefined> {
    return this.read(request.name ?? "", await this.send(request, json));
  }

  send(request: Request, json?: string): Promise<Reply> {
    return this.#requests.ask(this.#owner.id, request, json);
  }

  tell(notice: Request): void {
    this.#requests.tell(this.#owner.id, notice);
  }

  read(name: string, reply: Reply): Finished | undefined {
    switch (reply.result) {
      case "run":
        return undefined;
      case "finished":
        return reply;
      case "step_failed":
        throw new StepFailed(name, reply.error, reply.attempts);
      case "suspended":
        this.halt ??= new Suspended(`the job is suspended${name && ` in \`${name}\``}`);
        throw this.halt;
      case "lost":
      case "closed":
        throw this.#owner.interruption ?? this.#drop(reply.result, reply.error);
      case "failed": {
        const error = reply.permanent ? new Discard(reply.error) : new PostriderError(reply.error);
        if (reply.fails_attempt) this.#owner.fault ??= error;
        throw reply.fails_attempt ? this.#owner.fault : error;
      }
    }
  }

  #drop(why: "lost" | "closed", reason: string): Interrupted {
    const error = new Interrupted(reason);
    this.#dropped.set(error, why);
    return error;
  }
}

/** A call may have been refused for its name, which must not get into a line. */
function isName(name: string): boolean {
  try {
    return Boolean(checkedText("name", name, NAME_BYTES_MAX));
  } catch {
    return false;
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
