// One session of an app: starts the engine as a child process, and runs the jobs that it sends.
//
// The engine keeps the lease alive, also while a handler blocks the event loop.
// `docs/reference/worker-protocol.md` describes the lines.

import { EngineError } from "../base/errors.js";
import { Interrupted } from "../base/outcomes.js";
import { writeNow } from "../base/platform.js";
import type { Rules } from "../base/strict.js";
import { waitForAll } from "../base/timers.js";
import { LogOutlet } from "../handlers/job-log.js";
import { offerJobLogs } from "../handlers/loggers.js";
import type { Hook } from "../handlers/messages.js";
import { loopClock, Scope, type StrayEvent, stolenMsMax } from "../handlers/scope.js";
import type { Ending } from "../handlers/verdict.js";
import { quote } from "../recording/drivers.js";
import { type LineId, type Reply, Requests } from "../steps/requests.js";
import { parse } from "../values/json.js";
import type { Logger } from "../values/report.js";
import { answerLine } from "./answer-line.js";
import { type PasswordRequest, Passwords } from "./passwords.js";
import { type Child, exited, notStarted, startProgram, type Target } from "./program.js";
import { readingAnswer } from "./reading.js";
import type { WorkLine } from "./received.js";
import type { RehearsalLine } from "./rehearsal.js";
import { type Handler, Run, type Shared } from "./run.js";
import type { ReportLine } from "./run-report.js";

/** The time that handlers get to end after the engine was killed, or after an uncaught error. */
const CLEANUP_MS = 5_000;
const ENGINE_ENDED = "the engine has ended";
const REASONS: Record<string, string> = {
  timeout: "it timed out",
  cancelled: "it was cancelled",
  shutdown: "the worker is stopping",
  lease_lost: "its lease was lost",
};

type Interrupt = { type: "interrupt"; id: LineId; reason: string };
type Probe = { type: "probe"; id: LineId };

type Line =
  | WorkLine
  | Reply
  | Interrupt
  | Probe
  | PasswordRequest
  | ReportLine
  | RehearsalLine
  | { type: "ready" }
  | { type: "health"; troubles: string[] }
  | { type: "warning"; message: string }
  | { type: "error"; message: string; hint: string | null };

/** What a session runs. */
export interface Work {
  database: Target;
  flags: readonly string[];
  start: string;
  handlers: ReadonlyMap<string, Handler>;
  hooks: readonly Hook[];
  logger: Logger;
  rules: Rules;
  stuckAfterMs?: number;
  onReady?: (() => void) | undefined;
  onHealth?: ((troubles: string[]) => void) | undefined;
}

export class Session {
  /** The calls that have not ended. */
  readonly running = new Map<LineId, Run>();
  /** Settles when the engine has ended. */
  readonly ended: Promise<void>;
  /** Whether a handler was interrupted because the worker stops. */
  hasCutJobs = false;
  reportLine: ReportLine | undefined;
  rehearsalLine: RehearsalLine | undefined;

  readonly #work: Work;
  readonly #shared: Shared;
  readonly #child: Child;
  readonly #passwords: Passwords;
  readonly #stolenMsMax: number;
  readonly #unanswered = new Set<Run>();
  /** The calls that were interrupted before they had their time. */
  readonly #starved = new WeakSet<Run>();
  /** The calls that an uncaught error has left waiting, probably for ever. */
  readonly #broken = new WeakSet<Run>();
  /** The calls that nothing but the end of the engine has interrupted. */
  #orphans: Run[] = [];
  #state: "working" | "retiring" | "stopping" | "ended" = "working";
  #hasGotJobs = false;
  #unsent = "";
  #partial = "";
  #loopBlockedAtReadMs = loopClock.blockedMs;
  #fail: (error: unknown) => void = () => {};
  #failure: Error | undefined;
  #failureOfExit = exited;
  #onIdle: (() => void) | undefined;

