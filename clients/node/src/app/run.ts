// One call of an app's handler, from the engine's line to its outcome.
//
// A run without hooks or steps passes callbacks. While the scopes are tracked, each promise costs
// about a tenth of a short job.

import { type Database, onlyInDatabase, toDatabase } from "../base/fleet.js";
import { Interrupted, Suspended } from "../base/outcomes.js";
import { Rules, stemOf } from "../base/strict.js";
import { within, withSpanHook } from "../handlers/hooks.js";
import { JobLog, type LogOutlet } from "../handlers/job-log.js";
import type { Delivery, Hook, Job } from "../handlers/messages.js";
import { atEndOfTurn, Scope, type StrayEvent } from "../handlers/scope.js";
import type { Ending } from "../handlers/verdict.js";
import { runInTransaction, type Transaction } from "../recording/drivers.js";
import type { Leaver } from "../steps/calls.js";
import { Checkpoints } from "../steps/checkpoints.js";
import type { LineId, Requests } from "../steps/requests.js";
import { isError } from "../values/losses.js";
import { completedOutput, describe, type Logger, membersOf } from "../values/report.js";
import { DeliveryOf, JobOf, jobIdOf, RunningBatchOf, type WorkLine } from "./received.js";

export interface Handler {
  /** Parses the payload, and calls `written`. */
  call(message: never): unknown;
  /** Only parses the `arguments` of a job or the `event` of a delivery, in place. */
  parse?(message: never): Promise<void>;
  /** The application's own function. */
  written: object;
  /** Whether a failure in a batch holds back the later deliveries of its key. */
  isPipelined?: boolean;
}

/** What the runs of a session share. */
export interface Shared {
  schema: string;
  mainUrl: string;
  handlers: ReadonlyMap<string, Handler>;
  hooks: readonly Hook[];
  logger: Logger;
  /** Those of the environment by default. */
  rules?: Rules;
  requests: Requests;
  /** Without it, jobs have no log. */
  logs?: LogOutlet;
  onStrayError(run: Run, event: StrayEvent): void;
}

type End = (ending: Ending) => void;

/** How deep a suspension may be wrapped, and still count as passed on. */
const CAUSES_MAX = 10;

type SourceReader = typeof import("../source-reader/guess.js");

let provider: (() => Promise<SourceReader>) | undefined;
let sourceReader: Promise<SourceReader> | undefined;

export function provideSourceReader(load: () => Promise<SourceReader>): void {
  provider = load;
}

/** Loads what an app without `strict` needs for its suspensions. */
export function loadSourceReader(): Promise<SourceReader> {
  sourceReader ??= provider?.();
  return sourceReader ?? Promise.reject(new Error("import the package by its name"));
}

export class Run {
  readonly id: LineId;
  readonly name: string;
  readonly message: Job | Delivery;
  readonly batch: RunningBatchOf | undefined;
  readonly scope: Scope;
  readonly rules: Rules;

  /** Made by the first step. */
  checkpoints: Checkpoints | undefined;
  interruption: Interrupted | undefined;
  /** Whether the interruption is no failure, so that the job will go on in another run. */
  willContinue = false;
  hasTimedOut = false;
  /** Fails the attempt, whatever the handler does. */
  fault: Error | undefined;
  /** Whether the handler and its hooks have ended. */
  hasEnded = false;
  hasThrown = false;
  isInTransaction = false;
  /** What the handler has given to `complete`. To return it too drops nothing. */
  givenOutput: unknown;
  /** Whether a failure of this last attempt may give the job new attempts. */
  mayRenew = false;

  readonly #line: WorkLine;
  readonly #shared: Shared;
  #database: Database | undefined;
  /** Made on demand, because it costs more than the rest of a short job. */
  #controller: AbortController | undefined;
  #hasHandlerSettled = false;
  /** Whether the handler has tried to complete the job. Then only a commit does. */
  #completesItself = false;
  #leave: End | undefined;

