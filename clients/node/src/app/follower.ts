// The engine through which a process waits for jobs: `postrider pipe --follow`.
//
// All apps of a database share one, also after a hot reload and across copies of the package. Each
// copy has classes of its own, so a reply is passed on as text, for the caller's copy to read.

import type { Socket } from "node:net";
import { clearTimeout, setImmediate, setTimeout } from "node:timers";
import { onAbort } from "../base/aborts.js";
import { EngineError } from "../base/errors.js";
import { processWide } from "../base/process-wide.js";
import { outsideOfScopes } from "../handlers/scope.js";
import type { Logger } from "../values/report.js";
import { type PasswordRequest, Passwords } from "./passwords.js";
import {
  type Child,
  exited,
  INVALID_USAGE,
  notStarted,
  startProgram,
  type Target,
} from "./program.js";

/** How long after a timeout the engine may still answer. Its last check can take ten seconds. */
const BACKSTOP_MS = 15_000;
/** To how many engines a request goes, if each of them dies. */
const SENDS_MAX = 3;
/** An engine without requests ends after this time, since its database may never be used again. */
const IDLE_MS = 600_000;

const TIMED_OUT = { line: '{"result":"timed_out"}' };

/** The app that makes a request. */
export interface Asker {
  database: Target;
  logger: Logger;
}

interface Answer {
  line: string;
  /** What the password callback has last thrown, of which the engine knows only the name. */
  cause?: unknown;
}

interface Open {
  request: object;
  deadline: number;
  sends: number;
  sentAt: number;
  resolve(answer: Answer): void;
  reject(error: unknown): void;
}

type Line =
  | PasswordRequest
  | { type: "reply"; call: number }
  | { type: "warning"; message: string }
  | { type: "error"; message: string; hint: string | null };

const followers = processWide("followers", () => new Map<string, Pick<Follower, "ask">>());

