// Steps as handlers see them.

import type { ChildFailed } from "../base/outcomes.js";
import type { JobKind, OutputOf } from "../recording/definitions.js";
import type { Transaction } from "../recording/drivers.js";
import type { Event } from "../recording/events.js";
import type { JobOptions } from "../recording/recorder.js";
import type { ExactNumber } from "../values/json.js";
import type { StandardSchema } from "../values/payloads.js";

/**
 * The options of {@link Steps.step}.
 * @category Workflows
 */
export interface StepOptions {
  /**
   * Your open transaction, in which the step then stores its result. The step's writes and its
   * result commit together, so the step happens exactly once. Commit right after the step: with
   * `strict`, the attempt fails otherwise. By default the engine stores the result after the work,
   * and the step runs at least once.
   *
   * If a step with `maxAttempts` or `timeoutMs` fails, its writes in this transaction are undone.
   * No other step may use the transaction meanwhile.
   *
   * @example
   * ```ts
   * await knex.transaction((tx) =>
   *   job.step("reserve", () => tx("stock").decrement("count"), { connection: tx }),
   * );
   * ```
   */
  connection?: Transaction;

  /**
   * Gives the step attempts of its own, from 1 to 1,000. A failed attempt ends the run with
   * {@link Suspended}, and the step runs again after the kind's backoff. The last one throws
   * {@link StepFailed}, which you can catch to compensate.
   *
   * Without this option and `timeoutMs`, the step throws its own error, and a failure uses an
   * attempt of the job.
   */
  maxAttempts?: number | undefined;

  /**
   * How long one attempt of the step may take, in milliseconds, from 1 ms to a day. After that, the
   * job's `signal` aborts, so pass it to the work. The job's own timeout pauses during the step.
   *
   * This option gives the step attempts of its own too, by default as many as the job's kind has.
   * With only `maxAttempts`, the step's timeout is as long as the kind's.
   */
  timeoutMs?: number | undefined;
}

/**
 * The options of {@link WorkflowSteps.waitUntil}.
 * @category Workflows
 */
export interface ConditionOptions {
  /**
   * How long to wait, in milliseconds, up to a year. After that, the wait returns null. The first
   * call with this name sets the deadline, and later runs do not move it. A negative time counts as
   * 0.
   */
  timeoutMs: number;

  /**
   * Whether events that have no tenant count too, beside those of the job's tenant. Use it for
   * example for webhooks from one Stripe account for all tenants. The events of other tenants never
   * count.
   * @defaultValue false
   */
  withoutTenant?: boolean | undefined;
}

/**
 * The options of {@link Steps.waitForEvent}.
 * @category Workflows
 */
export interface WaitOptions extends ConditionOptions {
  /**
   * A PostgreSQL JSON path that the event must match, such as `$.data.amount > 100`. An event on
   * which the path fails is ignored. By default there is no filter.
   */
  filter?: string | undefined;

  /**
   * Ignores the events from before this time. By default, **earlier events count too**, as long as
   * retention keeps them.
   */
  since?: Date | undefined;
}

/**
 * The options of {@link WorkflowSteps.call} and {@link WorkflowSteps.map}. They apply to each
 * child. Children have their parent's tenant, and cannot be unique.
 * @category Workflows
 */
export interface ChildOptions<Output = unknown>
  extends Pick<
    JobOptions,
    "key" | "priority" | "maxAttempts" | "delayMs" | "expiresAt" | "expiresAfterMs" | "headers"
  > {
  /**
   * Lets the children go on when their parent is cancelled, or when their branch loses a race.
   * @defaultValue false
   */
  detached?: boolean | undefined;

  /**
   * A schema that parses each child's output, and so gives it a type. Use it where you have only
   * the kind's name, or to restore a value such as a `Date`. An output that does not fit throws
   * {@link InvalidError}. By default the outputs are not parsed.
   */
  output?: StandardSchema<unknown, Output> | undefined;
}

/**
 * The results of {@link WorkflowSteps.map}, in the order of its items. Read them before the handler
 * ends.
 *
 * `outputs()` returns all outputs, and throws if a child has failed. `for await` gives each child's
 * output or its {@link ChildFailed}, and reads them a page at a time.
 *
 * @example
 * ```ts
 * for await (const result of await job.map("resize", resizePhoto, urls)) {
 *   if (!(result instanceof ChildFailed)) thumbnails.push(result);
 * }
 * ```
 * @category Workflows
 */
