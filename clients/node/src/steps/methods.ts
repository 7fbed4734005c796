// Steps as handlers see them.

import type { ChildFailed } from "../base/outcomes.js";
import type { JobKind, OutputOf } from "../recording/definitions.js";
import type { Transaction } from "../recording/drivers.js";
import type { Event } from "../recording/events.js";
import type { JobOptions } from "../recording/recorder.js";
import type { ExactNumber } from "../values/json.js";
import type { StandardSchema } from "../values/payloads.js";

export interface StepOptions {
  /** Stores the result in this transaction, so that its writes happen exactly once. */
  connection?: Transaction;
  /** Gives the step up to 1,000 attempts of its own. After the last, it throws `StepFailed`. */
  maxAttempts?: number | undefined;
  /**
   * Aborts the job's `signal` when an attempt of the step takes longer. The step then has its own
   * attempts too, by default as many as its job's kind.
   */
  timeoutMs?: number | undefined;
}

export interface ConditionOptions {
  /** Up to a year, from the first call with this name. */
  timeoutMs: number;
  /** Also hears events that have no tenant. */
  withoutTenant?: boolean | undefined;
}

export interface WaitOptions extends ConditionOptions {
  /** A JSON path that the event must match, such as `$.data.amount > 100`. */
  filter?: string | undefined;
  /** Ignores events from before this time. */
  since?: Date | undefined;
}

export interface ChildOptions<Output = unknown>
  extends Pick<
    JobOptions,
    "key" | "priority" | "maxAttempts" | "delayMs" | "expiresAt" | "expiresAfterMs" | "headers"
  > {
  /** Lets the children go on when their parent is cancelled. */
  detached?: boolean | undefined;
  /** Parses each child's output, and so gives it a type. */
  output?: StandardSchema<unknown, Output> | undefined;
}

/** The results of `map`, in the order of its items. Read them before the handler ends. */
export interface Children<Output = unknown> extends AsyncIterable<Output | ChildFailed> {
  readonly length: number;
  /** How many children were discarded or cancelled. */
  readonly failed: number;
  /**
   * Reads all outputs into an array.
   * @throws {ChildFailed} for the first child that has failed.
   */
  outputs(): Promise<Output[]>;
}

/** A job kind's name, or its definition from `App.job`. */
export type ChildKind<Input = unknown> =
  string | { name: string; schema: StandardSchema<Input, unknown> | undefined };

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

type Truthy<T> = Exclude<T, false | 0 | "" | null | undefined>;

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

/** A value after its way through JSON: a `Date` is a string, and `undefined` is null. */
export type Stored<T> = unknown extends T ? T : T extends void ? null : Json<T>;

/** The branches of a race by their names. A branch's signal aborts when it has lost. */
export type Branches = Readonly<Record<string, (signal: AbortSignal) => unknown>>;

/** The branch that has won a race, and what it has returned. */
export type Winner<All extends Branches = Branches> = {
  [Name in keyof All]: {
    branch: `${Name & (string | number)}`;
    value: Awaited<ReturnType<All[Name]>>;
  };
}[keyof All];

export interface Steps {
  /**
   * Runs `work` and stores its result, or returns the result that an earlier run has stored. With
   * a `connection`, commit right afterwards.
   * @throws {Discard} if the result is not JSON, or is too large.
   * @throws {StepFailed} if the step has used up attempts of its own.
   */
  readonly step: <T>(
    name: string,
    work: () => T,
    options?: StepOptions,
  ) => Promise<Stored<Awaited<T>>>;
  /**
   * Returns once the time has passed since the first call with this name.
   * Until then it ends the run, and the handler will run again.
   * @throws {Suspended} which each `catch` must pass on.
   */
  readonly sleep: (name: string, durationMs: number) => Promise<void>;
  /**
   * Returns the oldest such event that the job has not had yet, or null after the timeout.
   * Until then it ends the run, as `sleep` does.
   */
  readonly waitForEvent: <Data = unknown>(
    name: string,
    type: AwaitedType<Data>,
    subject: string,
    options: WaitOptions,
  ) => Promise<Event<Data> | null>;
  /** Stores up to 1 KiB of JSON as the job's progress. Of calls that overlap, the last counts. */
  readonly reportProgress: (progress: unknown) => Promise<void>;
  /** Whether a `Suspended` has ended this run. The handler's outcome is then ignored. */
  readonly isSuspended: boolean;
}

/**
 * The further steps that `Received` adds to `Steps`, so that a test which builds a job by hand need
 * not supply them. Each wait ends the run until it is over.
 */
export interface WorkflowSteps {
  /** Returns the oldest event of up to 20 types or globs, or null after the timeout. */
  readonly waitForEvent: <const Types extends AwaitedTypes>(
    name: string,
    types: Types,
    subject: string,
    options: WaitOptions,
  ) => Promise<EventOf<Types extends readonly unknown[] ? Types[number] : Types> | null>;
  /**
   * Calls `check` now, and after each such event, until it returns a truthy value. Stores and
   * returns that value, or null after the timeout. With `strict`, an empty array is not truthy.
   */
  readonly waitUntil: <T>(
    name: string,
    check: () => T,
    types: AwaitedTypes,
    subject: string,
    options: ConditionOptions,
  ) => Promise<Stored<Truthy<Awaited<T>>> | null>;
  /**
   * Runs a job as a child, and returns its output.
   * @throws {ChildFailed} if it is discarded or cancelled.
   */
  readonly call: {
    <Kind, Input, Expected>(
      name: string,
      kind: Kind & JobKind<Input>,
      args: NoInfer<Input>,
      options?: WithoutSchema,
    ): Promise<OutputOf<Kind, Expected>>;
    <Output = unknown, Input = unknown>(
      name: string,
      kind: ChildKind<Input>,
      args: NoInfer<Input>,
      options?: ChildOptions<Output>,
    ): Promise<Output>;
  };
  /** Runs a child for each of up to 100,000 items, and returns when all have ended. */
  readonly map: {
    <Kind, Input, Expected>(
      name: string,
      kind: Kind & JobKind<Input>,
      items: Iterable<NoInfer<Input>>,
      options?: WithoutSchema,
    ): Promise<Children<OutputOf<Kind, Expected>>>;
    <Output = unknown, Input = unknown>(
      name: string,
      kind: ChildKind<Input>,
      items: Iterable<NoInfer<Input>>,
      options?: ChildOptions<Output>,
    ): Promise<Children<Output>>;
  };
  /**
   * Calls functions side by side, and returns the first that ends. A branch may use steps, sleeps,
   * waits, children and races. The winner's name is stored, and later runs call only that branch.
   * The waits of the others end, their children are cancelled, and their signals abort.
   * @throws the error of a branch. That wins only if its step or child has failed for good.
   */
  readonly race: <All extends Branches>(name: string, branches: All) => Promise<Winner<All>>;
  /** The version of the kind or subscription whose code began this job's steps. */
  readonly firstVersion: number;
  /**
   * Says that the step, wait or race `name` was called `former`. It keeps its result and its
   * idempotency key. Call this before the step and before reading its key, and raise the version.
   */
  readonly renameStep: (former: string, name: string) => void;
  /**
   * Says that the code no longer has a step, or has rolled back its transaction on purpose. An open
   * wait ends, and its children are cancelled.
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