/** Returns the reply to a request. Rejects if the engine fails, or the signal aborts. */
export function askFollower(
  { database, logger }: Asker,
  request: object,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Answer> {
  const url = database.url || process.env.DATABASE_URL;
  const key = JSON.stringify([url, database.schema, Boolean(database.password)]);
  const asker = { database: { ...database, url }, logger };

  const follower = followers.get(key) ?? new Follower(asker, () => followers.delete(key));
  followers.set(key, follower);

  // The engine outlives the handler that may be the first to ask.
  return outsideOfScopes(() => follower.ask(asker, request, timeoutMs, signal));
}

class Follower {
  readonly #open = new Map<number, Open>();
  readonly #onIdle: () => void;
  /** The latest, whose password callback and logger are those of the newest code. */
  #asker: Asker;
  #child: Child | undefined;
  #calls = 0;
  #heardAt = 0;
  #passwordError: unknown;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(asker: Asker, onIdle: () => void) {
    this.#asker = asker;
    this.#onIdle = onIdle;
  }

  ask(asker: Asker, request: object, timeoutMs: number, signal?: AbortSignal): Promise<Answer> {
    this.#asker = asker;
    clearTimeout(this.#idleTimer);
    const call = ++this.#calls;

    return new Promise((resolve, reject) => {
      // Only this timer keeps the process alive. After a blocked loop, the reply may be in the pipe.
      const giveUp = () => setImmediate(() => this.#giveUp(call));
      const backstop = setTimeout(giveUp, timeoutMs + BACKSTOP_MS);
      const stopListening =
        signal && onAbort(signal, () => this.#forget(call)?.reject(signal.reason));

      const closing =
        <T>(settle: (value: T) => void) =>
        (value: T) => {
          clearTimeout(backstop);
          stopListening?.();
          this.#close(call);
          settle(value);
        };

      const open = {
        request: { ...request, call },
        deadline: performance.now() + timeoutMs,
        sends: 0,
        sentAt: 0,
        resolve: closing(resolve),
        reject: closing(reject),
      };
      this.#open.set(call, open);
      this.#send(open);
    });
  }

  #send(open: Open): void {
    try {
      this.#child ??= this.#start();
    } catch (error) {
      open.reject(notStarted(error as Error));
      return;
    }

    open.sends++;
    open.sentAt = performance.now();
    const timeout_ms = Math.max(0, Math.ceil(open.deadline - open.sentAt));
    write(this.#child, JSON.stringify({ ...open.request, timeout_ms }));
  }

  #forget(call: number): Open | undefined {
    write(this.#child, JSON.stringify({ type: "forget", call }));
    return this.#open.get(call);
  }

  #close(call: number): void {
    this.#open.delete(call);
    if (this.#open.size > 0) return;

    const end = () => {
      this.#dismiss();
      this.#onIdle();
    };
    this.#idleTimer = setTimeout(end, IDLE_MS).unref();
  }

  /** Ends a request that the engine should have answered, and replaces an engine that hangs. */
  #giveUp(call: number): void {
    const open = this.#open.get(call);
    if (!open) return;

    this.#forget(call);
    open.resolve(TIMED_OUT);

    const isSilent = performance.now() - Math.max(this.#heardAt, open.sentAt) > BACKSTOP_MS / 2;
    if (!isSilent) return;

    this.#replace(new EngineError("the engine that waits for jobs does not answer"));
    this.#asker.logger.warn("the engine that waits for jobs does not answer, so it is replaced");
  }

  #start(): Child {
    const { database } = this.#asker;
    const child = startProgram(database, ["pipe", "--follow"]);
    this.#passwordError = undefined;

    child.on("error", (error) => child === this.#child && this.#fail(notStarted(error)));
    child.on("close", (code, signal) => child === this.#child && this.#takeExit(code, signal));

    // A process that is out of file descriptors gets no pipes, and then the event `error`.
    if (child.pid === undefined) return child;

    child.unref();
    for (const pipe of child.stdio) (pipe as Socket | null)?.unref();

    let partial = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
      const lines = chunk.split("\n");
      lines[0] = partial + lines[0];
      partial = lines.pop() as string;

      for (const line of lines) if (child === this.#child) this.#take(child, line);
    });

    // If the engine has exited, `close` says why.
    child.stdin.on("error", () => {});
    const password_callback = database.password && true;
    write(child, JSON.stringify({ type: "start", protocol: 1, password_callback }));
    return child;
  }

  #take(child: Child, text: string): void {
    this.#heardAt = performance.now();

    try {
      const line: Line = JSON.parse(text);
      const answer = { line: text, cause: this.#passwordError };

      if (line.type === "reply") this.#open.get(line.call)?.resolve(answer);
      else if (line.type === "password") void this.#takePasswordRequest(child, line);
      else if (line.type === "warning") this.#asker.logger.warn(line.message);
      else if (line.type === "error") this.#takeError(line.message, line.hint);
    } catch (cause) {
      this.#fail(new EngineError("cannot take a line of the engine", { cause }));
    }
  }

  async #takePasswordRequest(child: Child, request: PasswordRequest): Promise<void> {
    const passwords = new Passwords(this.#asker.database.password);
    write(child, await passwords.answer(request));
    this.#passwordError = passwords.lastError;
  }

  #takeError(message: string, hint: string | null): void {
    const cause = this.#passwordError;
    this.#fail(new EngineError(message, { hint: hint ?? undefined, ...(cause ? { cause } : {}) }));
  }

  #takeExit(code: number | null, signal: string | null): void {
    if (`${code}` !== INVALID_USAGE) {
      this.#replace(exited(code, signal));
      return;
    }

    const hint = "Its standard error says why. It must be at least as new as this package.";
    this.#fail(
      new EngineError("the program refuses to follow jobs", { code: INVALID_USAGE, hint }),
    );
  }

  /** Sends the open requests to a new engine, and fails those that have outlived too many. */
  #replace(failure: EngineError): void {
    this.#dismiss();

    for (const open of [...this.#open.values()]) {
      if (open.sends < SENDS_MAX) this.#send(open);
      else open.reject(failure);
    }
  }

  /** Fails the open requests for a reason that another engine would have too. */
  #fail(failure: EngineError): void {
    this.#dismiss();
    for (const open of [...this.#open.values()]) open.reject(failure);
  }

  /** The engine only reads, so killing it loses nothing. */
  #dismiss(): void {
    const child = this.#child;
    this.#child = undefined;

    if (child?.pid !== undefined) child.kill("SIGKILL");
  }
}

function write(child: Child | undefined, line: string): void {
  if (child?.stdin?.writable) child.stdin.write(`${line}\n`);
}
