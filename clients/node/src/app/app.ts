// An application's jobs, events and handlers, and the worker that runs them.

import { Console } from "node:console";
import { hostname } from "node:os";
import { isGeneratorFunction } from "node:util/types";
import { DAY, milliseconds } from "../base/duration.js";
import { invalid, rejectUnknown } from "../base/errors.js";
import { checkFleet, type Fleet, fleetOfEnvironment } from "../base/fleet.js";
import { Rules, strictOfEnvironment } from "../base/strict.js";
import { checkBatch } from "../handlers/batch.js";
import { flushHooks } from "../handlers/hooks.js";
import type { Hook, Received } from "../handlers/messages.js";
import { SentryReporter, type SentrySdk } from "../handlers/sentry.js";
import { runUntilSignal } from "../handlers/signals.js";
import { EventType, JobKind } from "../recording/definitions.js";
import { Recorder } from "../recording/recorder.js";
import type { Stored } from "../steps/methods.js";
import { stringifyStrictly } from "../values/json.js";
import { checkSchema, type StandardSchema, toStore, validated } from "../values/payloads.js";
import type { Logger } from "../values/report.js";
import {
  declaration,
  type ForwardOptions,
  type KindOptions,
  type PeriodicOptions,
  type Source,
  type SubscriptionOptions,
  subscribed,
  type TimerOptions,
  type TypeOptions,
  timerOf,
  type WatchOptions,
} from "./declarations.js";
import { FollowingOf } from "./following.js";
import type { PasswordCallback } from "./passwords.js";
import type { Target } from "./program.js";
import {
  jobIdOfDelivery,
  type RunningBatch,
  type RunningBatchOf,
  type RunningDelivery,
  type RunningJob,
} from "./received.js";
import { type Rehearsal, toRehearsal } from "./rehearsal.js";
import { takeOver } from "./reloads.js";
import { Control, exitSoon, namesOfRunning, type Role } from "./role.js";
import { type Handler, loadSourceReader } from "./run.js";
import type { RunOnceOptions, RunOptions, StartOptions } from "./run-options.js";
import { type RunReport, toRunReport } from "./run-report.js";
import { Session, type Work } from "./session.js";
import { StartedWorker } from "./started.js";

const SILENT: Logger = { warn() {}, error() {} };
const GRACE_MS = 20_000;
const HEALTH_EVERY_MS = 1_000;

/**
 * The options of {@link App}. Set `strict: true` in every new app.
 * @category Apps and workers
 */
export interface AppOptions<Strict extends boolean = boolean> {
  /**
   * The name of the app. Programs with one name count as versions of one app: if one app version
   * has declared a job kind and the next does not, that kind is reported as dropped.
   * {@link App.start} also needs a name to replace the app's earlier worker after a hot reload.
   *
   * By default the app has no name. Programs then count as one app if they share a handler.
   */
  name?: string | undefined;

  /**
   * The connection string of the database. The engine opens its own connections with it. Calls that
   * take a transaction, such as `enqueue`, use your connection instead.
   * @defaultValue The environment variable `DATABASE_URL`
   */
  databaseUrl?: string | undefined;

  /**
   * A function that gives the engine the password for new connections, for example a short-lived
   * IAM token. It is called only if the URL has no password. By default there is none.
   */
  password?: PasswordCallback | undefined;

  /**
   * The PostgreSQL schema that has Postrider's tables and functions. Its name has 1 to 63 bytes.
   * @defaultValue The environment variable `POSTRIDER_SCHEMA`, or else `"postrider"`
   */
  schema?: string | undefined;

  /**
   * Further databases that the app's workers serve. `job.database` then says which one has a job.
   * By default, the environment variables that begin with `POSTRIDER_FLEET` name the fleet. Without
   * those, the app serves one database.
   */
  fleet?: Fleet | undefined;

  /**
   * Turns on the rules that programs for earlier releases cannot keep. Set it in every new app. For
   * example, a strict app refuses a payload of which JSON would lose a part, always throws
   * {@link Suspended} from a sleep, and holds a job whose code skips a stored step. Without it, the
   * log warns of most places where these rules would make a difference.
   *
   * With the literal `true`, the app is an `App<true>`, whose job kinds have exact output types.
   * @defaultValue True if the environment variable `POSTRIDER_STRICT` is `1` or `true`, and
   *   otherwise false
   */
  strict?: Strict | undefined;

  /**
   * Lets this code go on with a job that a higher `version` has continued, once no worker with that
   * version runs any more. Otherwise such a job is held.
   * @defaultValue True if the environment variable `POSTRIDER_CONTINUE_AFTER_ROLLBACK` is `1` or
   *   `true`, and otherwise false
   */
  continueAfterRollback?: boolean | undefined;

  /**
   * Gets the library's own messages, such as the errors of handlers. The engine always writes its
   * messages to standard error.
   * @defaultValue A console that writes to standard error
   */
  logger?: Logger;

  /**
   * The Sentry SDK, from `import * as Sentry from "@sentry/node"`. Each handler then runs in a
   * Sentry scope of its own, and each failed attempt is reported as one event. By default nothing
   * is reported.
   */
  sentry?: SentrySdk | undefined;
}