export interface Children<Output = unknown> extends AsyncIterable<Output | ChildFailed> {
  /** How many children there are, including the failed ones. */
  readonly length: number;
  /** How many children were discarded or cancelled. */
  readonly failed: number;

  /**
   * Returns the outputs of all children, in the order of the items.
   * @throws A {@link ChildFailed} for the first child that was discarded or cancelled.
   */
  outputs(): Promise<Output[]>;
}

/** A job kind's name, or its definition from `App.job`. */
export type ChildKind<Input = unknown> =
  string | { name: string; schema: StandardSchema<Input, unknown> | undefined };

/** @inline */
type WithoutSchema = ChildOptions & { output?: undefined };

/** A glob such as `payment.*`, an event type's name, or its definition from `App.event`. */
export type AwaitedType<Data = unknown> =
  string | { name: string; schema: StandardSchema<unknown, Data> | undefined };

export type AwaitedTypes = AwaitedType | readonly AwaitedType[];

/** A union with one event for each awaited type. */
type EventOf<Type> = Type extends { schema: StandardSchema<unknown, infer Data> | undefined }
  ? Event<Data>
  : Type extends `${string}*${string}`
    ? Event
    : Event & { type: Type };

export type Truthy<T> = Exclude<T, false | 0 | "" | null | undefined>;

type Method = (...values: never[]) => unknown;

/** What JSON keeps. Such types are not mapped, which would never end for a recursive one. */
type Plain =
  string | number | boolean | null | readonly Plain[] | { [key: string]: Plain | undefined };

type Json<T> = T extends Plain | undefined
  ? T
  : T extends bigint
    ? number | bigint
    : T extends { toJSON(): infer Written }
      ? Written
      : T extends readonly unknown[]
        ? { [Index in keyof T]: Stored<T[Index]> }
        : "toString" extends keyof T
          ? T extends ExactNumber
            ? number | bigint | ExactNumber
            : Fields<T>
          : Fields<T>;

type Fields<T> = {
  [Key in keyof T as unknown extends T[Key]
    ? Key
    : T[Key] extends Method
      ? never
      : Key]: unknown extends T[Key] ? T[Key] : Json<T[Key]>;
};

/**
 * The type of a value after it has passed through JSON, as the results of steps and the outputs of
 * jobs do. For example, a `Date` becomes a string, a result of `undefined` becomes null, and an
 * instance loses its methods.
 * @category Values
 */
export type Stored<T> = unknown extends T ? T : T extends void ? null : Json<T>;

/**
 * The functions that {@link WorkflowSteps.race} runs side by side, by their names. Each gets a
 * signal, which aborts when its branch has lost or the handler is interrupted.
 * @category Workflows
 */
export type Branches = Readonly<Record<string, (signal: AbortSignal) => unknown>>;

/**
 * The result of {@link WorkflowSteps.race}. `branch` is the name of the function that ended first,
 * and `value` is what it has returned. Checking `branch` narrows the type of `value`.
 * @category Workflows
 */
export type Winner<All extends Branches = Branches> = {
  [Name in keyof All]: {
    /** The name of the function that ended first. */
    branch: `${Name & (string | number)}`;

    /** What that function has returned. */
    value: Awaited<ReturnType<All[Name]>>;
  };
}[keyof All];

/**
 * The methods that make a handler a workflow. The job or delivery that the handler of an
 * {@link App} gets has them all, and the {@link WorkflowSteps} too. Batch handlers and a
 * {@link Worker} over HTTP have no steps.
 *
 * After a failure or a wait, the handler runs again from its first line, and finished steps return
 * their stored results at once. Code outside steps runs every time. A job can have 1,000 steps,
 * including its sleeps and waits. They can run side by side in `Promise.all`.
 * @category Workflows
 */
export interface Steps {
  /**
   * Runs `work` and stores its result, or returns the result that an earlier run has stored. The
   * result passes through JSON on the first run too, so a `Date` becomes a string. It may have 256
   * KiB, unless the database has another payload limit.
   *
   * A step runs at least once, so give other systems {@link Job.stepIdempotencyKey}. With
   * {@link StepOptions.connection}, its writes to the database happen exactly once. Do not sleep or
   * wait inside a step.
   *
   * In a handler it also takes a schema as the option `output`. See {@link StepsWithSchema.step}.
   *
   * @example
   * ```ts
   * const charge = await job.step("charge", () =>
   *   payments.charge(orderId, job.stepIdempotencyKey("charge")),
   * );
   * await job.step("ship", () => ship(charge.id, job.signal), { maxAttempts: 3 });
   * ```
   * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
   *   and wait of a job needs its own, such as `ship:7` in a loop.
   * @throws
   * - The error of `work`, if the step has no attempts of its own. Nothing is stored, and the next
   *   run repeats the step.
   * - {@link Suspended} if a step with attempts of its own will be tried again, and
   *   {@link StepFailed} after its last attempt.
   * - {@link Interrupted} if the handler's signal has aborted. No step begins after that.
   * - {@link Discard} if the result is not JSON or is too large.
   * - {@link InvalidError} if the name or an option is invalid, or `connection` is not in a
   *   transaction.
   * - {@link StaleError} (`PR005`) if the step has a `connection`, and the job's lease was lost.
   */
  readonly step: <T>(
    name: string,
    work: () => T,
    options?: StepOptions,
  ) => Promise<Stored<Awaited<T>>>;