  constructor(work: Work) {
    this.#work = work;
    this.#passwords = new Passwords(work.database.password);
    this.#stolenMsMax = stolenMsMax(work.stuckAfterMs);

    const send = (line: string) => this.#send(line, Scope.current());
    this.#shared = {
      ...work,
      schema: quote(work.database.schema),
      mainUrl: work.database.url || process.env.DATABASE_URL || "",
      requests: new Requests(send),
      logs: new LogOutlet(send, () => this.#unsent.length + this.#child.stdin.writableLength),
      onStrayError: (run, event) => this.#takeStrayError(run, event),
    };

    const child = startProgram(work.database, ["pipe", ...work.flags]);
    this.#child = child;
    const stopClock = loopClock.start();
    const withdrawJobLogs = offerJobLogs();
    process.on("exit", this.#answerAtExit);

    this.ended = new Promise<void>((resolve, reject) => {
      this.#fail = reject;
      child.on("error", (error) => reject(notStarted(error)));
      child.on("close", (code, signal) => {
        const failure = code === 0 ? this.#failure : this.#failureOfExit(code, signal);
        return failure ? reject(failure) : resolve();
      });
    }).finally(() => {
      stopClock();
      withdrawJobLogs();
      process.off("exit", this.#answerAtExit);
      return this.#cleanUp();
    });

    // If the engine has exited, `close` says why.
    child.stdin.on("error", () => {});
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => this.#read(chunk));
    this.#send(work.start);
  }

  /** Begins a graceful stop. */
  stop(): void {
    if (this.#state === "stopping" || this.#state === "ended") return;

    this.#state = "stopping";
    this.#send('{"type":"stop"}');
    this.#takeHealth([]);
  }

  /** Whether every handler that still runs was healthy until its engine ended. */
  get hasOnlyOrphans(): boolean {
    return [...this.running.values()].every((run) => this.#orphans.includes(run));
  }

  /** Takes no further jobs, and stops when the running ones have ended in their own time. */
  retire(): void {
    if (this.#state !== "working") return;

    this.#state = "retiring";
    this.#send('{"type":"quiet"}');
    this.#takeHealth([]);
    this.#afterAnswer();
  }

  /** Interrupts the handlers that a killed engine has left, and gives up on those that go on. */
  async #cleanUp(): Promise<void> {
    this.#state = "ended";
    this.#child.stdin.end();

    this.#orphans = [...this.running.values()].filter((run) => !run.interruption);
    for (const run of this.#orphans) this.#interrupt(run, ENGINE_ENDED, true);
    this.#shared.requests.end(new Interrupted(ENGINE_ENDED));

    const idle = Promise.withResolvers<void>();
    this.#onIdle = idle.resolve;
    if (this.#orphans.length > 0) await waitForAll([idle.promise], CLEANUP_MS);

    for (const run of this.#unanswered) run.conclude({ thrown: run.fault ?? run.interruption });
  }

  /** Sends the lines of one turn of the event loop together, unless their job makes turns long. */
  #send(line: string, scope?: Scope): void {
    if (!this.#unsent) setImmediate(() => this.#flush());
    this.#unsent += `${line}\n`;

    if (scope?.hasBlocked) this.#flush();
  }

  #flush(): void {
    if (this.#unsent && this.#child.stdin.writable) writeNow(this.#child.stdin, this.#unsent);
    this.#unsent = "";
  }

  #read(chunk: string): void {
    const end = chunk.lastIndexOf("\n");
    const lines = end < 0 ? "" : this.#partial + chunk.slice(0, end);
    this.#partial = (end < 0 ? this.#partial : "") + chunk.slice(end + 1);

    // The timeouts of these jobs have been running while the lines waited to be read.
    loopClock.update();
    const loopBlockedMs = Math.max(this.#loopBlockedAtReadMs, loopClock.blockedAtPauseMs);
    this.#loopBlockedAtReadMs = loopClock.blockedMs;

    this.#guarded(() => {
      for (const line of parse(`[${lines.replaceAll("\n", ",")}]`) as Line[]) {
        if (line.type === "ready") this.#takeReady();
        else if (line.type === "error") this.#takeError(line.message, line.hint);
        else if (line.type === "health") this.#takeHealth(line.troubles);
        else if (line.type === "warning") this.#work.logger.warn(line.message);
        else if (line.type === "password") void this.#takePasswordRequest(line);
        else if (line.type === "report") this.reportLine = line;
        else if (line.type === "rehearsal") this.rehearsalLine = line;
        else this.#takeSoon(line, loopBlockedMs);
      }
    });
  }

  /** One job gets as far as it can, and is answered, before the next may block the loop. */
  #takeSoon(line: WorkLine | Reply | Interrupt | Probe, loopBlockedMs: number): void {
    this.#hasGotJobs = true;
    setImmediate(() => this.#take(line, loopBlockedMs));
  }

  #takeReady(): void {
    const names = [...this.#work.handlers.keys()].join(", ");
    this.#work.logger.info?.(`handling ${names || "no jobs"}`);
    this.#work.onReady?.();
  }

  #takeHealth(troubles: string[]): void {
    this.#work.onHealth?.(this.#state === "working" ? troubles : ["stopping", ...troubles]);
  }

  #takeError(message: string, hint: string | null): void {
    const cause = this.#passwords.lastError;
    const details = { hint: hint ?? undefined, ...(cause ? { cause } : {}) };

    // After a stuck job, the engine waits for this process to exit.
    if (this.#hasGotJobs) {
      this.#fail(new EngineError(message, details));
      return;
    }

    // Only the exit code tells a mistake from an outage.
    this.#child.stdin.end();
    this.#failureOfExit = (code) => new EngineError(message, { ...details, code: `${code}` });
  }

  async #takePasswordRequest(request: PasswordRequest): Promise<void> {
    this.#send(await this.#passwords.answer(request));
  }

  #take(line: WorkLine | Reply | Interrupt | Probe, loopBlockedMs: number): void {
    if (this.#state === "ended") return;

    if (line.type === "reply") {
      this.#shared.requests.take(line);
    } else if (line.type === "probe") {
      this.#answerProbe(line.id);
    } else if (line.type === "interrupt") {
      const run = this.running.get(line.id);
      if (run) this.#takeInterrupt(run, line.reason);
    } else if (line.type === "job" || line.type === "delivery" || line.type === "batch") {
      if (line.read_only) void this.#readPayload(line);
      else this.#guarded(() => this.#run(line, loopBlockedMs));
    }
  }

  async #readPayload(line: WorkLine): Promise<void> {
    this.#send(await readingAnswer(line, this.#work.handlers));
  }

  /** By the next turn, each branch that has got a reply has made its next call. */
  #answerProbe(id: LineId): void {
    const run = this.running.get(id);
    setImmediate(() => {
      if (run && this.running.get(id) === run) this.#shared.requests.tell(id, { type: "idle" });
    });
  }

