// Turns `result` and `follow` into requests for the follower, and its replies into values or errors.
//
// An invalid line would end the engine for all who wait, so what goes into a line is checked first.

import { DAY, milliseconds } from "../base/duration.js";
import {
  EngineError,
  InvalidError,
  invalid,
  JobFailedError,
  JobNotFoundError,
  OutputLostError,
  type PostriderError,
  rejectUnknown,
  SchemaError,
  WaitTimeoutError,
} from "../base/errors.js";
import {
  type Following,
  type FollowOptions,
  type LogEntry,
  type LogEntryFields,
  type ResultOptions,
  toLogEntry,
} from "../recording/following.js";
import { checkedText, NAME_BYTES_MAX } from "../steps/requests.js";
import { parse } from "../values/json.js";
import { type Asker, askFollower } from "./follower.js";

const RESULT_TIMEOUT_MS = 30_000;
const ENTRY_TIMEOUT_MS = 300_000;
const ENTRY_NUMBER_MAX = 2 ** 31 - 1;
/** Far above any real tenant or URL. */
const TEXT_BYTES_MAX = 65_536;

const BY_CODE: Record<string, typeof PostriderError> = {
  not_found: JobNotFoundError,
  output_lost: OutputLostError,
  invalid: InvalidError,
  schema: SchemaError,
};

interface Finished {
  result: "finished";
  state: "completed" | "discarded" | "cancelled";
  output: unknown;
  error: string | null;
  reason?: JobFailedError["reason"];
}

interface Entries {
  result: "entries";
  is_last: boolean;
  entries: LogEntryFields[];
}

type Unanswered =
  | { result: "timed_out" }
  | { result: "failed"; code: string; message: string; hint: string | null };

export class FollowingOf implements Following {
  readonly #asker: Asker;

  constructor(asker: Asker) {
    this.#asker = asker;
  }

  async result(kind: string, id: number, options: ResultOptions = {}): Promise<unknown> {
    const { job, timeoutMs, signal } = checked(kind, id, options, RESULT_TIMEOUT_MS);

    const reply = await this.#ask<Finished>({ type: "await", ...job }, timeoutMs, signal);
    if (!reply) throw timedOut(`job ${id} of ${kind} has not ended within ${timeoutMs} ms`);

    if (reply.state === "completed") return reply.output;
    throw new JobFailedError(kind, id, reply.state, reply.error, reply.reason);
  }

  /** Not a generator itself, so that a mistake throws before a response has begun. */
  follow(kind: string, id: number, options: FollowOptions = {}): AsyncIterableIterator<LogEntry> {
    const { after = 0, ...rest } = options;
    if (!Number.isInteger(after) || after < 0 || after > ENTRY_NUMBER_MAX) {
      throw invalid("after", `must be 0 or the \`number\` of an entry, got ${shown(after)}`);
    }

    return this.#entries(checked(kind, id, rest, ENTRY_TIMEOUT_MS), after);
  }

  async *#entries(wait: ReturnType<typeof checked>, from: number): AsyncIterableIterator<LogEntry> {
    const { job, timeoutMs, signal } = wait;

    for (let after = from; ;) {
      const reply = await this.#ask<Entries>(
        { type: "read_log", ...job, after },
        timeoutMs,
        signal,
      );
      if (!reply) {
        throw timedOut(`job ${job.job_id} of ${job.kind} has logged nothing for ${timeoutMs} ms`);
      }

      for (const fields of reply.entries) {
        signal?.throwIfAborted();
        after = fields.number;
        yield toLogEntry(fields);
      }
      if (reply.is_last) return;
    }
  }

  /** Returns nothing after the timeout. */
  async #ask<Reply extends Finished | Entries>(
    request: object,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Reply | undefined> {
    signal?.throwIfAborted();

    const answer = await askFollower(this.#asker, request, timeoutMs, signal).catch((error) => {
      signal?.throwIfAborted();

      // Many waits share the error, and another copy of the package may have made it.
      const { message, code, hint, cause } = error as EngineError;
      const [problem = ""] = message.split("\nhint: ");
      throw new EngineError(problem, { code, hint, ...(cause ? { cause } : {}) });
    });

    const reply = parse(answer.line) as Finished | Entries | Unanswered;
    if (reply.result === "timed_out") return undefined;
    if (reply.result !== "failed") return reply as Reply;

    const Kind = BY_CODE[reply.code] ?? EngineError;
    const details = { code: reply.code, hint: reply.hint ?? undefined };
    throw new Kind(reply.message, answer.cause ? { ...details, cause: answer.cause } : details);
  }
}

function checked(kind: string, id: number, options: ResultOptions, defaultTimeoutMs: number) {
  const { tenant = "", timeoutMs = defaultTimeoutMs, signal, database, ...rest } = options;
  rejectUnknown(rest);

  if (!Number.isSafeInteger(id)) {
    throw invalid("id", `must be a whole number, as in \`enqueued.id\`, got ${shown(id)}`);
  }
  if (signal !== undefined && typeof signal?.throwIfAborted !== "function") {
    throw invalid("signal", "must be an AbortSignal, such as `controller.signal`");
  }

  const job = {
    job_id: id,
    kind: checkedText("kind", kind, NAME_BYTES_MAX),
    tenant: tenant === "" ? "" : checkedText("tenant", tenant, TEXT_BYTES_MAX),
    database:
      database === undefined ? undefined : checkedText("database", database, TEXT_BYTES_MAX),
  };
  return { job, timeoutMs: milliseconds("timeoutMs", timeoutMs, 0, DAY), signal };
}

function shown(value: unknown): string {
  return typeof value === "number" || value === null
    ? `${value}`
    : `a value of type ${typeof value}`;
}

function timedOut(message: string): WaitTimeoutError {
  const hint = "The job is not cancelled. Wait again, and check that a worker handles its kind.";
  return new WaitTimeoutError(message, { hint });
}
