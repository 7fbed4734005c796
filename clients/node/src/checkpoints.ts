// Runs the steps of one call of a handler.
//
// A handler can end while steps still run, as when one member of a `Promise.all` throws. Its job is
// answered only after them, so it never runs twice at once, and no request follows the answer.
//
// A sleep or wait is sent only when no step runs, because the engine refuses all that follows a
// suspension. Other branches therefore get as far as they can, and their failures are not hidden.
//
// A step with attempts of its own gives the handler only its last failure. An earlier one, its
// timeout, and an error in storing its result all end the run, so that no `catch` compensates for
// work that will be tried again.

import { setImmediate as nextTurn } from "node:timers/promises";
import { awaitedEvent, conditionRequest, waitRequest } from "./awaited.js";
import { ChildrenOf, partsOf } from "./children.js";
import { rejectUnknown } from "./definitions.js";
import { openTransaction, type Transaction } from "./drivers.js";
import { DAY, milliseconds } from "./duration.js";
import { InvalidError, invalid, PostriderError } from "./errors.js";
import { parse } from "./json.js";
import type { Event } from "./messages.js";
import { ResultOrder } from "./order.js";
import { Discard, Snooze, StepFailed, Suspended } from "./outcomes.js";
import { describe, failure, isPermanent, type Logger, storableProgress } from "./report.js";
import {
  checkedCount,
  checkedJson,
  checkedText,
  type Finished,
  type LineId,
  NAME_BYTES_MAX,
  type Reply,
  type Request,
  type Requests,
} from "./requests.js";
import type { Scope } from "./scope.js";
import { StepTransactions, withSavepoint } from "./step-transactions.js";
import type {
  AwaitedTypes,
  ChildKind,
  ChildOptions,
  Children,
  ConditionOptions,
  StepOptions,
  WaitOptions,
} from "./steps.js";
import type { StepFailure } from "./verdict.js";
import { Uses, Watched } from "./watched.js";

const ATTEMPTS_MAX = 1_000;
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
  readonly hasTimedOut: boolean;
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

/** A step, or the check of `waitUntil`. */
interface Step {
  name: string;
  work(this: void): unknown;
  connection?: Transaction | undefined;
  hasOwnAttempts?: boolean;
}

export class Checkpoints {
  /** The error that has ended this run in one of its steps, and that no `catch` should get. */
  halt: Error | undefined;
  /** The names of the steps that have failed, by their errors. */
  readonly failedSteps = new Map<unknown, string>();
  readonly stepFailures: StepFailure[] = [];