type DataOf<S, OfGlobs> = S extends { schema: StandardSchema<unknown, infer Data> | undefined }
  ? Data
  : OfGlobs;
/** A handler that returns nothing can still give `complete` an output. */
// biome-ignore lint/suspicious/noConfusingVoidType: It is a function's result.
type Returned<Result> = [Awaited<Result>] extends [void] ? unknown : Stored<Awaited<Result>>;
/** Without `strict`, kinds with different outputs can stand for each other. */
// biome-ignore lint/suspicious/noExplicitAny: Only `any` is assignable in both directions.
type Checked<Output, Strict> = Strict extends true ? Output : any;

/** @inline */
type JobHandler<T, Result = unknown> = (job: Received<RunningJob<T>>) => Result;

/** @inline */
type EventHandler<T> = (delivery: Received<RunningDelivery<T>>) => unknown;

/** @inline */
type BatchHandler<T> = (batch: Received<RunningBatch<T>>) => unknown;

interface Handled {
  section: "kinds" | "subscriptions";
  declared: ReturnType<typeof declaration>;
  handler: Handler;
  takesBatch?: boolean;
  completesInTransaction: boolean | undefined;
  backfill?: string | undefined;
}

/** What the test helpers need of an app. None of it reaches a fleet. */
interface Inside {
  database: Target;
  declare(): Promise<void>;
  /** Runs the due jobs one at a time, within a further hook. */
  runDue(hook: Hook): Promise<void>;
}

export let inside: (app: App) => Inside;

/**
 * Declares an application's job kinds, event types and subscriptions, and runs their handlers.
 *
 * To run handlers, an app starts the program `postrider` as its engine, in a child process. It
 * looks for the program in the environment variable `POSTRIDER_PROGRAM`, then in the package
 * `postrider-server`, then on the `PATH`. Nothing connects until you run a worker, call `declare`,
 * or wait for a job with {@link JobKind.result} or {@link JobKind.follow}.
 *
 * Declarations are stored in the database when a worker starts, or by {@link App.declare}. Until
 * then, the database refuses their events and jobs. Declaring anything while a worker of this app
 * runs throws a plain `Error`.
 *
 * @example
 * ```ts
 * const app = new App({ strict: true });
 *
 * const receipt = z.object({ orderId: z.number() });
 * const mail = app.job("mail.receipt", { arguments: receipt }, async (job) => {
 *   await sendReceipt(job.arguments.orderId);
 * });
 *
 * // In a web process, inside your transaction:
 * await mail.enqueue(tx, { orderId: 42 });
 *
 * // In a worker process:
 * await app.run();
 * ```
 * @typeParam Strict - The type of the option `strict`, which the compiler infers.
 * @category Apps and workers
 */
export class App<Strict extends boolean = boolean> {
  readonly #name: string | undefined;
  readonly #database: Target;
  readonly #fleet: Fleet | undefined;
  readonly #logger: Logger;
  readonly #rules: Rules;
  readonly #continueAfterRollback: boolean | undefined;
  readonly #recorder: Recorder;
  readonly #reporter: SentryReporter | undefined;
  readonly #types = new Map<string, object>();
  readonly #periodic = new Map<string, () => Promise<object>>();
  readonly #handled = new Map<string, Handled>();
  readonly #forwards = new Map<string, Pick<Handled, "declared" | "backfill">>();
  readonly #watches = new Map<string, object>();
  readonly #timers = new Map<string, object>();
  readonly #renames = new Map<string, object>();
  readonly #hooks: Hook[] = [];
  /** What stops each worker that runs, and its end. */
  readonly #workers = new Map<Control, Promise<void>>();

