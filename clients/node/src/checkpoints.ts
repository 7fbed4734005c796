// Runs the steps of one call of a handler.
//
// A handler can end while steps still run, as when one member of a `Promise.all` throws. Its job is
// answered only after them, so it never runs twice at once, and no request follows the answer.
//
// A sleep or wait is sent only when no step runs, because the engine refuses all that follows a
// suspension. Other branches therefore get as far as they can, and their failures are not hidden.

import { setImmediate as nextTurn } from "node:timers/promises";
import { rejectUnknown } from "./definitions.js";
import { openTransaction, type Transaction } from "./drivers.js";
import { milliseconds } from "./duration.js";
import { invalid, PostriderError } from "./errors.js";
import { parse } from "./json.js";
import { type Event, type EventFields, toEvent } from "./messages.js";
import { ResultOrder } from "./order.js";
import { Discard, Suspended } from "./outcomes.js";
import { validated } from "./payloads.js";
import { storableProgress } from "./report.js";
import {
  checkedJson,
  checkedText,
  checkedTime,
  type Finished,
  type LineId,
  NAME_BYTES_MAX,
  type Request,
  type Requests,
} from "./requests.js";
import type { Scope } from "./scope.js";
import type { AwaitedType, StepOptions, WaitOptions } from "./steps.js";
import { Uses, Watched } from "./watched.js";

const SUBJECT_BYTES_MAX = 1024;
const PROGRESS_BYTES_MAX = 1024;
/** The SQLSTATEs of results that the database would refuse after the next attempt too. */
const UNSTORABLE = /^(PR003|22...|54001)$/;

/** The call to which the steps belong. */
interface Owner {
  readonly id: LineId;
  readonly scope: Scope;
  readonly interruption: Error | undefined;
  /** Whether the interruption is no failure, so that the job will go on in another run. */
  readonly willContinue: boolean;
  readonly hasEnded: boolean;
  readonly hasThrown: boolean;
  readonly isInTransaction: boolean;
  /** Fails the attempt, whatever the handler does. */
  fault: Error | undefined;
  /** Ends the run while the handler still waits, unless it must get the error. Returns which. */
  leaveHandler(halt: Error, uses: Uses): boolean;
  callHeld(tx: Transaction, call: string, input: object, opened?: string): Promise<unknown>;
}

/** A step, sleep, wait or report. */
interface Call {
  name: string;
  isWait: boolean;
  ended: Promise<unknown>;
}

export class Checkpoints {
  /** The suspension or interruption that has ended this run in one of its steps. */
  halt: Error | undefined;
  /** The names of the steps that have failed, by their errors. */
  readonly failedSteps = new Map<unknown, string>();