  /**
   * Resolves once the time has passed since the first call with this name. Until then it ends the
   * run, and the job uses no slot and no attempt. The handler runs again when the time is over.
   *
   * Commit before you sleep, because the error that ends the run rolls back an open transaction.
   *
   * @example
   * ```ts
   * await job.sleep("cooling-off", 3_600_000);
   * await job.sleep("until the start", startsAt.getTime() - Date.now());
   * ```
   * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
   *   and wait of a job needs its own.
   * @param durationMs - The time in milliseconds, up to a year. A negative time counts as 0.
   * @throws
   * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
   * - {@link InvalidError} if the name or the time is invalid.
   */
  readonly sleep: (name: string, durationMs: number) => Promise<void>;

  /** Waits for an event of one type or glob. */
  readonly waitForEvent: {
    /**
     * Waits for an event about a subject, and returns the oldest one, or null after the timeout.
     * Until an event is there, it ends the run, and the job uses no slot and no attempt.
     *
     * Only events of the job's tenant count. **Events from before the call count too**, unless you
     * set {@link WaitOptions.since}. A job gets each event once, so waits in a loop get one event
     * after another.
     *
     * In a handler it also takes an array of types. See {@link WorkflowSteps.waitForEvent}.
     *
     * @example
     * ```ts
     * const event = await job.waitForEvent("payment", paid, `order:${id}`, { timeoutMs: DAY });
     * if (event === null) throw new Discard("not paid within a day");
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param type - A definition from {@link App.event}, whose schema parses the payload, or a
     *   declared type's name, or a glob such as `payment.*`.
     * @param subject - The subject that the event must have, such as `order:42`.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link InvalidError} if an argument is invalid, or the event's payload does not fit the
     *   schema of its definition. The wait keeps that event, so every attempt fails alike.
     */
    // biome-ignore lint/style/useShorthandFunctionType: Editors need the comment on the signature.
    <Data = unknown>(
      name: string,
      type: AwaitedType<Data>,
      subject: string,
      options: WaitOptions,
    ): Promise<Event<Data> | null>;
  };

  /**
   * Stores a JSON value of up to 1 KiB as the job's progress, which {@link JobKind.status} returns.
   * Of calls that overlap, the last counts. If the value contains NUL or half a surrogate pair,
   * `{ progress_not_stored: reason }` is stored instead.
   *
   * @example
   * ```ts
   * await job.reportProgress({ done: 40, total: 100 });
   * ```
   * @throws An {@link InvalidError} if the value is not JSON or is too large, or if the call
   *   comes after `complete`.
   */
  readonly reportProgress: (progress: unknown) => Promise<void>;

  /**
   * Whether a {@link Suspended} has ended this run. The job then runs again later, whatever the
   * handler returns or throws.
   */
  readonly isSuspended: boolean;
}

/**
 * The further methods for workflows that the handler of an {@link App} finds on its job or
 * delivery, beside the {@link Steps}. {@link Received} adds them to the type, so that a test which
 * builds a job by hand need not supply them.
 * @category Workflows
 */