  constructor(line: WorkLine, shared: Shared, loopBlockedAtStartMs: number) {
    this.id = line.id;
    this.name = line.type === "job" ? line.kind : line.subscription;
    this.#line = line;
    this.#shared = shared;
    this.rules = shared.rules ?? new Rules(undefined, shared.logger);

    if (line.type === "batch") {
      this.batch = new RunningBatchOf(line, this, this.#handler.isPipelined);
      this.message = this.batch.first;
    } else {
      this.message = line.type === "job" ? new JobOf(line, this) : new DeliveryOf(line, this);
    }

    this.scope = new Scope(`${this}`, shared.logger, loopBlockedAtStartMs);
    if (shared.logs && !this.batch) this.scope.log = new JobLog(this, shared.logs);
  }

  get log(): JobLog | undefined {
    return this.scope.log;
  }

  get database(): Database {
    this.#database ??= toDatabase(this.#line.database, this.#shared.mainUrl);
    return this.#database;
  }

  get controller(): AbortController {
    this.#controller ??= new AbortController();
    return this.#controller;
  }

  get steps(): Checkpoints {
    this.checkpoints ??= new Checkpoints(this, this.#shared.requests, this.#shared.logger);
    return this.checkpoints;
  }

  get firstVersion(): number {
    return ("first_version" in this.#line && this.#line.first_version) || 1;
  }

  get isSuspended(): boolean {
    return this.checkpoints?.calls.halt instanceof Suspended;
  }

  /** Calls the handler within its hooks, and waits for its steps too. `end` must not throw. */
  perform(end: End): void {
    const finish = (ending: Ending) => {
      this.hasEnded = true;

      this.#afterSteps(() => {
        this.scope.end();
        end(this.fault && "output" in ending ? { thrown: this.fault } : ending);
      });
    };

    const hooks = withSpanHook(this.#shared.hooks);
    const call = () =>
      hooks.length > 0 ? void this.#callWithin(hooks).then(finish) : this.#callHandler(finish);

    this.scope.run(call, (error, event) => this.#fail(error, event));
  }

  interrupt(reason: string, willContinue: boolean): void {
    if (this.interruption) return;

    this.interruption = new Interrupted(reason);
    this.willContinue = willContinue;
    this.scope.wasInterrupted = true;
    this.checkpoints?.calls.takeInterruption();
    this.scope.enter(() => this.controller.abort(this.interruption));
  }

  /** Keeps the handler from compensating when a step has used an attempt of its own. */
  expectAnotherRun(): void {
    Reflect.set(this.message, "isLastAttempt", false);
  }

  /** Tells the hooks how the run has ended. Without an ending, its job is given back. */
  conclude(ending: Ending | undefined): void {
    const { fault, interruption, hasTimedOut, isSuspended } = this;
    const verdict = { ending: isSuspended ? undefined : ending, fault, interruption, hasTimedOut };

    this.scope.conclude({ ...verdict, stepFailures: this.checkpoints?.runner.stepFailures });
  }

  async loadLeaver(): Promise<Leaver> {
    const { shouldLeave } = await loadSourceReader();

    return (halt, uses) => {
      const { written } = this.#handler;
      const hasSettled = this.#hasHandlerSettled;
      const handler = { name: this.name, written, hasSettled, awaiter: awaitHandler.name };

      const isLeft = shouldLeave(halt, uses, handler, this.rules);
      if (isLeft) this.#leave?.({ thrown: halt });
      return isLeft;
    };
  }

  async complete(tx: Transaction, output: unknown): Promise<void> {
    const stop = this.checkpoints?.calls.halt ?? this.fault;
    if (stop) throw stop;

    this.#completesItself = true;
    const hasSteps = this.checkpoints || ("has_steps" in this.#line && this.#line.has_steps);

    // The engine stores the log before it replies, so that a follower has it all at the job's end.
    this.log?.reportGap();
    const mustAsk = hasSteps || this.log?.isUsed;
    if (mustAsk && !this.hasEnded) await this.steps.calls.ask({ type: "complete" });

    const call = `complete(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input -> 'output')`;
    await this.callHeld(tx, call, { output: completedOutput(this.name, output, this.rules) });
    this.isInTransaction = true;
    this.givenOutput = output;
  }

  async completeMany(tx: Transaction, ids: number[]): Promise<void> {
    if (this.fault) throw this.fault;

    this.#completesItself = true;
    const call = `complete_many(
      array(select jsonb_array_elements_text(input -> 'ids')::bigint),
      (input ->> 'token')::bigint)`;
    await this.callHeld(tx, call, { ids });
    this.isInTransaction = true;
  }

  /** Calls a SQL function in the job's database. Its input also has the job's `id` and `token`. */
  callHeld(tx: Transaction, call: string, input: object, opened?: string): Promise<unknown> {
    const { token, database } = this.#line;
    const { schema } = this.#shared;
    const plain = `(select true from ${schema}.${call})`;
    const expression = database ? onlyInDatabase(schema, plain) : plain;
    const held = { id: jobIdOf(this.#line), token, database: database?.name };

    return runInTransaction(tx, expression, { ...input, ...held }, opened);
  }

  toString(): string {
    const more = this.batch ? this.batch.all.length - 1 : 0;
    return `job ${this.id} of ${this.name}${more > 0 ? ` with ${more} more` : ""}`;
  }

  get #handler(): Handler {
    return this.#shared.handlers.get(this.name) as Handler;
  }

  async #callWithin(hooks: readonly Hook[]): Promise<Ending> {
    const call = () =>
      new Promise((resolve, reject) => {
        this.#callHandler((ending) =>
          "thrown" in ending ? reject(ending.thrown) : resolve(ending.output),
        );
      });

    try {
      return { output: await within(hooks, this.message, call) };
    } catch (thrown) {
      return { thrown };
    }
  }

  #callHandler(end: End): void {
    let isLeft = false;
    const leave = (ending: Ending) => {
      if (isLeft) return;

      isLeft = true;
      this.#afterHandler(ending, end);
    };
    this.#leave = leave;

    try {
      const result = this.#handler.call((this.batch ?? this.message) as never);
      void awaitHandler(result, (ending) => {
        this.#hasHandlerSettled = true;
        leave(ending);
      });
    } catch (thrown) {
      leave({ thrown });
    }
  }

  /** Ends as the attempt does, so that hooks also see the errors that the handler has not. */
  #afterHandler(ending: Ending, end: End): void {
    const finish = () => {
      this.hasThrown = false;

      if ("output" in ending && this.#completesItself && !this.isInTransaction) {
        this.fault ??= new Error("the handler returned, but its `complete` had not succeeded");
      }

      const stop = this.checkpoints?.calls.halt ?? this.fault;
      end(stop ? { thrown: stop } : ending);
    };

    // Node reports a rejection that the handler's last lines have left only after this turn.
    // But the next job may block the event loop as this one did, and would delay the answer.
    this.hasThrown = "thrown" in ending;
    this.#reportSwallowed(ending);
    this.#afterSteps(() => (this.scope.hasBlocked ? finish() : atEndOfTurn(finish)));
  }

  /** A handler that goes on after a suspension has taken it for a result or a failure. */
  #reportSwallowed(ending: Ending): void {
    const halt = this.checkpoints?.calls.halt;
    if (!(halt instanceof Suspended) || !this.rules.isStrict) return;
    if ("thrown" in ending && isCausedBy(ending.thrown, halt)) return;

    this.rules.warn(
      `\`${this.name}\` has swallowed the error Suspended (${halt.message}). That is no failure, ` +
        "and the handler will run again. Begin each `catch` with " +
        "`if (error instanceof Suspended || error instanceof Interrupted) throw error`",
      `${this.name} swallows ${stemOf(halt.message.split("`")[1] ?? "")}`,
    );
  }