  readonly #owner: Owner;
  readonly #requests: Requests;
  readonly #calls = new Set<Call>();
  readonly #failures: { name: string; error: unknown; uses: Uses }[] = [];
  /** The members of each race, by the function that would end it. */
  readonly #races = new WeakMap<object, Call[]>();
  readonly #order = new ResultOrder();
  readonly #runningSteps = new Set<string>();
  #openWait: string | undefined;
  #wakeWait: (() => void) | undefined;
  #unsentProgress: string | undefined;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(owner: Owner, requests: Requests) {
    this.#owner = owner;
    this.#requests = requests;
  }

  step(name: string, work: () => unknown, options: StepOptions = {}): Promise<unknown> {
    return this.#tracked(name, false, async () => {
      const { connection, ...rest } = options;
      rejectUnknown(rest);
      if (typeof work !== "function") throw invalid("work", "must be a function, not its result");
      if ("connection" in options && !connection) throw invalid("connection", `is ${connection}`);
      this.#checkName(name);
      this.#throwIfStopped();

      this.#runningSteps.add(name);
      try {
        const stored = await this.#order.during(this.#ask({ type: "step", name }));
        if (!stored)
          return await this.#perform(name, work, connection).finally(() => this.#order.turn());

        await this.#order.turn(stored.order);
        return stored.output;
      } catch (error) {
        if (!this.failedSteps.has(error)) this.failedSteps.set(error, name);
        throw error;
      } finally {
        this.#runningSteps.delete(name);
        this.wake();
      }
    });
  }

  sleep(name: string, durationMs: number): Promise<void> {
    return this.#tracked(name, true, async () => {
      const delay_ms = milliseconds("durationMs", durationMs);
      await this.#suspend(name, { type: "sleep", delay_ms });
    });
  }

  wait(
    name: string,
    of: AwaitedType,
    subject: string,
    options: WaitOptions,
  ): Promise<Event | null> {
    return this.#tracked(name, true, async () => {
      const { timeoutMs, since, ...rest } = { ...options };
      const delay_ms = milliseconds("timeoutMs", timeoutMs);
      rejectUnknown(rest);
      const type = typeof of === "string" ? { name: of, schema: undefined } : { ...of };

      const fields = (await this.#suspend(name, {
        type: "wait",
        delay_ms,
        event_type: checkedText("type", type.name, NAME_BYTES_MAX),
        subject: checkedText("subject", subject, SUBJECT_BYTES_MAX),
        since: since === undefined ? undefined : checkedTime("since", since),
      })) as EventFields<unknown> | null;

      if (fields === null) return null;
      if (typeof fields.occurred_at !== "string") {
        throw invalid("name", `the stored result of \`${name}\` is no event; rename the wait`);
      }

      const event = toEvent(fields);
      if (type.schema) event.data = await validated(type.schema, event.data, "data");
      return event;
    });
  }

  /** Sends one report at a time, so that a loop which does not await them floods nothing. */
  reportProgress(progress: unknown): Promise<void> {
    return this.#tracked("", false, async () => {
      // The engine would wait for the handler's transaction, and the handler for the engine.
      if (this.#owner.isInTransaction) throw invalid("progress", "report it before `complete`");

      const isQueued = this.#unsentProgress !== undefined;
      const storable = storableProgress(progress);
      this.#unsentProgress = checkedJson("progress", storable, PROGRESS_BYTES_MAX);

      const send = () => {
        const latest = this.#unsentProgress;
        this.#unsentProgress = undefined;
        return this.#ask({ type: "progress" }, latest);
      };
      if (!isQueued) this.#reported = this.#reported.then(send, send);
      await this.#reported;
    });
  }

  /**
   * Waits for the calls that the handler has left behind, and returns the failures that it has not
   * awaited. A report of progress has no name.
   */
  async drain(): Promise<{ name: string; error: unknown }[]> {
    this.wake();
    while (this.#calls.size > 0) {
      await Promise.allSettled([...this.#calls].map(({ ended }) => ended));
    }

    return this.#failures.splice(0).filter(({ uses }) => !uses.isAwaited);
  }

  /** Lets a sleep or wait that is held back see whether it can go on. */
  wake(): void {
    this.#wakeWait?.();
  }

  /** Starts a call. Its rejection counts as handled, since the handler may never await it. */
  #tracked<T>(name: string, isWait: boolean, start: () => Promise<T>): Promise<T> {
    const isInStep = this.#enclosingStep() !== undefined;
    const uses = new Uses();

    const ended = this.#owner.hasEnded
      ? Promise.reject(this.halt ?? new Error("the handler has ended: await each step in it"))
      : start();
    const call = { name, isWait, ended };
    this.#calls.add(call);
    uses.onForward = (resolve) => this.#join(call, resolve);

    const deliver = async () => {
      let error: unknown;
      try {
        return await ended;
      } catch (thrown) {
        error = thrown;
      } finally {
        this.#calls.delete(call);
      }

      // Each library throws an error of its own when a signal aborts.
      if (name !== "" && this.#owner.willContinue && !this.#owner.fault) {
        this.halt ??= this.#owner.interruption;
        error = this.halt;
      }

      if (!this.halt || error !== this.halt) {
        this.#failures.push({ name, error, uses });
      } else if (!isInStep) {
        await untilAwaited(uses);
        if (this.#owner.leaveHandler(this.halt, uses)) return new Promise<never>(() => {});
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
      const advice = "give the step's work a timeout of its own";
      this.#refuse(`\`${wait.name}\` would suspend the job even if it lost its race; ${advice}`);
    }
  }

  async #perform(name: string, work: () => unknown, tx: Transaction | undefined): Promise<unknown> {
    const save = tx
      ? await this.#saverIn(tx, name)
      : (result: string) => this.#ask({ type: "save", name }, result);
    const stop = this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;

    const result = resultJson(name, await this.#owner.scope.enter(work, name));
    await save(result);
    return parse(result);
  }

  /** Returns the result of a sleep or wait if it is over. */
  async #suspend(name: string, request: Request): Promise<unknown> {
    this.#checkName(name);

    const step = this.#enclosingStep();
    if (step !== undefined) {
      const problem = `is inside the step \`${step}\`, whose work would run again after it`;
      throw this.#refuse(`\`${name}\` ${problem}; move it out of the step`);
    }

    if (this.#openWait !== undefined) {
      const problem = `begins while \`${this.#openWait}\` is open, but a job has one sleep or wait`;
      throw this.#refuse(`\`${name}\` ${problem} at a time; await one before the next begins`);
    }

    this.#throwIfStopped();
    this.#openWait = name;
    try {
      await this.#untilNoStepRuns();
      return (await this.#ask({ ...request, name }))?.output;
    } finally {
      this.#openWait = undefined;
    }
  }

  async #untilNoStepRuns(): Promise<void> {
    for (;;) {
      // A branch whose step has just ended begins its next one in this turn.
      await nextTurn();

      this.#throwIfStopped();
      if (this.#owner.hasThrown) throw new Error("the handler has failed before this could begin");
      if (this.#runningSteps.size === 0) return;

      await new Promise<void>((resolve) => {
        this.#wakeWait = resolve;
      });
    }
  }

  #enclosingStep(): string | undefined {
    const { step } = this.#owner.scope;
    return step !== undefined && this.#runningSteps.has(step) ? step : undefined;
  }

  #checkName(name: string): void {
    if (this.#runningSteps.has(checkedText("name", name, NAME_BYTES_MAX))) {
      throw invalid("name", `\`${name}\` is already running; give each step its own name`);
    }
  }

  #throwIfStopped(): void {
    const stop = this.halt ?? this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;
  }

  /** Fails the attempt for a use that cannot work, even if the handler catches the error. */
  #refuse(problem: string): Error {
    this.#owner.fault ??= invalid("name", problem);
    this.wake();
    return this.#owner.fault;
  }

  /** Returns the reply if it is `finished`, and nothing if the step must run. */
  async #ask(request: Request, outputJson?: string): Promise<Finished | undefined> {
    const reply = await this.#requests.ask(this.#owner.id, request, outputJson);

    if (reply.result === "failed") {
      throw reply.permanent ? new Discard(reply.error) : new PostriderError(reply.error);
    }

    if (reply.result === "suspended") {
      this.halt ??= new Suspended(`the job is suspended in \`${request.name}\``);
      throw this.halt;
    }

    return reply.result === "finished" ? reply : undefined;
  }

  /** Returns a function that stores a result in the transaction that is open now. */
  async #saverIn(tx: Transaction, name: string): Promise<(result: string) => Promise<unknown>> {
    const [transaction, began] = [await openTransaction(tx, "connection"), performance.now()];
    const call = `save_step_text(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input ->> 'name',
      input ->> 'result', (input ->> 'duration')::interval)`;
    return (result) => {
      const duration = `${(performance.now() - began).toFixed(3)} milliseconds`;
      const input = { name, result, duration };
      return this.#owner.callHeld(tx, call, input, transaction).catch((error) => {
        const isPermanent = error instanceof PostriderError && UNSTORABLE.test(error.code ?? "");
        throw isPermanent ? unstorable(name, error) : error;
      });
    };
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

function resultJson(name: string, result: unknown): string {
  try {
    return checkedJson("output", result);
  } catch (error) {
    throw unstorable(name, error as Error);
  }
}

function unstorable(name: string, cause: Error): Discard {
  return new Discard(`step \`${name}\`: ${cause.message}`, { cause });
}