export interface WorkflowSteps {
  /** Waits for an event of any of several types or globs. */
  readonly waitForEvent: {
    /**
     * Waits for an event of any of several types about a subject, and returns the oldest one, or
     * null after the timeout. Until an event is there, it ends the run, and the job uses no slot
     * and no attempt.
     *
     * Only events of the job's tenant count. **Events from before the call count too**, unless you
     * set {@link WaitOptions.since}. A job gets each event once, so waits in a loop get one event
     * after another.
     *
     * @example
     * ```ts
     * const answer = await job.waitForEvent("bank", [paid, declined], subject, { timeoutMs });
     * if (paid.matches(answer)) await job.step("ship", () => ship(answer.data.seats));
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param types - Up to 20 definitions from {@link App.event}, names of declared types, or globs
     *   such as `payment.*`. A definition's schema parses the payload, and
     *   {@link EventType.matches} narrows the result's type.
     * @param subject - The subject that the event must have, such as `order:42`.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link InvalidError} if an argument is invalid, or the event's payload does not fit the
     *   schema of its definition. The wait keeps that event, so every attempt fails alike.
     */
    // biome-ignore lint/style/useShorthandFunctionType: Editors need the comment on the signature.
    <const Types extends AwaitedTypes>(
      name: string,
      types: Types,
      subject: string,
      options: WaitOptions,
    ): Promise<EventOf<Types extends readonly unknown[] ? Types[number] : Types> | null>;
  };

  /**
   * Waits until a condition is met. It calls `check` at once, and again after each event of these
   * types about the subject. It stores and returns the first truthy value. After the timeout it
   * checks once more, and then returns null. Between checks it ends the run, and the job uses no
   * slot.
   *
   * So that it misses no change, `check` must read the primary database, outside any transaction
   * that began earlier.
   *
   * With `strict`, an empty array or a driver's result without rows means that nothing was found,
   * and the wait goes on. Without `strict`, such a value ends the wait, and the log warns.
   *
   * In a handler it also takes a schema as the option `output`. See
   * {@link StepsWithSchema.waitUntil}.
   *
   * @example
   * ```ts
   * const isPaid = () => knex("invoices").where({ id, state: "paid" }).first();
   * const row = await job.waitUntil("paid", isPaid, changed, `invoice:${id}`, { timeoutMs });
   * ```
   * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
   *   and wait of a job needs its own.
   * @param types - The events that cause another check: a definition, a declared type's name, a
   *   glob, or an array of up to 20 of these. {@link App.watch} records such events for a table.
   * @param subject - The subject that those events must have, such as `invoice:42`.
   * @throws
   * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
   * - The error of `check`.
   * - {@link Discard} if the value is not JSON or is too large.
   * - {@link InvalidError} if an argument is invalid.
   */
  readonly waitUntil: <T>(
    name: string,
    check: () => T,
    types: AwaitedTypes,
    subject: string,
    options: ConditionOptions,
  ) => Promise<Stored<Truthy<Awaited<T>>> | null>;

  /** Runs another job as a child of this one, and returns its output. */
  readonly call: {
    /**
     * Enqueues a job as a child of this one, waits for it, and returns its output, with the type
     * that the kind's handler returns. The child is enqueued exactly once. While it runs, this job
     * uses no slot. Cancelling this job cancels the child too.
     *
     * @example
     * ```ts
     * const { url } = await job.call("invoice", renderInvoice, { orderId: 42 });
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param kind - A job kind from {@link App.job}.
     * @param args - The child's arguments, which must be the same in every run.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link ChildFailed} if the child is discarded or cancelled, or expires.
     * - {@link InvalidError} if the arguments or the output do not fit their schema, or an option
     *   is invalid.
     */
    <Kind, Input, Expected>(
      name: string,
      kind: Kind & JobKind<Input>,
      args: NoInfer<Input>,
      options?: WithoutSchema,
    ): Promise<OutputOf<Kind, Expected>>;

    /**
     * Enqueues a job as a child of this one, waits for it, and returns its output. This form takes
     * a kind's name too, and {@link ChildOptions.output} gives the output its type.
     *
     * @example
     * ```ts
     * const output = z.object({ url: z.string() });
     * const { url } = await job.call("invoice", "invoice.render", { orderId: 42 }, { output });
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param args - The child's arguments, which must be the same in every run.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link ChildFailed} if the child is discarded or cancelled, or expires.
     * - {@link InvalidError} if the arguments or the output do not fit their schema, or an option
     *   is invalid.
     */
    <Output = unknown, Input = unknown>(
      name: string,
      kind: ChildKind<Input>,
      args: NoInfer<Input>,
      options?: ChildOptions<Output>,
    ): Promise<Output>;
  };