  #takeInterrupt(run: Run, reason: string): void {
    if (run.fault) this.#expectEnd(run, reason === "shutdown" ? 0 : CLEANUP_MS);
    if (reason === "shutdown") this.hasCutJobs = true;

    if (reason !== "timeout") {
      this.#interrupt(run, REASONS[reason] ?? reason, reason !== "cancelled");
      return;
    }

    run.scope.postpone(this.#stolenMsMax, (hadItsTime) => {
      run.hasTimedOut = hadItsTime && !run.interruption;
      if (hadItsTime) return this.#interrupt(run, REASONS[reason] as string, false);

      this.#starved.add(run);
      this.#interrupt(run, "other code has blocked the event loop for too long", true);
    });
  }

  #interrupt(run: Run, reason: string, willContinue: boolean): void {
    if (run.interruption) return;

    this.#work.logger.warn(`${run} is interrupted: ${reason}`);
    run.interrupt(reason, willContinue);
  }

  #run(line: WorkLine, loopBlockedMs: number): void {
    const run = new Run(line, this.#shared, loopBlockedMs);
    this.#unanswered.add(run);

    // The engine would soon take a job that has waited so long for a stuck one.
    if (run.scope.stolenMs > this.#stolenMsMax) {
      this.#answer(run, undefined);
    } else {
      this.running.set(run.id, run);
      run.perform((ending) => this.#guarded(() => this.#finish(run, ending)));
    }
  }

  #finish(run: Run, ending: Ending): void {
    this.running.delete(run.id);

    const isGivenBack = "thrown" in ending && this.#starved.has(run) && !run.fault;
    this.#answer(run, isGivenBack ? undefined : ending);
    this.#afterAnswer();
  }

  /** Ends the session at an error of the worker itself, such as one of its logger. */
  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #answer(run: Run, ending: Ending | undefined): void {
    if (!this.#unanswered.delete(run)) return;

    run.log?.close();
    this.#send(answerLine(run, ending, this.#work.logger), run.scope);
    run.conclude(ending);
  }

  #afterAnswer(): void {
    if (this.running.size === 0) {
      this.#onIdle?.();
      if (this.#state === "retiring") this.stop();
    } else if (this.#state === "stopping") {
      this.#failBroken();
    }
  }

  #takeStrayError(run: Run, event: StrayEvent): void {
    // The callback that threw may be the one that should have woken the handler.
    if (event === "uncaughtException" || run.interruption) this.#expectEnd(run, CLEANUP_MS);

    this.#interrupt(run, run.fault?.message ?? event, false);
  }

  /** Stops the worker unless a failed call ends in time, because nothing else can end it. */
  #expectEnd(run: Run, timeMs: number): void {
    const giveUp = () => {
      if (!this.#unanswered.has(run) || this.#state === "ended") return;

      this.#work.logger.error(`${run} does not end after its error, which stops the worker`);
      this.#broken.add(run);
      this.stop();
      this.#failBroken(timeMs === 0);
    };

    setTimeout(giveUp, timeMs).unref();
  }

  /** Answers broken calls last, so that they start elsewhere only when the worker is ending. */
  #failBroken(isLastChance = false): void {
    const runs = [...this.#unanswered];
    if (!isLastChance && !runs.every((run) => this.#broken.has(run))) return;

    for (const run of runs.filter((each) => this.#broken.has(each))) {
      this.#failure ??= new EngineError(
        `${run} did not end after its error, so the worker stopped`,
      );
      this.#answer(run, { thrown: run.fault });
    }
  }

  /** Fails a job that calls `process.exit`. The others use no attempt, nor do any at a stop. */
  readonly #answerAtExit = (code: number): void => {
    const scope = Scope.current();
    const guilty = [...this.#unanswered].find((run) => run.scope === scope);

    if (guilty) this.#answer(guilty, { thrown: guilty.scope.exitError(code) });

    // The job that exits may also be one of another app in this process.
    if (guilty || scope?.isRunning || this.#state === "stopping") {
      // The engine would otherwise refill the slots that these answers free.
      this.#unsent = `{"type":"stop"}\n${this.#unsent}`;
      for (const run of this.#unanswered) this.#answer(run, run.fault && { thrown: run.fault });
    }

    this.#flush();
  };
}