  #afterSteps(next: () => void): void {
    if (this.checkpoints) void this.#drain(this.checkpoints).finally(next);
    else next();
  }

  async #drain(checkpoints: Checkpoints): Promise<void> {
    const failures = await checkpoints.calls.drain();

    // A job that runs again repeats these calls.
    if (this.hasThrown || checkpoints.calls.halt) return;

    for (const { name, error } of failures) {
      if (name !== "" && (await checkpoints.calls.failsUnawaited(name))) {
        this.fault ??= error instanceof Error ? error : new Error(describe(error));
      } else {
        this.#shared.logger.warn(`${this} did not await a call that failed: ${describe(error)}`);
      }
    }
  }

  #fail(error: Error, event: StrayEvent): void {
    // A branch that nothing awaits any more has passed on the end of the run.
    const isKnown = [this.checkpoints?.calls.halt, this.interruption, this.fault].includes(
      error.cause as Error,
    );
    if ((error.cause !== undefined && isKnown) || this.checkpoints?.calls.isLost(error.cause))
      return;

    if (this.fault || this.checkpoints?.calls.halt) {
      this.#shared.logger.error(describe(error));
      return;
    }

    this.fault = error;
    this.#shared.onStrayError(this, event);
  }
}

async function awaitHandler(result: unknown, end: End): Promise<void> {
  try {
    end({ output: await result });
  } catch (thrown) {
    end({ thrown });
  }
}

function isCausedBy(thrown: unknown, origin: Error, depth = 0): boolean {
  if (thrown === origin) return true;
  if (!isError(thrown) || depth === CAUSES_MAX) return false;

  const inner = [thrown.cause, ...membersOf(thrown)];
  return inner.some((each) => isCausedBy(each, origin, depth + 1));
}
