// The jobs and deliveries that an app's handlers receive.

import { BatchOf } from "./batch.js";
import { Checkpoints } from "./checkpoints.js";
import { runInTransaction, type Transaction } from "./drivers.js";
import { type Database, type DatabaseFields, onlyInDatabase, toDatabase } from "./fleet.js";
import {
  type Batch,
  type Delivery,
  type Event,
  type EventFields,
  type Job,
  toEvent,
} from "./messages.js";
import { Interrupted } from "./outcomes.js";
import { completedOutput } from "./report.js";
import type { LineId, Requests } from "./requests.js";
import type { Steps } from "./steps.js";

interface Completable {
  /**
   * Completes the job in the transaction, so that its writes happen exactly once. Call this last,
   * and commit before the handler returns.
   * @throws {StaleError} if the job's lease was lost. The transaction then cannot commit.
   * @throws {Suspended} if a sleep or wait has ended this run.
   */
  readonly complete: (tx: Transaction, output?: unknown) => Promise<void>;
}

export interface RunningJob<T = unknown> extends Job<T>, Completable, Steps {
  readonly database: Database;
  isLastAttempt: boolean;
}

export interface RunningDelivery<T = unknown> extends Delivery<T>, Completable, Steps {
  readonly database: Database;
  isLastAttempt: boolean;
  subscription: string;
}

export interface RunningBatch<T = unknown> extends Batch<T> {
  readonly database: Database;
  /**
   * Completes the deliveries that have not failed, in the transaction. Call this last, and commit
   * before the handler returns.
   * @throws {StaleError} if the lease was lost. The transaction then cannot commit.
   */
  readonly complete: (tx: Transaction) => Promise<void>;
}

interface Line {
  id: LineId;
  /** Only in a fleet, like `database`. */
  job_id?: number;
  database?: DatabaseFields;
  token: string;
  attempt: number;
  is_last_attempt: boolean;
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

export interface BatchLine extends Pick<Line, "id" | "job_id" | "database" | "token"> {
  type: "batch";
  subscription: string;
  deliveries: DeliveryLine[];
}

function jobIdOf(line: Line | BatchLine): number {
  return line.job_id ?? (line.id as number);
}

/** One call of a handler, as the worker sees it. */
export class Run {
  readonly id: LineId;
  readonly name: string;
  readonly message: Job | Delivery;
  readonly batch: RunningBatchOf | undefined;
  readonly #line: Line | BatchLine;
  readonly #schema: string;
  readonly #mainUrl: string;
  #database: Database | undefined;
  readonly #requests: Requests;
  /** Made on demand, because it costs more than the rest of a short job. */
  #controller: AbortController | undefined;
  /** Made by the first step. */
  checkpoints: Checkpoints | undefined;
  interruption: Interrupted | undefined;
  /** Whether the handler and its hooks have ended. */
  hasEnded = false;
  isInTransaction = false;

  constructor(
    line: JobLine | DeliveryLine | BatchLine,
    schema: string,
    mainUrl: string,
    requests: Requests,
  ) {
    this.id = line.id;
    this.name = line.type === "job" ? line.kind : line.subscription;
    if (line.type === "batch") {
      this.batch = new RunningBatchOf(line, this);
      this.message = this.batch.first;
    } else {
      this.message = line.type === "job" ? new JobOf(line, this) : new DeliveryOf(line, this);
    }
    this.#line = line;
    this.#schema = schema;
    this.#mainUrl = mainUrl;
    this.#requests = requests;
  }

  get database(): Database {
    this.#database ??= toDatabase(this.#line.database, this.#mainUrl);
    return this.#database;
  }

  get controller(): AbortController {
    this.#controller ??= new AbortController();
    return this.#controller;
  }

  get steps(): Checkpoints {
    this.checkpoints ??= new Checkpoints(this, this.#requests);
    return this.checkpoints;
  }

  interrupt(reason: string): void {
    this.interruption ??= new Interrupted(reason);
    this.controller.abort(this.interruption);
  }

  async complete(tx: Transaction, output: unknown): Promise<void> {
    if (this.checkpoints?.suspension) throw this.checkpoints.suspension;
    const call = `complete(
      (input ->> 'id')::bigint, (input ->> 'token')::bigint, input -> 'output')`;
    await this.callHeld(tx, call, { output: completedOutput(output) });
    this.isInTransaction = true;
  }

  async completeMany(tx: Transaction, ids: number[]): Promise<void> {
    const call = `complete_many(
      array(select jsonb_array_elements_text(input -> 'ids')::bigint), (input ->> 'token')::bigint)`;
    await this.callHeld(tx, call, { ids });
    this.isInTransaction = true;
  }

  /** Calls a SQL function in the job's database. Its input also has the job's `id` and `token`. */
  callHeld(tx: Transaction, call: string, input: object, opened?: string): Promise<unknown> {
    const { token, database } = this.#line;
    const plain = `(select true from ${this.#schema}.${call})`;
    const expression = database ? onlyInDatabase(this.#schema, plain) : plain;
    const held = { id: jobIdOf(this.#line), token, database: database?.name };
    return runInTransaction(tx, expression, { ...input, ...held }, opened);
  }

  toString(): string {
    const more = this.batch ? this.batch.all.length - 1 : 0;
    return `job ${this.id} of ${this.name}${more > 0 ? ` with ${more} more` : ""}`;
  }
}

export class RunningBatchOf extends BatchOf implements RunningBatch {
  readonly #run: Run;
  readonly #lines: ReadonlyMap<Delivery | undefined, Line>;

  constructor(line: BatchLine, run: Run) {
    super(line.subscription, line.deliveries, run.controller.signal);
    this.#run = run;
    this.#lines = new Map(line.deliveries.map((each, index) => [this.all[index], each]));
  }

  get database(): Database {
    return this.#run.database;
  }

  idOf(delivery: Delivery): LineId {
    return (this.#lines.get(delivery) as Line).id;
  }

  readonly complete = async (tx: Transaction): Promise<void> => {
    const ids = this.all
      .filter((each) => !this.failures.has(each))
      .map((each) => jobIdOf(this.#lines.get(each) as Line));
    await this.#run.completeMany(tx, ids);
    this.isCompleted = true;
  };
}

class MessageOf {
  readonly #run: Run;
  attempt: number;
  isLastAttempt: boolean;

  constructor(line: Line, run: Run) {
    this.#run = run;
    this.attempt = line.attempt;
    this.isLastAttempt = line.is_last_attempt;
  }

  get database(): Database {
    return this.#run.database;
  }

  get signal(): AbortSignal {
    return this.#run.controller.signal;
  }

  get complete(): Completable["complete"] {
    return (tx, output) => this.#run.complete(tx, output);
  }

  get step(): Steps["step"] {
    return (...given) => this.#run.steps.step(...given) as Promise<never>;
  }

  get sleep(): Steps["sleep"] {
    return (...given) => this.#run.steps.sleep(...given);
  }

  get waitForEvent(): Steps["waitForEvent"] {
    return (...given) => this.#run.steps.wait(...given) as Promise<never>;
  }

  get reportProgress(): Steps["reportProgress"] {
    return (progress) => this.#run.steps.reportProgress(progress);
  }

  get isSuspended(): boolean {
    return this.#run.checkpoints?.suspension !== undefined;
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
    this.id = jobIdOf(line);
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
