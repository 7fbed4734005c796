// The jobs and deliveries that an app's handlers receive.

import type { Database, DatabaseFields } from "../base/fleet.js";
import type { Rules } from "../base/strict.js";
import { BatchOf } from "../handlers/batch.js";
import { type JobLog, replaceLog } from "../handlers/job-log.js";
import type { Batch, Delivery, Job, Received } from "../handlers/messages.js";
import type { Transaction } from "../recording/drivers.js";
import { type Event, type EventFields, toEvent } from "../recording/events.js";
import type { Checkpoints } from "../steps/checkpoints.js";
import { stepKey } from "../steps/idempotency.js";
import type { Steps, WorkflowSteps } from "../steps/methods.js";
import type { LineId } from "../steps/requests.js";

/** The call of a handler, to which its job, delivery or batch passes everything on. */
interface Run {
  readonly database: Database;
  readonly controller: AbortController;
  readonly rules: Rules;
  readonly steps: Checkpoints;
  readonly checkpoints: Checkpoints | undefined;
  readonly log: JobLog | undefined;
  readonly firstVersion: number;
  readonly isSuspended: boolean;
  mayRenew: boolean;
  complete(tx: Transaction, output: unknown): Promise<void>;
  completeMany(tx: Transaction, ids: number[]): Promise<void>;
}

interface Completable {
  /**
   * Completes the job in your transaction, so that the transaction's writes happen exactly once.
   * Call it as the last statement, and commit before the handler returns. If the transaction does
   * not commit, the job is retried. No step or report of progress may come after it.
   *
   * Declare the handler with {@link Policy.completesInTransaction}.
   *
   * @example
   * ```ts
   * const options = { completesInTransaction: true };
   * app.subscription("ledger", orderPlaced, options, ({ event, complete }) =>
   *   knex.transaction(async (tx) => {
   *     await tx("ledger").insert({ amount: event.data.amount });
   *     await complete(tx);
   *   }),
   * );
   * ```
   * @param tx - An open transaction in the database that has the job.
   * @param output - A JSON value to store as the job's output. By default there is none. Another
   *   value that the handler returns afterwards comes too late, and is dropped with a warning.
   * @throws
   * - {@link StaleError} (`PR005`) if the job's lease was lost, so that another worker may have the
   *   job. The transaction then cannot commit.
   * - {@link InvalidError} if `tx` is not in a transaction, or leads to another database of a
   *   fleet.
   * - {@link TooLargeError} (`PR003`) if the output exceeds the payload limit.
   * - {@link Suspended} if a sleep or wait has ended this run.
   */
  readonly complete: (tx: Transaction, output?: unknown) => Promise<void>;
}

/**
 * An enqueued job as the handler of an {@link App} gets it: the fields of a {@link Job},
 * `complete`, and the {@link Steps}.
 *
 * The handler's parameter has the type `Received<RunningJob<T>>`, which adds the
 * {@link WorkflowSteps}, such as `call` and `map`, and makes the optional fields required. See
 * {@link Received}.
 * @typeParam T - The type of the arguments.
 * @category Handlers
 */
export interface RunningJob<T = unknown> extends Job<T>, Completable, Steps {
  /** The database that has the job. In a fleet, choose your connection by it. */
  readonly database: Database;

  /**
   * Whether a failure of this attempt discards the job.
   *
   * A run that stores a new step normally gives its job a full set of attempts again. It does not
   * once the handler has read this field as true, because it may already have undone its work.
   */
  isLastAttempt: boolean;
}

/**
 * The delivery of an event as the handler of an {@link App} gets it: the fields of a
 * {@link Delivery}, `complete`, and the {@link Steps}.
 *
 * The handler's parameter has the type `Received<RunningDelivery<T>>`, which adds the
 * {@link WorkflowSteps}, such as `call` and `map`, and makes most optional fields required. See
 * {@link Received}.
 * @typeParam T - The type of the event's payload.
 * @category Handlers
 */
