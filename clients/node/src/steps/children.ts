// The jobs that `call` and `map` send to the engine, and the results that they read from it.
//
// Both go in parts, so that no line holds them all. A run whose children exist already checks and
// sends only the first part.

import { InvalidError, invalid, rejectUnknown } from "../base/errors.js";
import { ChildFailed, Discard } from "../base/outcomes.js";
import type { Rules } from "../base/strict.js";
import { elements } from "../recording/recorder.js";
import { checkSchema, type StandardSchema, toStore, validated } from "../values/payloads.js";
import type { ChildKind, ChildOptions, Children } from "./methods.js";
import { checkedFlag, checkedJson, checkedText, NAME_BYTES_MAX, type Request } from "./requests.js";

const CHILDREN_MAX = 100_000;
const PART_JOBS_MAX = 1_000;
const PART_BYTES_MAX = 4 * 1024 * 1024;

/** One request, with the JSON of its jobs. */
export interface Part {
  request: Request;
  jobsJson: string;
}

/** Checks the options at once, and each item when its part is due. */
export function partsOf(
  kind: ChildKind,
  items: Iterable<unknown>,
  options: ChildOptions,
  rules: Rules,
): AsyncIterable<Part> {
  const { detached, output, key, priority, maxAttempts, delayMs, headers, ...more } = options;
  const { expiresAt, expiresAfterMs, ...rest } = more;
  rejectUnknown(rest);
  checkSchema("output", output);

  const { name, schema } = typeof kind === "string" ? { name: kind } : { ...kind };
  const given = Object.entries({
    key,
    priority,
    maxAttempts,
    delayMs,
    expiresAt,
    expiresAfterMs,
    headers,
  });
  const [common] = elements(
    [{ ...Object.fromEntries(given), kind: checkedText("kind", name, NAME_BYTES_MAX) }],
    rules,
  );

  const write = async (item: unknown) => {
    const [stored] = await toStore(schema, [item], "arguments", rules);
    return checkedJson("arguments", { ...common, arguments: stored }, rules);
  };

  const request: Request = { type: "children", detached: checkedFlag("detached", detached) };
  return divided(request, checkedItems(items), write);
}

function checkedItems(items: Iterable<unknown>): unknown[] {
  if (typeof items !== "object" || typeof items?.[Symbol.iterator] !== "function") {
    throw invalid("items", "must be an array or another iterable, with each child's arguments");
  }

  const all: unknown[] = [];
  for (const item of items) {
    if (all.push(item) > CHILDREN_MAX) {
      throw new Discard(`items: must be at most ${CHILDREN_MAX}; give each child several`);
    }
  }

  return all;
}

async function* divided(
  request: Request,
  items: unknown[],
  write: (item: unknown) => Promise<string>,
): AsyncIterable<Part> {
  let jobs: string[] = [];
  let bytes = 0;
  let from = 0;

  for (const item of items) {
    const job = await write(item);
    const size = Buffer.byteLength(job);

    if (jobs.length === PART_JOBS_MAX || (jobs.length > 0 && bytes + size > PART_BYTES_MAX)) {
      yield { request: { ...request, from, more: true }, jobsJson: `[${jobs}]` };
      from += jobs.length;
      jobs = [];
      bytes = 0;
    }

    jobs.push(job);
    bytes += size;
  }

  yield { request: { ...request, from }, jobsJson: `[${jobs}]` };
}

/** The run from which a step's children are read. */
interface Reader {
  ask(request: Request): Promise<unknown>;
  /** Makes a read a call of the run, so that no request follows the job's answer. */
  track<T>(read: () => Promise<T>): Promise<T>;
}

type Entry = { job_id: number; output?: unknown; error?: string; erased?: boolean };

export class ChildrenOf implements Children {
  readonly length: number;
  readonly failed: number;

  readonly #name: string;
  readonly #schema: StandardSchema | undefined;
  readonly #reader: Reader;

  constructor(name: string, stored: unknown, schema: StandardSchema | undefined, reader: Reader) {
    const { total, failed } = Object(stored);
    if (typeof total !== "number" || typeof failed !== "number") {
      throw invalid("name", `the stored result of \`${name}\` has no children; rename the step`);
    }

    this.length = total;
    this.failed = failed;
    this.#name = name;
    this.#schema = schema;
    this.#reader = reader;
  }

  async *[Symbol.asyncIterator](): AsyncIterator<unknown> {
    for (let from = 0; from < this.length;) {
      const page = await this.#reader.track(() => this.#page(from));
      from += page.length;
      yield* page;
    }
  }

  outputs(): Promise<unknown[]> {
    return this.#reader.track(() => this.readOutputs());
  }

  /** Reads all outputs within a call that the run tracks already. */
  async readOutputs(): Promise<unknown[]> {
    const outputs: unknown[] = [];

    while (outputs.length < this.length) {
      for (const result of await this.#page(outputs.length)) {
        if (result instanceof ChildFailed) throw result;
        outputs.push(result);
      }
    }

    return outputs;
  }

  async #page(from: number): Promise<unknown[]> {
    const name = this.#name;
    const entries = (await this.#reader.ask({ type: "results", name, from })) as Entry[];
    if (entries.length === 0) {
      throw new Error(`\`${name}\` has only ${from} results for its ${this.length} children`);
    }

    const read = ({ job_id, output = null, error, erased }: Entry) => {
      if (typeof error === "string") return new ChildFailed(name, error, job_id);

      // An erased child has succeeded, whatever the schema of its output allows.
      if (!this.#schema || erased) return output;

      return validated(this.#schema, output, "output").catch((problem) => {
        throw output === null && problem instanceof InvalidError ? noOutput(job_id) : problem;
      });
    };

    return Promise.all(entries.map(read));
  }
}

function noOutput(jobId: number): InvalidError {
  const message = `output: job ${jobId} has completed without one, but the schema needs one`;
  const hint = "If its handler calls `complete`, it must give the output to that call.";
  return new InvalidError(message, { field: "output", hint });
}
