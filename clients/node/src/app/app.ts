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

export interface AppOptions<Strict extends boolean = boolean> {
  /**
   * Programs with one name are versions of one app, so what one has declared and the next lacks is
   * reported as dropped. Without a name, that holds for programs that share a handler. A hot
   * reload needs a name to replace the app's worker.
   */
  name?: string | undefined;
  /** Defaults to DATABASE_URL. */
  databaseUrl?: string | undefined;
  /** Gives the engine the password for new connections, if the URL has none. */
  password?: PasswordCallback | undefined;
  /** Defaults to POSTRIDER_SCHEMA, or else `postrider`. */
  schema?: string | undefined;
  /** Defaults to the POSTRIDER_FLEET variables. */
  fleet?: Fleet | undefined;
  /**
   * Turns on the rules that programs of earlier versions cannot keep. Set it in every new app.
   * Defaults to POSTRIDER_STRICT.
   */
  strict?: Strict | undefined;
  /** Defaults to standard error. */
  logger?: Logger;
  /** Gets each failed attempt: `import * as Sentry from "@sentry/node"`. */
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

type JobHandler<T, Result = unknown> = (job: Received<RunningJob<T>>) => Result;
type EventHandler<T> = (delivery: Received<RunningDelivery<T>>) => unknown;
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
 * Declares job kinds, event types and subscriptions, and runs their handlers. Nothing connects
 * until `run`, `start`, `serve` or `declare`, or until a kind waits for a job.
 */
export class App<Strict extends boolean = boolean> {
  readonly #name: string | undefined;
  readonly #database: Target;
  readonly #fleet: Fleet | undefined;
  readonly #logger: Logger;
  readonly #rules: Rules;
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

  constructor(options: AppOptions<Strict> = {}) {
    const { password } = options;
    if (password !== undefined && typeof password !== "function") {
      throw invalid("password", "must be a function that returns the password");
    }

    const schema = options.schema || process.env.POSTRIDER_SCHEMA || "postrider";
    this.#name = options.name;
    this.#database = { url: options.databaseUrl, schema, password };
    if (options.fleet !== undefined) checkFleet(options.fleet);
    this.#fleet = options.fleet;
    this.#logger = options.logger ?? new Console(process.stderr);
    this.#rules = new Rules(options.strict ?? strictOfEnvironment(), this.#logger);
    this.#recorder = new Recorder({ schema, strict: this.#rules.isStrict });

    const { sentry } = options;
    this.#reporter = sentry === undefined ? undefined : new SentryReporter(sentry, jobIdOfDelivery);
    if (this.#reporter) this.around(this.#reporter.hook);
  }

  /** Declares an event type. */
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

  /** Declares a job kind and its handler, whose result is stored as the job's output. */
  job<T = unknown, Result = unknown>(
    name: string,
    handler: JobHandler<T, Result>,
  ): JobKind<T, Returned<Result>, Checked<Returned<Result>, Strict>>;
  job<Input = unknown, Output = Input, Result = unknown>(
    name: string,
    options: KindOptions<Input, Output>,
    handler: JobHandler<Output, Result>,
  ): JobKind<Input, Returned<Result>, Checked<Returned<Result>, Strict>>;
  job(name: string, ...rest: unknown[]): JobKind {
    const [options, handle] = split<KindOptions<unknown, unknown>, JobHandler<unknown>>(rest);
    const { arguments: schema, completesInTransaction, ...policy } = options;
    checkSchema("arguments", schema);
    const call: JobHandler<unknown> = !schema
      ? handle
      : async (job) => {
          job.arguments = await validated(schema, job.arguments, "arguments");
          return handle(job);
        };
    this.#add(this.#handled, name, {
      section: "kinds",
      declared: declaration(name, policy),
      handler: { call, written: handle },
      completesInTransaction,
    });

    const following = new FollowingOf({ database: this.#database, logger: this.#logger });
    return new JobKind(name, schema, this.#recorder, this.#rules, following);
  }

  /** Declares a subscription to event types, or to globs such as `order.*`, and its handler. */
  subscription<S extends Source>(
    name: string,
    types: S | readonly S[],
    handler: EventHandler<DataOf<S, unknown>>,
  ): void;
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
    this.#add(this.#handled, name, { ...subscription, handler: { call, written: handle } });
  }

  /** Like `subscription`, but the handler is called once with up to `batch` deliveries. */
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
      if (batch.deliveries.length > 0) await handle(batch);
    };
    const handler = { call, written: handle, isPipelined };
    this.#add(this.#handled, name, { ...subscription, handler, takesBatch: true });
  }