  readonly #owner: Owner;
  readonly #requests: Requests;
  readonly #logger: Logger;
  readonly #calls = new Set<Call>();
  readonly #failures: { name: string; error: unknown; uses: Uses }[] = [];
  /** The members of each race, by the function that would end it. */
  readonly #races = new WeakMap<object, Call[]>();
  readonly #order = new ResultOrder();
  readonly #runningSteps = new Map<string, Step>();
  readonly #transactions = new StepTransactions();
  /** Whether the timeout came during a step with attempts of its own. */
  #hasStepTimedOut = false;
  #openWait: string | undefined;
  #wakeWait: (() => void) | undefined;
  #unsentProgress: string | undefined;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(owner: Owner, requests: Requests, logger: Logger) {
    this.#owner = owner;
    this.#requests = requests;
    this.#logger = logger;
  }

  step(name: string, work: () => unknown, options: StepOptions = {}): Promise<unknown> {
    return this.#tracked(name, false, async () => {
      const { connection, maxAttempts, timeoutMs, ...rest } = options;
      rejectUnknown(rest);
      if (typeof work !== "function") throw invalid("work", "must be a function, not its result");
      if ("connection" in options && !connection) throw invalid("connection", `is ${connection}`);
      this.#checkName(name);

      const request: Request = { type: "step", name };
      if (maxAttempts !== undefined) {
        request.max_attempts = checkedCount("maxAttempts", maxAttempts, ATTEMPTS_MAX);
      }
      if (timeoutMs !== undefined) {
        request.timeout_ms = milliseconds("timeoutMs", timeoutMs, 1, DAY);
      }

      const hasOwnAttempts = maxAttempts !== undefined || timeoutMs !== undefined;
      const step = { name, work, connection, hasOwnAttempts };
      return await this.#during(step, () => this.#resultOf(step, request));
    });
  }

  sleep(name: string, durationMs: number): Promise<void> {
    return this.#tracked(name, true, async () => {
      const delay_ms = milliseconds("durationMs", durationMs);
      await this.#asWait(name, () => this.#askAlone({ type: "sleep", name, delay_ms }));
    });
  }

  wait(
    name: string,
    types: AwaitedTypes,
    subject: string,
    options: WaitOptions,
  ): Promise<Event | null> {
    return this.#tracked(name, true, async () => {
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
    return this.#tracked(name, true, async () => {
      if (typeof check !== "function") throw invalid("check", "must be a function, not its result");
      const request = { ...conditionRequest(types, subject, options), name };

      return await this.#asWait(name, async () => {
        const stored = await this.#askAlone(request);
        return stored ? stored.output : await this.#check({ name, work: check });
      });
    });
  }

  call(name: string, kind: ChildKind, args: unknown, options?: ChildOptions): Promise<unknown> {
    return this.#tracked(name, true, async () => {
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
    return this.#tracked(name, true, () => this.#children(name, kind, items, options));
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
    this.#wake();
    while (this.#calls.size > 0) {
      await Promise.allSettled([...this.#calls].map(({ ended }) => ended));
    }

    return this.#failures.splice(0).filter(({ uses }) => !uses.isAwaited);
  }

  /** Notes whether a timeout is that of a step. The signal aborts the steps beside it too. */
  takeInterruption(): void {
    const steps = [...this.#runningSteps.values()];
    this.#hasStepTimedOut = this.#owner.hasTimedOut && steps.some((step) => step.hasOwnAttempts);
    this.#wake();
  }

  /** Lets a sleep or wait that is held back see whether it can go on. */
  #wake(): void {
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
      const willContinue = this.#owner.willContinue || this.#hasStepTimedOut;
      if (name !== "" && !this.#owner.fault) {
        if (willContinue) this.halt ??= this.#owner.interruption;

        // The next run repeats a call that fails after the end of this one.
        error = this.halt ?? error;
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
      const advice = "give the step a `timeoutMs`";
      this.#refuse(`\`${wait.name}\` would suspend the job even if it lost its race; ${advice}`);
    }
  }

  /** Counts a step as running, and notes how it fails. */
  async #during(step: Step, run: () => unknown): Promise<unknown> {
    this.#runningSteps.set(step.name, step);

    try {
      this.#throwIfStopped();
      return await run();
    } catch (error) {
      const isOwn = error !== this.#owner.fault && !this.failedSteps.has(error);
      if (isOwn) this.failedSteps.set(error, step.name);

      const isHidden = this.halt instanceof Suspended && error !== this.halt;
      if (isHidden && !step.hasOwnAttempts) this.#logFailure(step.name, error);

      throw step.hasOwnAttempts ? this.#haltUnlessFinal(error) : error;
    } finally {
      this.#runningSteps.delete(step.name);
      this.#transactions.leave(step.name);
      this.#wake();
    }
  }

  /** Ends the run for an error after which the step will be tried again. Returns what to throw. */
  #haltUnlessFinal(error: unknown): unknown {
    const { fault, interruption, hasTimedOut } = this.#owner;
    if (hasTimedOut) this.#hasStepTimedOut = true;

    const isForHandler =
      isPermanent(error) || error instanceof Snooze || error instanceof InvalidError;
    if (fault || interruption || isForHandler) return error;

    this.halt ??= error as Error;
    return this.halt;
  }

  async #resultOf(step: Step, request: Request): Promise<unknown> {
    const reply = await this.#order.during(this.#requests.ask(this.#owner.id, request));
    if (reply.result === "run") return await this.#perform(step).finally(() => this.#order.turn());

    const isStored = reply.result === "finished" || reply.result === "step_failed";
    if (isStored) await this.#order.turn(reply.order);

    return this.#read(step.name, reply)?.output;
  }

  async #perform(step: Step): Promise<unknown> {
    const { name, connection, hasOwnAttempts } = step;
    const save = connection
      ? await this.#saverIn(connection, step)
      : (result: string) => this.#ask({ type: "save", name }, result);
    const stop = this.#owner.fault ?? this.#owner.interruption;
    if (stop) throw stop;

    const result = resultJson(
      name,
      await (hasOwnAttempts ? this.#attempt(step) : this.#enter(step)),
    );
    await save(result);
    if (connection && hasOwnAttempts) {
      // No reply may keep the handler from committing a finished step.
      await this.#requests.ask(this.#owner.id, { type: "saved", name });
    }

    return parse(result);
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
      const isHalt = this.halt !== undefined && error === this.halt;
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

    this.halt ??= new Suspended(`the step \`${name}\` will be tried again`, { cause: error });
    throw this.halt;
  }

  #logFailure(name: string, error: unknown): void {
    this.#logger.error(`${this.#owner} failed in the step \`${name}\`: ${describe(error)}`);
  }

  /** Runs the check of a wait that the engine has opened, so that no change can be missed. */
  async #check(step: Step): Promise<unknown> {
    const { name } = step;
    const found = await this.#during(step, () => this.#enter(step));
    if (!found) return (await this.#askAlone({ type: "not_yet", name }))?.output;

    const result = resultJson(name, found);
    await this.#ask({ type: "save", name }, result);
    return parse(result);
  }

  async #children(
    name: string,
    kind: ChildKind,
    items: Iterable<unknown>,
    options: ChildOptions = {},
  ): Promise<ChildrenOf> {
    const parts = partsOf(kind, items, options);

    const counts = await this.#asWait(name, async () => {
      for await (const { request, jobsJson } of parts) {
        const stored = await this.#askAlone({ ...request, name }, jobsJson);
        if (stored) return stored.output;
      }
      return undefined;
    });

    return new ChildrenOf(name, counts, options.output, {
      ask: async (request) => (await this.#ask(request))?.output,
      track: (read) => this.#tracked(name, false, read),
    });
  }

  /** Runs an exchange with the engine as the job's only sleep or wait. */
  async #asWait<T>(name: string, exchange: () => Promise<T>): Promise<T> {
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

      this.#throwIfStopped();
      if (this.#owner.hasThrown) throw new Error("the handler has failed before this could begin");
      if (this.#runningSteps.size === 0) return await this.#ask(request, json);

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
    this.#wake();
    return this.#owner.fault;
  }

  async #ask(request: Request, json?: string): Promise<Finished | undefined> {
    return this.#read(request.name ?? "", await this.#requests.ask(this.#owner.id, request, json));
  }

  /** Returns the reply if it is `finished`, and nothing if the step must run. */
  #read(name: string, reply: Reply): Finished | undefined {
    if (reply.result === "failed") throw refusal(reply);
    if (reply.result === "step_failed") throw new StepFailed(name, reply.error, reply.attempts);

    if (reply.result === "suspended") {
      this.halt ??= new Suspended(`the job is suspended in \`${name}\``);
      throw this.halt;
    }

    return reply.result === "finished" ? reply : undefined;
  }

  /** Returns a function that stores a result in the transaction that is open now. */
  async #saverIn(tx: Transaction, step: Step): Promise<(result: string) => Promise<unknown>> {
    const { name, hasOwnAttempts: hasSavepoint = false } = step;
    const transaction = await openTransaction(tx, "connection");
    const began = performance.now();

    const other = this.#transactions.enter(
      { name, transaction, hasSavepoint },
      this.#enclosingStep(),
    );
    if (other !== undefined) {
      const problem = `runs beside \`${other}\` in one transaction, so a failure would undo both`;
      throw this.#refuse(`\`${name}\` ${problem}; await one before the next begins`);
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

/** Waits until the stack trace shows the functions that await a call. */
async function untilAwaited(uses: Uses): Promise<void> {
  if (!uses.isAwaited) {
    await new Promise<void>((resolve) => {
      uses.onAwait = resolve;
    });
  }

  await nextTurn();
}

function refusal({ error, permanent }: { error: string; permanent: boolean }): Error {
  return permanent ? new Discard(error) : new PostriderError(error);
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