export interface RunningDelivery<T = unknown> extends Delivery<T>, Completable, Steps {
  /** The database that has the job. In a fleet, choose your connection by it. */
  readonly database: Database;

  /**
   * Whether a failure of this attempt discards the job.
   *
   * A run that stores a new step normally gives its job a full set of attempts again. It does not
   * once the handler has read this field as true, because it may already have undone its work.
   */
  isLastAttempt: boolean;

  /** The name of the subscription that this delivery belongs to. */
  subscription: string;
}

/**
 * The deliveries that the handler of {@link App.batchSubscription} gets in one call: a
 * {@link Batch} with `complete`. The handler's parameter has the type `Received<RunningBatch<T>>`.
 * See {@link Received}.
 * @typeParam T - The type of the events' payloads.
 * @category Handlers
 */
export interface RunningBatch<T = unknown> extends Batch<T> {
  /**
   * The database that has all deliveries of the batch. In a fleet, choose your connection by it.
   */
  readonly database: Database;

  /**
   * Completes all deliveries that have neither failed nor are held back, in your transaction, so
   * that its writes happen exactly once. Call it as the last statement and after every `fail`, and
   * commit before the handler returns.
   * @param tx - An open transaction in the database that has the deliveries.
   * @throws
   * - {@link StaleError} (`PR005`) if the lease of any of them was lost. The transaction then
   *   cannot commit.
   * - {@link InvalidError} if `tx` is not in a transaction, or leads to another database of a
   *   fleet.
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
  /** Whether a failure of this last attempt may still be retried, since the job made progress. */
  can_renew?: boolean;
  first_version?: number;
  /** Whether an earlier run has asked for a step. */
  has_steps?: boolean;
  idempotency_key: string;
  /** Whether a rehearsal asks only if the payload can be read. */
  read_only?: boolean;
}

export interface JobLine extends Line, Pick<Job, "kind" | "tenant" | "key" | "arguments"> {
  type: "job";
  enqueued_at?: string;
  tick_at: string | null;
  headers?: Record<string, string>;
}

export interface DeliveryLine extends Line {
  type: "delivery";
  subscription: string;
  is_replay: boolean;
  replay_id: number | null;
  event: EventFields<unknown>;
}

export interface BatchLine
  extends Pick<Line, "id" | "job_id" | "database" | "token" | "read_only"> {
  type: "batch";
  subscription: string;
  deliveries: DeliveryLine[];
}

export type WorkLine = JobLine | DeliveryLine | BatchLine;

export function jobIdOf(line: Line | BatchLine): number {
  return line.job_id ?? (line.id as number);
}

export function jobIdOfDelivery(delivery: Delivery): number | undefined {
  if (delivery instanceof DeliveryOf) return DeliveryOf.jobIdOf(delivery);
  return delivery.batch instanceof RunningBatchOf ? delivery.batch.jobIdOf(delivery) : undefined;
}

export class RunningBatchOf extends BatchOf implements RunningBatch {
  readonly #run: Run;
  readonly #lines: ReadonlyMap<Delivery | undefined, Line>;

  constructor(line: BatchLine, run: Run, isPipelined = false) {
    super(line.subscription, line.deliveries, run.controller.signal, run.rules, isPipelined);
    this.#run = run;
    this.#lines = new Map(line.deliveries.map((each, index) => [this.all[index], each]));
  }

  get database(): Database {
    return this.#run.database;
  }

