// Runs the steps of one call of a handler.
//
// A handler can end while steps still run, as when one member of a `Promise.all` throws. Its job is
// answered only after them, so it never runs twice at once, and no request follows the answer.

import { rejectUnknown } from "./definitions.js";
import { openTransaction, type Transaction } from "./drivers.js";
import { milliseconds } from "./duration.js";
import { invalid, PostriderError } from "./errors.js";
import { parse } from "./json.js";
import { type Event, type EventFields, toEvent } from "./messages.js";
import { Discard, Suspended } from "./outcomes.js";
import { validated } from "./payloads.js";
import {
  checkedJson,
  checkedText,
  checkedTime,
  type LineId,
  type Request,
  type Requests,
} from "./requests.js";
import type { AwaitedType, StepOptions, WaitOptions } from "./steps.js";

const NAME_BYTES_MAX = 255;
const SUBJECT_BYTES_MAX = 1024;
const PROGRESS_BYTES_MAX = 1024;
/** The SQLSTATEs of results that the database would refuse after the next attempt too. */
const UNSTORABLE = /^(PR003|22...|54001)$/;

/** The call to which the steps belong. */
interface Owner {
  readonly id: LineId;
  readonly interruption: Error | undefined;
  readonly hasEnded: boolean;
  readonly isInTransaction: boolean;
  callHeld(tx: Transaction, call: string, input: object, opened?: string): Promise<unknown>;
}

/** A promise that tells when it is awaited. `await` calls `then` only in a subclass. */
class Watched<T> extends Promise<T> {
  onAwait: (() => void) | undefined;

  // biome-ignore lint/suspicious/noThenProperty: It is a promise.
  override then<A = T, B = never>(
    fulfilled?: ((value: T) => A | PromiseLike<A>) | null,
    rejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onAwait?.();
    return super.then(fulfilled, rejected);
  }
}

export class Checkpoints {
  suspension: Suspended | undefined;
  readonly #owner: Owner;
  readonly #requests: Requests;
  readonly #calls = new Set<Promise<unknown>>();
  readonly #runningNames = new Set<string>();
  #unsentProgress: string | undefined;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(owner: Owner, requests: Requests) {
    this.#owner = owner;
    this.#requests = requests;
  }

  step(name: string, work: () => unknown, options: StepOptions = {}): Promise<unknown> {
    return this.#named(name, async () => {
      const { connection, ...rest } = options;
      rejectUnknown(rest);
      if (typeof work !== "function") throw invalid("work", "must be a function, not its result");
      if ("connection" in options && !connection) throw invalid("connection", `is ${connection}`);
      const stored = await this.#ask({ type: "step", name });
      if (stored) return stored.output;
      const save = connection
        ? await this.#saverIn(connection, name)
        : (result: string) => this.#ask({ type: "save", name }, result);
      if (this.#owner.interruption) throw this.#owner.interruption;
      const result = resultJson(name, await work());
      await save(result);
      return parse(result);
    });
  }

  sleep(name: string, durationMs: number): Promise<void> {
    return this.#named(name, async () => {
      await this.#ask({ type: "sleep", name, delay_ms: milliseconds("durationMs", durationMs) });
    });
  }

  wait(
    name: string,
    of: AwaitedType,
    subject: string,
    options: WaitOptions,
  ): Promise<Event | null> {
    return this.#named(name, async () => {
      const { timeoutMs, since, ...rest } = { ...options };
      const delay_ms = milliseconds("timeoutMs", timeoutMs);
      rejectUnknown(rest);
      const type = typeof of === "string" ? { name: of, schema: undefined } : { ...of };
      const over = await this.#ask({
        type: "wait",
        name,
        delay_ms,
        event_type: checkedText("type", type.name, NAME_BYTES_MAX),
        subject: checkedText("subject", subject, SUBJECT_BYTES_MAX),
        since: since === undefined ? undefined : checkedTime("since", since),
      });
      const fields = over?.output as EventFields<unknown> | null;
      if (fields === null) return null;
      if (typeof fields.occurred_at !== "string") {
        throw invalid("name", `the stored result of \`${name}\` is no event; rename the wait`);
      }
      const event = toEvent(fields);
      if (type.schema) event.data = await validated(type.schema, event.data, "data");
      return event;
    });
  }

  /** Sends one report at a time, so that a loop which does not await them cannot flood the engine. */
  reportProgress(progress: unknown): Promise<void> {
    return this.#tracked(async () => {
      // The engine would wait for the handler's transaction, and the handler for the engine.
      if (this.#owner.isInTransaction) throw invalid("progress", "report it before `complete`");
      const isQueued = this.#unsentProgress !== undefined;
      this.#unsentProgress = checkedJson("progress", progress, PROGRESS_BYTES_MAX);
      const send = () => {
        const latest = this.#unsentProgress;
        this.#unsentProgress = undefined;
        return this.#ask({ type: "progress" }, latest);
      };
      if (!isQueued) this.#reported = this.#reported.then(send, send);
      await this.#reported;
    });
  }

  /** Waits for the calls that the handler has left behind, and returns their errors. */
  async drain(): Promise<unknown[]> {
    const ended = await Promise.allSettled(this.#calls);
    return [...new Set(ended.flatMap((each) => (each.status === "rejected" ? [each.reason] : [])))];
  }

  /** Starts a call. Its rejection counts as handled, because the handler may never get to await it. */
  #tracked<T>(start: () => Promise<T>): Promise<T> {
    const call = this.#owner.hasEnded
      ? Promise.reject(this.suspension ?? new Error("the handler has ended: await each step in it"))
      : start();
    const forget = () => this.#calls.delete(call);
    this.#calls.add(call);
    const watched = new Watched<T>((resolve) => resolve(call));
    // A failure stays for `drain` unless the handler gets it.
    watched.then(forget, () => {});
    watched.onAwait = () => call.catch(forget);
    return watched;
  }

  #named<T>(name: string, start: () => Promise<T>): Promise<T> {
    return this.#tracked(async () => {
      const halt = this.suspension ?? this.#owner.interruption;
      if (halt) throw halt;
      if (this.#runningNames.has(checkedText("name", name, NAME_BYTES_MAX))) {
        throw invalid("name", `\`${name}\` is already running; give each step its own name`);
      }
      this.#runningNames.add(name);
      return await start().finally(() => this.#runningNames.delete(name));
    });
  }

  /** Returns the reply if it is `finished`, and nothing if the step must run. */
  async #ask(request: Request, outputJson?: string): Promise<{ output: unknown } | undefined> {
    const reply = await this.#requests.ask(this.#owner.id, request, outputJson);
    if (reply.result === "failed") {
      throw reply.permanent ? new Discard(reply.error) : new PostriderError(reply.error);
    }
    if (reply.result === "suspended") {
      this.suspension ??= new Suspended(`the job is suspended in \`${request.name}\``);
      throw this.suspension;
    }
    return reply.result === "finished" ? reply : undefined;
  }

  /** Returns a function that stores a result in the transaction that is open now. */
  async #saverIn(tx: Transaction, name: string): Promise<(result: string) => Promise<unknown>> {
    const [transaction, began] = [await openTransaction(tx, "connection"), performance.now()];
    const call = `save_step(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input ->> 'name',
      (input ->> 'result')::jsonb, (input ->> 'duration')::interval)`;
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