  /** Enqueues a job of a kind at each tick of a cron expression. */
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
   * Declares a subscription whose events go to a sink, such as a broker. The app's workers deliver
   * them. Only `external` types leave the database.
   */
  forward(name: string, types: Source | readonly Source[], options: ForwardOptions): void {
    const { sink, settings, ...rest } = options;
    if (typeof sink !== "string") throw invalid("sink", 'must be a string, such as "kafka"');

    const { declared, backfill } = subscribed(name, types, rest);
    const withSink = { ...declared, sink, settings };
    this.#add(this.#forwards, name, { declared: withSink, backfill });
  }

  /**
   * Records an event for each change to a table, about a subject such as `order:{id}`. The table
   * must exist when the declarations are stored.
   */
  watch(table: string, type: Source, subject: string, options: WatchOptions = {}): void {
    const { columns, include, key, tenant, namedOnly, ...rest } = options;
    rejectUnknown(rest);

    const typeName = typeof type === "string" ? type : type?.name;
    const settings = { columns, include, key, tenant, named_only: namedOnly };
    const declared = { table, type: typeName, subject, ...settings };
    this.#add(this.#watches, `the watch on ${table} for ${typeName}`, declared);
  }

  /**
   * Keeps a job of a kind for each row of a table, due at the time in the row's `column`. An update
   * moves the job, and a delete or a null cancels it. Its arguments are the row's primary key, as
   * in `{ id: 42 }`, and its header `postrider-timer` has the column's time.
   *
   * `declare` and a worker's start wait until the existing rows have their jobs. They throw an
   * `EngineError` if the table or column is missing or unfit.
   * @throws {InvalidError} for an invalid option, or if the kind already has a timer.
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
   * Renames a subscription or job kind, which keeps its jobs. Older code goes on working. The call
   * can stay: in a new database, it only lets `former` stand for `name`.
   */
  rename(former: string, name: string): void {
    this.#add(this.#renames, former, { former, name });
  }

  /** Runs a hook around each handler. */
  around(hook: Hook): void {
    this.#hooks.push(hook);
  }

  /** Stores the declarations without running a worker, for example in a deployment. */
  async declare({ migrate = true }: { migrate?: boolean } = {}): Promise<void> {
    await this.#store(this.#withFleet(), migrate);
  }

  /**
   * Works until SIGTERM, Ctrl-C or `stop`. A signal over a second later ends the process.
   * So does a handler that is still running then, because its job will start elsewhere.
   */
  async run(options: RunOptions = {}): Promise<void> {
    await this.#run(options, []);
  }

  /** Like `run`, but resolves once nothing is due. Use it under a scheduler such as cron. */
  async runOnce({ deadlineMs = 300_000, ...options }: RunOnceOptions = {}): Promise<RunReport> {
    const deadline = milliseconds("deadlineMs", deadlineMs, 1, DAY);
    const session = await this.#run(options, ["--once", `--deadline=${deadline}ms`]);
    return toRunReport(session?.reportLine);
  }

  /**
   * Reports what the handlers would do with their unfinished jobs that have steps. Each runs from
   * its first line, and is stopped where new work would begin. No step runs and nothing is stored,
   * but code outside steps does run. If that has effects, use a copy of the database.
   */
  async rehearse({
    concurrency,
    ...rest
  }: Pick<RunOptions, "concurrency"> = {}): Promise<Rehearsal> {
    rejectUnknown(rest);
    const session = await this.#session(
      ["--rehearse"],
      [...this.#handled.values()],
      { concurrency },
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
   * Works until `stop`, and leaves signals and the process to the caller.
   * @throws {EngineError} if the engine cannot start, or fails.
   */
  serve(options: RunOptions = {}): Promise<void> {
    const control = new Control();
    return this.#track(control, this.#serve(options, control, { ownsProcess: false }));
  }

  /**
   * Starts to work beside a server, until `stop`. It takes over from an earlier app of the same
   * `name` in this process, as after a hot reload. A signal that the application does not handle
   * ends the process only after a graceful stop.
   */
  start(options?: RunOptions): Promise<void>;
  /** As above, with a choice of what follows when the engine ends. */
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
   * Takes no further jobs, and stops once the running ones have ended, however long they take.
   * Then `run` and `serve` return, and a worker from `start` sends its process a SIGTERM.
   */
  retire(): void {
    for (const control of this.#workers.keys()) control.retired.abort();
  }

  /** Stops gracefully, and resolves once that is done. A handler must not wait for that. */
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