  /** Runs a child job for each item, and returns their results when all have ended. */
  readonly map: {
    /**
     * Enqueues a child job for each item, and waits until all have ended. The children are enqueued
     * exactly once. While they run, this job uses no slot. A failed child does not make this call
     * throw: the {@link Children} show it.
     *
     * @example
     * ```ts
     * const tickets = await job.map("tickets", printTicket, seats);
     * const files = await tickets.outputs();
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param kind - A job kind from {@link App.job}.
     * @param items - The arguments of each child: up to 100,000 items, with 64 MiB in all. Every
     *   run must pass the same items, so read them inside a step.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link InvalidError} if an item does not fit the kind's schema, or an option is invalid.
     * - {@link Discard} if there are more than 100,000 items.
     */
    <Kind, Input, Expected>(
      name: string,
      kind: Kind & JobKind<Input>,
      items: Iterable<NoInfer<Input>>,
      options?: WithoutSchema,
    ): Promise<Children<OutputOf<Kind, Expected>>>;

    /**
     * Enqueues a child job for each item, and waits until all have ended. This form takes a kind's
     * name too, and {@link ChildOptions.output} gives the outputs their type. A failed child does
     * not make this call throw: the {@link Children} show it.
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @param items - The arguments of each child: up to 100,000 items, with 64 MiB in all. Every
     *   run must pass the same items, so read them inside a step.
     * @throws
     * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
     * - {@link InvalidError} if an item does not fit the kind's schema, or an option is invalid.
     * - {@link Discard} if there are more than 100,000 items.
     */
    <Output = unknown, Input = unknown>(
      name: string,
      kind: ChildKind<Input>,
      items: Iterable<NoInfer<Input>>,
      options?: ChildOptions<Output>,
    ): Promise<Children<Output>>;
  };

  /**
   * Calls functions side by side, and returns the name and the value of the one that ends first. A
   * branch may use steps, sleeps, waits, children and races. The winner's name is stored, and later
   * runs call only that branch. Use this instead of `Promise.race`, whose lost waits could use up
   * an event that a later wait needs.
   *
   * When a branch loses, its sleeps and waits end, its children are cancelled, and its further
   * steps throw {@link Interrupted}. Its signal aborts too, so pass that to the work of its steps.
   *
   * @example
   * ```ts
   * const winner = await job.race("price", {
   *   quoted: (signal) => job.step("quote", () => askCarrier(parcel, signal)),
   *   late: () => job.sleep("patience", 600_000),
   * });
   * const price = winner.branch === "quoted" ? winner.value : listPrice;
   * ```
   * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
   *   and wait of a job needs its own.
   * @typeParam All - The type of `branches`, which the compiler infers.
   * @param branches - An object with a function for each of up to 100 branches.
   * @throws
   * - {@link Suspended} to end the run while the job waits. Each `catch` must pass it on.
   * - The error of a branch, which ends the race. That branch is stored as the winner only if its
   *   step or child has failed for good. Otherwise the next run races again.
   * - {@link InvalidError} if `branches` is an array, or has anything but functions.
   */
  readonly race: <All extends Branches>(name: string, branches: All) => Promise<Winner<All>>;

  /**
   * The {@link Policy.version} of the code that began this job's steps. Branch on it to keep older
   * jobs on their way when you add or reorder steps.
   *
   * @example
   * ```ts
   * if (job.firstVersion >= 2) await job.step("check fraud", () => checkFraud(id));
   * ```
   */
  readonly firstVersion: number;

  /**
   * Says that the step, sleep, wait, child or race `name` was called `former` in earlier code. It
   * keeps its result, its deadline and its idempotency key. Call this before the step and before
   * you read its key, and raise {@link Policy.version}.
   *
   * @example
   * ```ts
   * if (job.firstVersion < 2) job.renameStep("charge", "charge card");
   * await job.step("charge card", () => charge(id));
   * ```
   * @throws An {@link InvalidError} if a name is empty or longer than 255 bytes.
   */
  readonly renameStep: (former: string, name: string) => void;

  /**
   * Says that the code does not have a step that earlier code had. If that is an open wait, it
   * ends, and its children are cancelled. Without this call, a strict worker holds a job whose run
   * skips a stored step.
   *
   * Also call it after you have rolled back a step's transaction on purpose. The next run then
   * repeats that step.
   * @throws An {@link InvalidError} if the name is empty or longer than 255 bytes.
   */
  readonly dropStep: (name: string) => void;
}

/** Returns hidden methods that tell callers without types why a message has no steps. */
export function refusedSteps(reason: string): PropertyDescriptorMap {
  const value = () => {
    throw new TypeError(reason);
  };
  const names = [
    "step",
    "sleep",
    "waitForEvent",
    "waitUntil",
    "call",
    "map",
    "race",
    "renameStep",
    "dropStep",
    "reportProgress",
  ];
  const method = { value, writable: true, configurable: true };
  return Object.fromEntries(names.map((name) => [name, method]));
}