  static {
    inside = (app) => ({
      database: app.#database,
      declare: () => app.#store(app.#database, false),
      async runDue(hook) {
        const handled = [...app.#handled.values()];
        const more = { hooks: [hook, ...app.#hooks], logger: SILENT };
        await (await app.#session(["--until-idle"], handled, { concurrency: 1 }, more)).ended;
      },
    });
  }

  /**
   * Creates an app without connecting to anything.
   * @throws An {@link InvalidError} if `schema`, `password`, `fleet`, `strict`,
   *   `continueAfterRollback` or `sentry` is invalid.
   */
  constructor(options: AppOptions<Strict> = {}) {
    const { password, continueAfterRollback } = options;
    if (password !== undefined && typeof password !== "function") {
      throw invalid("password", "must be a function that returns the password");
    }

    if (continueAfterRollback !== undefined && typeof continueAfterRollback !== "boolean") {
      throw invalid("continueAfterRollback", "must be true or false");
    }
    this.#continueAfterRollback = continueAfterRollback;

    const schema = options.schema || process.env.POSTRIDER_SCHEMA || "postrider";
    this.#name = options.name;
    this.#database = { url: options.databaseUrl, schema, password };
    if (options.fleet !== undefined) checkFleet(options.fleet);
    this.#fleet = options.fleet;
    this.#logger = options.logger ?? new Console(process.stderr);
    this.#rules = new Rules(options.strict ?? strictOfEnvironment(), this.#logger);
    this.#recorder = new Recorder({ schema, strict: this.#rules.isStrict });

    const { sentry } = options;
    this.#reporter =
      sentry === undefined ? undefined : new SentryReporter(sentry, this.#logger, jobIdOfDelivery);
    if (this.#reporter) this.around(this.#reporter.hook);
  }

  /**
   * Declares an event type, and returns the object that records its events. Declare a type only in
   * the service that owns it. Other services subscribe to it by its name.
   *
   * @example
   * ```ts
   * const orderPlaced = app.event("order.placed", { data: z.object({ amount: z.number() }) });
   *
   * await orderPlaced.record(tx, "order:42", { amount: 12 });
   * ```
   * @param name - Segments of letters, digits, `_` and `-`, joined by dots, such as `order.placed`.
   * @throws An {@link InvalidError} if an option is unknown, `data` is no Standard Schema, or the
   *   app already has a type of this name.
   */
  event<Input = unknown, Output = Input>(
    name: string,
    options: TypeOptions<Input, Output> = {},
  ): EventType<Input, Output> {
    const { data, external, description, jsonSchema, check, version, ...rest } = options;
    rejectUnknown(rest);
    checkSchema("data", data);
    const exposure = external ? "external" : "internal";
    this.#add(this.#types, name, {
      name,
      exposure,
      description,
      schema: jsonSchema,
      check,
      version,
    });
    return new EventType(name, data, this.#recorder, this.#rules);
  }

  /**
   * Declares a job kind with the default {@link Policy}, and its handler. Returns the object that
   * enqueues its jobs. The arguments are not checked: to give them a schema, pass options before
   * the handler.
   *
   * How the handler ends decides what becomes of the job:
   *
   * | The handler | The job |
   * |---|---|
   * | returns | Is completed, with the result as its output |
   * | throws | Is retried after the backoff, and discarded after its last attempt |
   * | throws {@link Retry} | Is retried after the delay that you give |
   * | throws {@link Snooze} | Is postponed without using an attempt |
   * | throws {@link Discard} | Is discarded without further attempts |
   *
   * A handler can run more than once for a job. To make that harmless, use
   * {@link RunningJob.complete} or {@link Job.idempotencyKey}.
   *
   * An output is JSON of up to 256 KiB. If the result is larger or cannot be stored, the job still
   * completes, and its output is `{ output_not_stored: reason }`.
   *
   * @example
   * ```ts
   * const resize = app.job<{ url: string }>("photo.resize", async (job) => {
   *   await shrink(job.arguments.url, { signal: job.signal });
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @throws An {@link InvalidError} if the app already has a handler of this name, or if the
   *   handler is a generator or no function.
   */
  job<T = unknown, Result = unknown>(
    name: string,
    handler: JobHandler<T, Result>,
  ): JobKind<T, Returned<Result>, Checked<Returned<Result>, Strict>>;

  /**
   * Declares a job kind with a schema or a {@link Policy}, and its handler. Returns the object that
   * enqueues its jobs.
   *
   * A handler that returns completes the job, and its result is stored as the job's output. One
   * that throws fails the attempt, unless it chooses another outcome with {@link Retry},
   * {@link Snooze} or {@link Discard}. A handler can run more than once for a job.
   *
   * @example
   * ```ts
   * const receipt = z.object({ orderId: z.number() });
   * const mail = app.job("mail.receipt", { arguments: receipt, maxAttempts: 5 }, async (job) => {
   *   if (await mailer.isBusy()) throw new Snooze(30_000);
   *   await mailer.send(job.arguments.orderId, { signal: job.signal });
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @throws An {@link InvalidError} if an option is unknown, the app already has a handler of this
   *   name, or the handler is a generator or no function. Most values of the policy are checked
   *   later, when the declarations are stored.
   */
  job<Input = unknown, Output = Input, Result = unknown>(
    name: string,
    options: KindOptions<Input, Output>,
    handler: JobHandler<Output, Result>,
  ): JobKind<Input, Returned<Result>, Checked<Returned<Result>, Strict>>;
  job(name: string, ...rest: unknown[]): JobKind {
    const [options, handle] = split<KindOptions<unknown, unknown>, JobHandler<unknown>>(rest);
    const { arguments: schema, completesInTransaction, ...policy } = options;
    checkSchema("arguments", schema);

    const parse = async (job: { arguments: unknown }) => {
      if (schema) job.arguments = await validated(schema, job.arguments, "arguments");
    };
    const call: JobHandler<unknown> = !schema
      ? handle
      : async (job) => {
          await parse(job);
          return handle(job);
        };
    this.#add(this.#handled, name, {
      section: "kinds",
      declared: declaration(name, policy),
      handler: { call, parse, written: handle },
      completesInTransaction,
    });

    const following = new FollowingOf({ database: this.#database, logger: this.#logger });
    return new JobKind(name, schema, this.#recorder, this.#rules, following);
  }

  /**
   * Declares a subscription with the default {@link Policy}, and its handler. The handler gets one
   * delivery for each matching event that is fanned out after the subscription was first stored.
   *
   * A handler that returns completes the delivery. One that throws fails the attempt, unless it
   * chooses another outcome with {@link Retry}, {@link Snooze} or {@link Discard}. A handler can
   * run more than once for an event, and deliveries run in no fixed order.
   *
   * If you pass a definition, its schema parses the payload and gives `event.data` its type. For a
   * name or a glob, `event.data` is `unknown`.
   *
   * @example
   * ```ts
   * app.subscription("receipts", orderPlaced, async ({ event }) => {
   *   await sendReceipt(event.subject, event.data.amount);
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @param types - A definition from {@link App.event}, a type's name, a glob, or an array of
   *   these. In a glob such as `order.*`, `*` matches one segment, and `**` any number of them.
   * @throws An {@link InvalidError} if the app already has a handler of this name, or if the
   *   handler is a generator or no function.
   */
  subscription<S extends Source>(
    name: string,
    types: S | readonly S[],
    handler: EventHandler<DataOf<S, unknown>>,
  ): void;

  /**
   * Declares a subscription with options, and its handler. The handler gets one delivery for each
   * matching event that is fanned out after the subscription was first stored. For earlier events,
   * set {@link SubscriptionOptions.backfill}.
   *
   * A handler that returns completes the delivery. One that throws fails the attempt, unless it
   * chooses another outcome with {@link Retry}, {@link Snooze} or {@link Discard}. A handler can
   * run more than once for an event.
   *
   * @example
   * ```ts
   * // The events of one account are handled one at a time, in order.
   * const data = z.object({ amount: z.number() });
   * app.subscription("ledger", "account.*", { data, inOrder: "park" }, async ({ event }) => {
   *   await book(event.key, event.data.amount);
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @param types - A definition from {@link App.event}, a type's name, a glob, or an array of
   *   these. In a glob such as `order.*`, `*` matches one segment, and `**` any number of them.
   * @throws An {@link InvalidError} if an option is unknown, the app already has a handler of this
   *   name, or the handler is a generator or no function. Most values of the policy are checked
   *   later, when the declarations are stored.
   */
  subscription<S extends Source, Data = unknown>(
    name: string,
    types: S | readonly S[],
    options: SubscriptionOptions<Data>,
    handler: EventHandler<DataOf<S, Data>>,
  ): void;
  subscription(name: string, types: Source | readonly Source[], ...rest: unknown[]): void {
    const [options, handle] = split<SubscriptionOptions<unknown>, EventHandler<unknown>>(rest);
    const { parse, hasSchema, ...subscription } = subscribed(name, types, options);
    const call: EventHandler<unknown> = !hasSchema
      ? handle
      : async (delivery) => {
          await parse(delivery);
          return handle(delivery);
        };
    this.#add(this.#handled, name, { ...subscription, handler: { call, parse, written: handle } });
  }

  /**
   * Declares a subscription whose handler gets up to `options.batch` deliveries in one call. Use it
   * for bulk writes, for example to a search index. A call takes one slot and has one timeout, and
   * it does not wait for its batch to fill. A batch handler has no steps.
   *
   * | The handler | Effect |
   * |---|---|
   * | calls {@link Batch.fail} | That delivery fails alone |
   * | returns | All other deliveries are completed, without outputs |
   * | throws {@link Snooze} | All other deliveries are postponed |
   * | throws or times out | Each of several deliveries runs again alone, without using an attempt |
   *
   * With `pipelined: true`, a call can have several events of one key, in order. Loop over the
   * batch itself, which skips those that a failure holds back.
   *
   * @example
   * ```ts
   * app.batchSubscription("search", orderPlaced, { batch: 200 }, async (batch) => {
   *   await search.addAll(batch.deliveries.map(({ event }) => event.data));
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @param types - A definition from {@link App.event}, a type's name, a glob, or an array of
   *   these. In a glob such as `order.*`, `*` matches one segment, and `**` any number of them.
   * @throws An {@link InvalidError} if `batch` is not between 2 and 1,000, an option is unknown,
   *   the app already has a handler of this name, or the handler is a generator or no function.
   */
  batchSubscription<S extends Source, Data = unknown>(
    name: string,
    types: S | readonly S[],
    options: SubscriptionOptions<Data> & { batch: number },
    handler: BatchHandler<DataOf<S, Data>>,
  ): void;
  batchSubscription(name: string, types: Source | readonly Source[], ...rest: unknown[]): void {
    const [options, handle] = split<SubscriptionOptions<unknown>, BatchHandler<unknown>>(rest);
    const isPipelined = Boolean(options.pipelined);
    checkBatch(options.batch);

    const { parse, hasSchema, ...subscription } = subscribed(name, types, options);
    const call = async (batch: RunningBatchOf & Received<RunningBatch>) => {
      if (hasSchema) await batch.prepare(parse);
      batch.signal.throwIfAborted();
      return batch.deliveries.length > 0 ? await handle(batch) : undefined;
    };
    const handler = { call, parse, written: handle, isPipelined };
    this.#add(this.#handled, name, { ...subscription, handler, takesBatch: true });
  }

  /**
   * Enqueues a job of a kind at each tick of a cron expression. Each tick gets exactly one job,
   * however many workers run. The job's `tickAt` is the tick, and its `key` is the periodic job's
   * name.
   *
   * Use this for times that your code fixes. For times that your customers choose, use
   * {@link JobKind.setSchedule}.
   *
   * @example
   * ```ts
   * app.periodic(buildReport, "30 2 * * *", { timeZone: "Europe/Berlin" });
   * ```
   * @param cron - Five fields (minute, hour, day of the month, month, weekday), six with leading
   *   seconds, or a name such as `@daily`. It is checked when the declarations are stored, and so
   *   are the arguments.
   * @throws An {@link InvalidError} if an option is unknown, or the app already has a periodic job
   *   of this name. For a second one of the same kind, set {@link PeriodicOptions.name}.
   */
  periodic<Input>(
    kind: JobKind<Input>,
    cron: string,
    options: PeriodicOptions<NoInfer<Input>> = {},
  ): void {
    const { name = kind.name, arguments: args, timeZone, priority, version, ...more } = options;
    const { catchUp, catchUpMax, ...rest } = more;
    rejectUnknown(rest);
    const schedule = { cron, time_zone: timeZone, catch_up: catchUp, catch_up_max: catchUpMax };
    const declare = async () => {
      const [stored] = await toStore(kind.schema, [args], `${name}: arguments`, this.#rules);
      return { name, kind: kind.name, arguments: stored, priority, version, ...schedule };
    };
    this.#add(this.#periodic, name, declare);
  }

  /**
   * Declares a subscription whose events go to a sink, such as a broker, instead of a handler. The
   * app's workers deliver them. Only types that are declared with `external: true` leave the
   * database.
   *
   * @example
   * ```ts
   * const orderPlaced = app.event("order.placed", { external: true });
   *
   * app.forward("orders.out", orderPlaced, {
   *   sink: "kafka",
   *   settings: { url: "kafka://localhost:9092", topic: "orders" },
   *   pipelined: true,
   * });
   * ```
   * @param name - Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share one
   *   namespace.
   * @param types - A definition from {@link App.event}, a type's name, a glob, or an array of
   *   these. In a glob such as `order.*`, `*` matches one segment, and `**` any number of them.
   * @throws An {@link InvalidError} if `sink` is no string, an option is unknown, or the app
   *   already has a forward of this name. The settings are checked when the declarations are
   *   stored.
   */
  forward(name: string, types: Source | readonly Source[], options: ForwardOptions): void {
    const { sink, settings, ...rest } = options;
    if (typeof sink !== "string") throw invalid("sink", 'must be a string, such as "kafka"');

    const { declared, backfill } = subscribed(name, types, rest);
    const withSink = { ...declared, sink, settings };
    this.#add(this.#forwards, name, { declared: withSink, backfill });
  }

  /**
   * Records an event for each insert, update and delete in a table. Triggers do that in the
   * writer's transaction, whichever program writes. The event's payload has `op` (such as
   * `created`, `updated` or `deleted`), the primary key as `key`, the names of the `changed`
   * columns, and the values that {@link WatchOptions.include} asks for.
   *
   * The table must exist when the declarations are stored. Creating or changing a watch needs the
   * privileges of the owner of Postrider's schema.
   *
   * @example
   * ```ts
   * const changed = app.event("order.changed");
   *
   * app.watch("orders", changed, "order:{id}", { columns: ["state"], include: "new" });
   * ```
   * @param type - The type of the events: a definition from {@link App.event}, or a declared type's
   *   name.
   * @param subject - A template over columns that are never null, such as `order:{id}`.
   * @throws An {@link InvalidError} if an option is unknown, or the app already watches this table
   *   for this type.
   */
  watch(table: string, type: Source, subject: string, options: WatchOptions = {}): void {
    const { columns, include, key, tenant, namedOnly, tombstones, ...rest } = options;
    rejectUnknown(rest);

    const typeName = typeof type === "string" ? type : type?.name;
    const settings = { columns, include, key, tenant, named_only: namedOnly, tombstones };
    const declared = { table, type: typeName, subject, ...settings };
    this.#add(this.#watches, `the watch on ${table} for ${typeName}`, declared);
  }

  /**
   * Keeps a job for each row of a table, due at the time in one of the row's columns. Triggers keep
   * the job in step with the row, in the writer's transaction: an update moves the job, and a
   * delete or a null cancels it.
   *
   * The job's arguments are the row's primary key, such as `{ id: 42 }`. Its header
   * `postrider-timer` has the column's time. A job that has started is left alone, so the handler
   * should read the row and expect it to be gone.
   *
   * `declare` and a worker's start wait until the existing rows have their jobs. They throw an
   * {@link EngineError} if the table or the column is missing or unsuitable.
   *
   * @example
   * ```ts
   * const appointment = z.object({ id: z.number() }); // The table's primary key.
   * const remind = app.job("appointment.remind", { arguments: appointment }, async (job) => {
   *   await sendReminder(job.arguments.id, job.headers["postrider-timer"]);
   * });
   *
   * app.timer(remind, "appointments", "starts_at", { beforeMs: 86_400_000 });
   * ```
   * @param kind - A job kind from {@link App.job}. A kind can have only one timer.
   * @param table - A table with a primary key that is not deferrable.
   * @param column - A column of type `timestamptz`, `timestamp` or `date`.
   * @throws An {@link InvalidError} if an option is invalid, or the kind already has a timer.
   */
  timer(
    kind: Pick<JobKind, "name">,
    table: string,
    column: string,
    options: TimerOptions = {},
  ): void {
    const declared = timerOf(kind, table, column, options);
    if (this.#timers.has(kind.name)) {
      throw invalid("kind", `${kind.name} already has a timer; use another kind for this one`);
    }
    this.#add(this.#timers, kind.name, declared);
  }

  /**
   * Renames a subscription or job kind when the declarations are stored. It keeps its jobs, steps,
   * order and idempotency keys. Declare the handler under the new name.
   *
   * The former name goes on standing for the new one, so older code can still declare and enqueue.
   * The call can stay in your code: in a new database, it only reserves the former name.
   *
   * @example
   * ```ts
   * app.job("mail.receipts", sendReceipt);
   * app.rename("mail", "mail.receipts");
   * ```
   * @throws An {@link InvalidError} if the app already renames `former`.
   */
  rename(former: string, name: string): void {
    this.#add(this.#renames, former, { former, name });
  }

  /**
   * Adds a {@link Hook} that runs around each handler, for example to set up a logging context. The
   * hook that is added first is the outermost.
   */
  around(hook: Hook): void {
    this.#hooks.push(hook);
  }

  /**
   * Stores the app's declarations without running a worker. Call it in a deployment, so that web
   * processes can record and enqueue before any worker has started. In a fleet it stores them in
   * every database, and fails if any does.
   * @throws
   * - {@link EngineError} if the program `postrider` is missing, the database cannot be reached, or
   *   a declaration is invalid.
   * - {@link InvalidError} if the arguments of a periodic job do not fit their kind's schema.
   */
  async declare({
    migrate = true,
  }: {
    /** Whether to install or upgrade Postrider's schema first. True by default. */
    migrate?: boolean;
  } = {}): Promise<void> {
    await this.#store(this.#withFleet(), migrate);
  }

  /**
   * Stores the declarations and runs handlers until SIGTERM, Ctrl-C or {@link App.stop}. Use it in
   * a process that only runs the worker. Beside a web server, use {@link App.start}.
   *
   * At a stop, running handlers get {@link RunOptions.graceMs} to finish. Signals within a second
   * count as one stop, and a later one ends the process at once. The process also exits if a
   * handler is still running when the worker has ended, because its job will start elsewhere. If a
   * signal has interrupted a job, the process exits at most three seconds after this call resolves.
   *
   * @example
   * ```ts
   * await app.run({ queues: { default: 20, reports: 2 } });
   * ```
   * @throws
   * - {@link EngineError} if the program `postrider` is missing, the database cannot be reached at
   *   the start, a declaration is invalid, or the engine fails later.
   * - {@link InvalidError} if an option is unknown or out of range, or one of the `queues` has no
   *   handler.
   */
  async run(options: RunOptions = {}): Promise<void> {
    await this.#run(options, []);
  }

  /**
   * Runs what is due, and the work that this causes, and resolves once nothing is due. Use it under
   * a scheduler such as cron. It handles SIGTERM and Ctrl-C as {@link App.run} does. Failed jobs
   * and a passed deadline are no errors: the report shows them.
   *
   * @example
   * ```ts
   * const { isFinished, nextDueAt } = await app.runOnce({ deadlineMs: 240_000 });
   * ```
   * @throws
   * - {@link EngineError} if the program `postrider` is missing, the database cannot be reached at
   *   the start, a declaration is invalid, or the engine fails later.
   * - {@link InvalidError} if an option is unknown or out of range, or one of the `queues` has no
   *   handler.
   */
  async runOnce({ deadlineMs = 300_000, ...options }: RunOnceOptions = {}): Promise<RunReport> {
    const deadline = milliseconds("deadlineMs", deadlineMs, 1, DAY);
    const session = await this.#run(options, ["--once", `--deadline=${deadline}ms`]);
    return toRunReport(session?.reportLine);
  }

  /**
   * Reports what this code would do with the unfinished jobs and the stored schedules. Run it
   * before you deploy a changed workflow or schema. No step runs, and nothing is stored or
   * declared.
   *
   * For a job with steps, the handler runs from its first line with the stored results, and is
   * stopped where new work would begin. **Hooks and code outside steps do run.** If they have
   * effects, rehearse on a copy of the database.
   *
   * For any other job, and for a schedule, only the arguments or the payload are parsed by their
   * schema. No handler or hook runs.
   *
   * @example
   * ```ts
   * const { isSafe, text } = await app.rehearse();
   * if (!isSafe) throw new Error(text);
   * ```
   * @param options - `concurrency` is how many jobs are checked at once, 10 by default.
   * @throws
   * - {@link EngineError} if the program `postrider` is missing, the database cannot be reached, or
   *   a declaration is invalid.
   * - {@link PostriderError} if the rehearsal was stopped before its end.
   */
  async rehearse({
    concurrency,
    ...rest
  }: Pick<RunOptions, "concurrency"> = {}): Promise<Rehearsal> {
    rejectUnknown(rest);
    const session = await this.#session(
      ["--rehearse"],
      [...this.#handled.values()],
      { concurrency, reads: true },
      {
        database: this.#withFleet(),
      },
    );

    await session.ended;
    return toRehearsal(session.rehearsalLine);
  }

  /** Works in a process of its own, and returns the session that has ended. */
  async #run(options: RunOptions, flags: string[]): Promise<Session | undefined> {
    const control = new Control();
    let wasSignalled = false;
    let ended: Session | undefined;

    const exit = (session: Session, error: unknown) => {
      ended = session;
      if (session.running.size > 0) {
        if (error) this.#logger.error(`${error}`);
        this.#logger.error(`exiting while these still run: ${namesOfRunning(session)}`);
        process.exit(error ? 1 : 0);
      }

      // A handler that has thrown at its interruption may have left timers or requests behind.
      if (wasSignalled && session.hasCutJobs) exitSoon(this.#logger);
    };

    const role = { ownsProcess: true, flags, onEnd: exit };
    const serve = () => this.#track(control, this.#serve(options, control, role));
    await runUntilSignal(serve, () => {
      wasSignalled = true;
      control.stopped.abort();
    });
    return ended;
  }

  /**
   * Stores the declarations and runs handlers until {@link App.stop}. Unlike {@link App.run}, it
   * listens for no signals and never ends the process. If a handler may still be running when the
   * call settles, exit yourself, because its job will start elsewhere.
   * @throws
   * - {@link EngineError} if the program `postrider` is missing, the database cannot be reached at
   *   the start, a declaration is invalid, or the engine fails later.
   * - {@link InvalidError} if an option is unknown or out of range, or one of the `queues` has no
   *   handler.
   */
  serve(options: RunOptions = {}): Promise<void> {
    const control = new Control();
    return this.#track(control, this.#serve(options, control, { ownsProcess: false }));
  }

  /**
   * Starts a worker beside a web server, and resolves when it takes jobs. With
   * {@link StartOptions.restart}, which `strict` turns on, it also resolves if the database is
   * down, and the worker keeps trying. The worker runs until {@link App.stop}.
   *
   * If your application listens for SIGTERM, its listener should await `app.stop()`. If it does not
   * listen, all started apps stop gracefully before the process exits.
   *
   * After a hot reload, the worker replaces that of an earlier app with the same
   * {@link AppOptions.name} in this process. The earlier one finishes its jobs and takes no more.
   * Workers stay side by side if their databases, `queues` or workers' names differ, or if the apps
   * have no name.
   *
   * @example
   * ```ts
   * const app = new App({ name: "shop", strict: true });
   * app.job("mail.receipt", sendReceipt);
   *
   * await app.start();
   * ```
   * @throws
   * - {@link EngineError} if the program `postrider` is missing or a declaration is invalid.
   *   Without `restart`, also if the database cannot be reached.
   * - {@link InvalidError} if an option is unknown or out of range, or one of the `queues` has no
   *   handler.
   */
  start(options?: RunOptions): Promise<void>;

  /**
   * Starts a worker beside a web server, and resolves when it takes jobs or will keep trying.
   * {@link StartOptions.restart} chooses what happens when its engine ends. The worker runs until
   * {@link App.stop}, and replaces that of an earlier app with the same name in this process.
   * @throws
   * - {@link EngineError} if the program `postrider` is missing or a declaration is invalid.
   *   Without `restart`, also if the database cannot be reached.
   * - {@link InvalidError} if an option is unknown or out of range, or one of the `queues` has no
   *   handler.
   */
  start(options?: StartOptions): Promise<void>;
  async start({ restart = this.#rules.isStrict, ...options }: StartOptions = {}): Promise<void> {
    if (typeof restart !== "boolean") throw invalid("restart", "must be true or false");

    const control = new Control();
    const worker = new StartedWorker({
      control,
      logger: this.#logger,
      restart,
      graceMs: options.graceMs ?? GRACE_MS,
      serve: (role) => this.#serve(options, control, role),
      stopApp: () => this.stop(),
    });

    const { url = process.env.DATABASE_URL, schema } = this.#database;
    const queues = Object.keys(options.queues ?? {}).sort();
    const duty = JSON.stringify([url, schema, this.#fleet, queues, options.name]);
    const handlers = [...this.#handled.keys()];
    takeOver({ app: this, name: this.#name, duty, handlers, worker }, this.#logger);

    void this.#track(control, worker.ended);
    await worker.started;
  }

  /**
   * Tells the app's workers to take no further jobs, and to stop once the running ones have ended.
   * Unlike {@link App.stop}, it sets them no time limit. Then `run` and `serve` resolve, and a
   * worker from `start` sends its own process a SIGTERM.
   */
  retire(): void {
    for (const control of this.#workers.keys()) control.retired.abort();
  }

  /**
   * Stops the app's workers gracefully, and resolves when they have ended. It never rejects.
   *
   * The workers take no further jobs. Running handlers get {@link RunOptions.graceMs} to finish.
   * After that their signals abort, and unfinished jobs return without using an attempt. A handler
   * may call this method, but must not await it.
   */
  async stop(): Promise<void> {
    for (const control of this.#workers.keys()) control.stopped.abort();
    await Promise.allSettled(this.#workers.values());
  }

  #withFleet(): Target {
    return { ...this.#database, fleet: this.#fleet ?? fleetOfEnvironment() };
  }

  async #store(database: Target, migrate: boolean): Promise<void> {
    const flags = ["--declare-only", ...(migrate ? ["--migrate"] : [])];
    await (await this.#session(flags, [...this.#handled.values()], {}, { database })).ended;
  }

  #add<T>(section: Map<string, T>, name: string, entry: T): void {
    if (this.#workers.size > 0) throw new Error("declare everything before the worker starts");
    if (typeof name !== "string") throw invalid("name", "must be a string");
    if (section.has(name)) throw invalid("name", `${name} is already declared`);
    section.set(name, entry);
  }

  #track(control: Control, work: Promise<void>): Promise<void> {
    const ended = work.finally(() => {
      this.#workers.delete(control);
    });
    this.#workers.set(control, ended);
    return ended;
  }

  async #serve(options: RunOptions, control: Control, role: Role): Promise<void> {
    const { relay = true, sinks = false, migrate = true, concurrency, queues, ...more } = options;
    const { graceMs = GRACE_MS, stuckAfterMs = 600_000, name, onReady, onHealth, ...rest } = more;
    rejectUnknown(rest);
    const settings = {
      name: name ?? `${hostname()}:${process.pid} node`,
      concurrency,
      queues,
      grace_ms: milliseconds("graceMs", graceMs, 0, DAY),
      stuck_after_ms: milliseconds("stuckAfterMs", stuckAfterMs),
      health_every_ms: onHealth && HEALTH_EVERY_MS,
    };
    const handled = this.#handledIn(Object.keys(queues ?? {}));
    // The jobs of the other queues can be enqueued before their workers start.
    // Only in the main database, because another that is down must not stop the worker.
    if (handled.length < this.#handled.size) await this.#store(this.#database, migrate);
    const wanted = {
      "--migrate": migrate,
      "--no-relay": !relay,
      "--sinks": sinks,
      "--kill-stuck-parent": role.ownsProcess,
    };
    const flags = Object.entries(wanted).flatMap(([flag, isWanted]) => (isWanted ? [flag] : []));
    flags.push(...(role.flags ?? []));
    const session = await this.#session(flags, handled, settings, {
      onReady() {
        role.onReady?.();
        onReady?.();
      },
      onHealth,
      stuckAfterMs,
      database: this.#withFleet(),
    });

    const detach = control.attach(session);
    const end = async (error: unknown) => {
      detach();
      await flushHooks(this.#reporter);
      role.onEnd?.(session, error);
      if (error) throw error;
    };
    await session.ended.then(end, end);
  }

  #handledIn(queues: string[]): Handled[] {
    const all = [...this.#handled.values()];
    if (queues.length === 0) return all;
    return queues.flatMap((queue) => {
      const handled = all.filter(({ declared }) => declared.policy.queue === queue);
      if (handled.length === 0) throw invalid("queues", `no handler is in the queue ${queue}`);
      return handled;
    });
  }

  async #session(flags: string[], handled: Handled[], settings: object, more: Partial<Work> = {}) {
    // Now, because a deployment may replace the package's files while the worker runs.
    if (!this.#rules.isStrict) await loadSourceReader();

    const periodic = await Promise.all([...this.#periodic.values()].map((declare) => declare()));
    const declaredIn = (section: Handled["section"]) =>
      handled.filter((each) => each.section === section).map((each) => each.declared);
    const batchHandlers = handled.flatMap((each) => (each.takesBatch ? [each.declared.name] : []));
    const completing = handled
      .filter((each) => each.completesInTransaction)
      .map((each) => each.declared.name);

    const handlers = new Map(handled.map(({ declared, handler }) => [declared.name, handler]));
    const otherHandlers = [...this.#handled.keys()].filter((name) => !handlers.has(name));
    const forwards = [...this.#forwards.values()];
    const backfills = [...handled, ...forwards].map((each) => [each.declared.name, each.backfill]);

    const start = stringifyStrictly({
      type: "start",
      protocol: 1,
      probes: true,
      strict: this.#rules.isStrict,
      continue_after_rollback: this.#continueAfterRollback,
      ...settings,
      types: [...this.#types.values()],
      kinds: declaredIn("kinds"),
      subscriptions: declaredIn("subscriptions"),
      password_callback: this.#database.password && true,
      fleet: more.database?.fleet && true,
      batch_handlers: batchHandlers.length > 0 ? batchHandlers : undefined,
      completes_in_transaction: completing.length > 0 ? completing : undefined,
      backfills: Object.fromEntries(backfills),
      periodic,
      forwards: forwards.map((each) => each.declared),
      watches: [...this.#watches.values()],
      timers: this.#timers.size > 0 ? [...this.#timers.values()] : undefined,
      renames: [...this.#renames.values()],
      app: { name: this.#name, other_handlers: otherHandlers },
    });
    const [database, hooks, logger] = [this.#database, this.#hooks, this.#logger];
    return new Session({
      database,
      flags,
      start,
      handlers,
      hooks,
      logger,
      rules: this.#rules,
      ...more,
    });
  }
}

/** Reads the optional options and the handler that follows them. */
function split<Options, H>(rest: unknown[]): [Options, H] {
  const [options, handler] = rest.length > 1 ? rest : [{}, rest[0]];
  if (typeof handler !== "function") throw invalid("handler", "must be a function, and come last");
  if (isGeneratorFunction(handler)) {
    throw invalid("handler", "must not yield, because nothing would run it");
  }
  return [options as Options, handler as H];
}
