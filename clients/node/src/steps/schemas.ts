// Steps and conditions whose results a schema parses.

import { type StandardSchema, validated } from "../values/payloads.js";
import type { AwaitedTypes, ConditionOptions, StepOptions, Stored, Truthy } from "./methods.js";

type TypesOf<Schema> =
  Schema extends StandardSchema<infer Input, infer Output>
    ? { input: Input; output: Output }
    : never;

/**
 * The values whose JSON can have the shape of a schema's input. Literals and tuples are widened,
 * because the compiler widens them in a function's result before it knows the schema.
 */
type Fitting<Input> = unknown extends Input
  ? unknown
  : Input extends string
    ? string | { toJSON(): string }
    : Input extends number | bigint
      ? number | bigint
      : Input extends boolean
        ? boolean
        : Input extends null
          ? // biome-ignore lint/suspicious/noConfusingVoidType: A result of nothing becomes null.
            null | void
          : Input extends Date
            ? Date | string
            : Input extends readonly (infer Item)[]
              ? readonly Fitting<Item>[]
              : Input extends object
                ? FittingFields<Input> | { toJSON(): FittingFields<Input> }
                : Input;

/** Leaves out an index signature, which no interface would fit. */
type FittingFields<Input> = {
  [Key in keyof Input as string extends Key ? never : Key]: Fitting<Input[Key]>;
};

type Work<Result> = () => Result | PromiseLike<Result>;

/**
 * The option `output` of `step` and `waitUntil`, which gives their result a schema. The handler of
 * an {@link App} finds these forms on its job or delivery. {@link Received} adds them to the type,
 * so that a test which builds a job by hand need not supply them.
 * @category Workflows
 */
export interface StepsWithSchema {
  /** Runs `work` and stores its result, or returns the result that an earlier run has stored. */
  readonly step: {
    /**
     * Runs `work` and stores its result, or returns the result that an earlier run has stored. The
     * result passes through JSON on the first run too, so a `Date` becomes a string, unless you
     * give a schema as `output`.
     *
     * A step runs at least once, so give other systems {@link Job.stepIdempotencyKey}.
     * {@link Steps.step} has all rules and errors.
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     */
    <T>(
      name: string,
      work: () => T,
      options?: StepOptions & { output?: undefined },
    ): Promise<Stored<Awaited<T>>>;

    /**
     * Runs a step as {@link Steps.step} does, and returns its result as the schema `output` parses
     * it. What is stored is the JSON of the work's own result, and the schema parses that in every
     * run, also in the first. So it can restore a `Date`, or convert what earlier code has stored.
     *
     * The compiler checks that the work's result has the shape of the schema's input. A result that
     * does not fit is stored all the same, so the work is not repeated, and a corrected schema can
     * read it. To repeat the work after a bad answer of another system, check that inside `work`.
     *
     * @example
     * ```ts
     * const output = z.object({ id: z.string(), paidAt: z.coerce.date() });
     * const { paidAt } = await job.step("charge", () => payments.charge(orderId), { output });
     * ```
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @typeParam T - The type of the schema, which the compiler infers.
     * @throws
     * - {@link InvalidError} if the result does not fit the schema. That uses an attempt of the
     *   job, and none of the step's own.
     * - The errors of {@link Steps.step}.
     */
    <T>(
      name: string,
      work: Work<Fitting<TypesOf<T>["input"]>>,
      options: StepOptions & { output: T & StandardSchema },
    ): Promise<TypesOf<T>["output"]>;
  };

  /** Waits until a condition is met, and returns the value that shows it. */
  readonly waitUntil: {
    /**
     * Waits until a condition is met. It calls `check` at once, and again after each event of these
     * types about the subject. It stores and returns the first truthy value, or null after the
     * timeout. {@link WorkflowSteps.waitUntil} has all rules and errors.
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     */
    <T>(
      name: string,
      check: () => T,
      types: AwaitedTypes,
      subject: string,
      options: ConditionOptions & { output?: undefined },
    ): Promise<Stored<Truthy<Awaited<T>>> | null>;

    /**
     * Waits as {@link WorkflowSteps.waitUntil} does, and returns the stored value as the schema
     * `output` parses it in every run. The null after the timeout is not parsed. The schema does
     * not decide whether the condition is met: a truthy value ends the wait, also if it does not
     * fit.
     * @param name - The name under which the result is stored, of 1 to 255 bytes. Each step, sleep
     *   and wait of a job needs its own.
     * @typeParam T - The type of the schema, which the compiler infers.
     * @throws
     * - {@link InvalidError} if the value does not fit the schema.
     * - The errors of {@link WorkflowSteps.waitUntil}.
     */
    <T>(
      name: string,
      check: Work<Fitting<TypesOf<T>["input"]> | false | 0 | "" | null | undefined>,
      types: AwaitedTypes,
      subject: string,
      options: ConditionOptions & { output: T & StandardSchema },
    ): Promise<TypesOf<T>["output"] | null>;
  };
}

export interface OutputOption {
  output?: StandardSchema | undefined;
}

/** Parses a result that is stored already, so that a wrong schema does not repeat the work. */
export function parsedResult(
  name: string,
  schema: StandardSchema,
  result: unknown,
): Promise<unknown> {
  return validated(schema, result, `step \`${name}\`: result`);
}
