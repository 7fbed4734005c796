// The jobs and deliveries that an app's handlers receive.

import { runInTransaction, type Transaction } from "./drivers.js";
import { type Delivery, type Event, type EventFields, type Job, toEvent } from "./messages.js";
import { Interrupted } from "./outcomes.js";

interface Completable {
  /**
   * Completes the job in the transaction, so that its writes happen exactly once. Call this last,
   * and commit before the handler returns.
   * @throws {StaleError} if the job's lease was lost. The transaction then cannot commit.
   */
  readonly complete: (tx: Transaction, output?: unknown) => Promise<void>;
}

export interface RunningJob<T = unknown> extends Job<T>, Completable {}

export interface RunningDelivery<T = unknown> extends Delivery<T>, Completable {
  subscription: string;
}

interface Line {
  id: number;
  token: string;
  attempt: number;
}

export interface JobLine extends Line, Pick<Job, "kind" | "tenant" | "key" | "arguments"> {
  type: "job";
  tick_at: string | null;
}

export interface DeliveryLine extends Line {
  type: "delivery";
  subscription: string;
  is_replay: boolean;
  replay_id: number | null;
  event: EventFields<unknown>;
}

/** One attempt, as the worker sees it. */
export class Run {
  readonly id: number;
  readonly name: string;
  readonly message: RunningJob | RunningDelivery;
  readonly #token: string;
  readonly #schema: string;
  /** Made on demand, because it costs more than the rest of a short job. */
  #controller: AbortController | undefined;
  isInterrupted = false;
  isInTransaction = false;

  constructor(line: JobLine | DeliveryLine, schema: string) {
    this.id = line.id;
    this.name = line.type === "job" ? line.kind : line.subscription;
    this.message = line.type === "job" ? new JobOf(line, this) : new DeliveryOf(line, this);
    this.#token = line.token;
    this.#schema = schema;
  }

  get controller(): AbortController {
    this.#controller ??= new AbortController();
    return this.#controller;
  }

  interrupt(reason: string): void {
    this.isInterrupted = true;
    this.controller.abort(new Interrupted(reason));
  }

  async complete(tx: Transaction, output: unknown): Promise<void> {
    const call = `${this.#schema}.complete(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input -> 'output')`;
    const input = { id: this.id, token: this.#token, output: output ?? undefined };
    await runInTransaction(tx, `(select true from ${call})`, input);
    this.isInTransaction = true;
  }

  toString(): string {
    return `job ${this.id} of ${this.name}`;
  }
}

class MessageOf {
  readonly #run: Run;
  attempt: number;

  constructor(line: Line, run: Run) {
    this.#run = run;
    this.attempt = line.attempt;
  }

  get signal(): AbortSignal {
    return this.#run.controller.signal;
  }

  get complete(): Completable["complete"] {
    return (tx, output) => this.#run.complete(tx, output);
  }
}

class JobOf extends MessageOf implements RunningJob {
  id: number;
  kind: string;
  arguments: unknown;
  tenant: string;
  key: string | null;
  tickAt: Date | null;

  constructor(line: JobLine, run: Run) {
    super(line, run);
    this.id = line.id;
    this.kind = line.kind;
    this.arguments = line.arguments;
    this.tenant = line.tenant;
    this.key = line.key;
    this.tickAt = line.tick_at === null ? null : new Date(line.tick_at);
  }
}

class DeliveryOf extends MessageOf implements RunningDelivery {
  subscription: string;
  event: Event;
  isReplay: boolean;
  replayId: number | null;

  constructor(line: DeliveryLine, run: Run) {
    super(line, run);
    this.subscription = line.subscription;
    this.event = toEvent(line.event);
    this.isReplay = line.is_replay;
    this.replayId = line.replay_id;
  }
}