  idOf(delivery: Delivery): LineId {
    return (this.#lines.get(delivery) as Line).id;
  }

  jobIdOf(delivery: Delivery): number {
    return jobIdOf(this.#lines.get(delivery) as Line);
  }

  readonly complete = async (tx: Transaction): Promise<void> => {
    const ids = this.remaining().map((each) => this.jobIdOf(each));

    await this.#run.completeMany(tx, ids);
    this.isCompleted = true;
  };
}

/** A handler that has learnt that this attempt is the last may have compensated, so it must be. */
function renewUnlessRead(message: { isLastAttempt: boolean }, run: Run): void {
  let { isLastAttempt } = message;
  run.mayRenew = true;

  Object.defineProperty(message, "isLastAttempt", {
    get() {
      run.mayRenew = false;
      return isLastAttempt;
    },
    set(value: boolean) {
      isLastAttempt = value;
    },
  });
}

class MessageOf {
  readonly #run: Run;
  attempt: number;
  isLastAttempt: boolean;
  idempotencyKey: string;

  constructor(line: Line, run: Run) {
    this.#run = run;
    this.attempt = line.attempt;
    this.isLastAttempt = line.is_last_attempt;
    this.idempotencyKey = line.idempotency_key;

    if (line.can_renew) renewUnlessRead(this, run);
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

  get step(): Received<Steps>["step"] {
    return (...given: Parameters<Checkpoints["step"]>) =>
      this.#run.steps.step(...given) as Promise<never>;
  }

  get stepIdempotencyKey(): (name: string) => string {
    return (name) => stepKey(this.idempotencyKey, this.#run.checkpoints?.firstName(name) ?? name);
  }

  get firstVersion(): number {
    return this.#run.firstVersion;
  }

  get renameStep(): WorkflowSteps["renameStep"] {
    return (former, name) => this.#run.steps.renameStep(former, name);
  }

  get dropStep(): WorkflowSteps["dropStep"] {
    return (name) => this.#run.steps.dropStep(name);
  }

  get sleep(): Steps["sleep"] {
    return (...given) => this.#run.steps.sleep(...given);
  }

  get waitForEvent(): Received<Steps>["waitForEvent"] {
    return (...given: Parameters<Checkpoints["wait"]>) =>
      this.#run.steps.wait(...given) as Promise<never>;
  }

  get waitUntil(): Received<Steps>["waitUntil"] {
    return (...given: Parameters<Checkpoints["waitUntil"]>) =>
      this.#run.steps.waitUntil(...given) as Promise<never>;
  }

  get call(): WorkflowSteps["call"] {
    return (...given: Parameters<Checkpoints["call"]>) =>
      this.#run.steps.call(...given) as Promise<never>;
  }

  get map(): WorkflowSteps["map"] {
    return (...given: Parameters<Checkpoints["map"]>) =>
      this.#run.steps.map(...given) as Promise<never>;
  }

  get race(): WorkflowSteps["race"] {
    return (...given) => this.#run.steps.race(...given) as Promise<never>;
  }

  get reportProgress(): Steps["reportProgress"] {
    return (progress) => this.#run.steps.reportProgress(progress);
  }

  get log(): (value: unknown) => void {
    return (value) => this.#run.log?.append(value);
  }

  set log(value: unknown) {
    replaceLog(this, value);
  }

  get isSuspended(): boolean {
    return this.#run.isSuspended;
  }
}

export class JobOf extends MessageOf implements Received<RunningJob> {
  id: number;
  kind: string;
  arguments: unknown;
  tenant: string;
  key: string | null;
  headers: Record<string, string>;
  declare enqueuedAt: Date;
  tickAt: Date | null;

  constructor(line: JobLine, run: Run) {
    super(line, run);
    this.id = jobIdOf(line);
    this.kind = line.kind;
    this.arguments = line.arguments;
    this.tenant = line.tenant;
    this.key = line.key;
    this.headers = line.headers ?? {};
    if (line.enqueued_at) this.enqueuedAt = new Date(line.enqueued_at);
    this.tickAt = line.tick_at === null ? null : new Date(line.tick_at);
  }
}

export class DeliveryOf extends MessageOf implements Received<RunningDelivery> {
  readonly #jobId: number;
  subscription: string;
  event: Event;
  isReplay: boolean;
  replayId: number | null;

  constructor(line: DeliveryLine, run: Run) {
    super(line, run);
    this.#jobId = jobIdOf(line);
    this.subscription = line.subscription;
    this.event = toEvent(line.event);
    this.isReplay = line.is_replay;
    this.replayId = line.replay_id;
  }

  static jobIdOf(delivery: DeliveryOf): number {
    return delivery.#jobId;
  }
}
