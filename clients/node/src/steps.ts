// Steps as handlers see them.

import type { Transaction } from "./drivers.js";
import type { ExactNumber } from "./json.js";
import type { Event } from "./messages.js";
import type { StandardSchema } from "./payloads.js";

export interface StepOptions {
  /** Stores the result in this transaction, so that its writes happen exactly once. */
  connection?: Transaction;
}

export interface WaitOptions {
  /** Up to a year, from the first call with this name. */
  timeoutMs: number;
  /** Ignores events from before this time. */
  since?: Date | undefined;
}

/** An event type's name, or its definition from `App.event`. */
export type AwaitedType<Data = unknown> =
  string | { name: string; schema: StandardSchema<unknown, Data> | undefined };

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

export interface Steps {
  /**
   * Runs `work` and stores its result, or returns the result that an earlier run has stored. With
   * a `connection`, commit right afterwards.
   * @throws {Discard} if the result is not JSON, or is too large.
   */
  readonly step: <T>(
    name: string,
    work: () => T,
    options?: StepOptions,
  ) => Promise<Stored<Awaited<T>>>;
  /**
   * Returns once the time has passed since the first call with this name.
   * Until then it ends the run, and the handler will run again.
   * @throws {Suspended} unless a `catch` would get that, and nothing must be freed.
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
  /** Whether a sleep or wait has ended this run. The handler's outcome is then ignored. */
  readonly isSuspended: boolean;
}

/** Returns hidden methods that tell callers without types why a message has no steps. */
export function refusedSteps(reason: string): PropertyDescriptorMap {
  const value = () => {
    throw new TypeError(reason);
  };
  const names = ["step", "sleep", "waitForEvent", "reportProgress"] satisfies (keyof Steps)[];
  const method = { value, writable: true, configurable: true };
  return Object.fromEntries(names.map((name) => [name, method]));
}
