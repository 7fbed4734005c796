// Turns signals into one graceful stop, and ends a process that would work on after it.

import { commandOf, exitFor, raise, STOP_SIGNALS } from "../base/platform.js";
import { processWide } from "../base/process-wide.js";

/** npm and other wrappers pass on a signal that their child has already received. */
const REPEATS_WITHIN_MS = 1_000;
const PARENT_CHECK_MS = 500;

/** The listeners of `runUntilSignal`, each of which stops only its own worker. */
const ownListeners = processWide("listeners", () => new WeakSet<object>());

/** Calls `stop` on SIGTERM or Ctrl-C. Another signal, a second or more later, calls `force`. */
export async function runUntilSignal(
  serve: () => Promise<void>,
  stop: () => void,
  force: (signal: NodeJS.Signals) => void = exitFor,
): Promise<void> {
  let repeatsOver: Promise<void> | undefined;
  let mayForce = false;

  const onSignal = (signal: NodeJS.Signals) => {
    if (mayForce) force(signal);
    if (repeatsOver) return;

    repeatsOver = afterRepeats().then(() => {
      mayForce = true;
    });
    stop();
  };

  const stopListening = () => {
    for (const signal of STOP_SIGNALS) process.off(signal, onSignal);
  };

  ownListeners.add(onSignal);
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  const stopWatching = watchNpmShell(() => repeatsOver ?? onSignal("SIGTERM"));

  try {
    await serve();
  } finally {
    stopWatching();

    // A repeat must not kill the process while the application cleans up.
    if (repeatsOver) void repeatsOver.then(stopListening);
    else stopListening();
  }
}

/** Resolves when a signal can no longer be a repeat, without keeping the process alive. */
function afterRepeats(): Promise<void> {
  return new Promise((resolve) => {
    // If the event loop was blocked, Node delivers the signals of that time after the timer.
    setTimeout(() => setImmediate(resolve), REPEATS_WITHIN_MS).unref();
  });
}

/**
 * Calls `onEnd` if the shell dies in which npm runs this process as its script. npm passes SIGTERM
 * only to that shell, and dash does not pass it on. Returns a function that ends the watch.
 */
function watchNpmShell(onEnd: () => void): () => void {
  const shell = process.ppid;
  if (!isNpmShell(shell)) return () => {};

  const timer = setInterval(() => process.ppid === shell || onEnd(), PARENT_CHECK_MS).unref();
  return () => clearInterval(timer);
}

function isNpmShell(pid: number): boolean {
  const script = process.env.npm_lifecycle_script;
  // A script that starts something in the background means it to outlive the shell.
  if (!script || /(?<![&>])&(?!&)/.test(script)) return false;

  const [, flag, command] = commandOf(pid);
  return flag === "-c" && command?.startsWith(script) === true;
}

/** One listener serves all workers, so that none takes another's for the application's. */
const shared = processWide("signals", () => ({ open: new Set<SharedSignals>(), onSharedSignal }));

/** The signals of a process that a worker shares with an application, such as a web server. */
export class SharedSignals {
  /** Whether the process has been asked to end. */
  wasReceived = false;
  readonly stop: () => Promise<void>;

  readonly #stopWatching = watchNpmShell(() => this.terminate());

  constructor(stop: () => Promise<void>) {
    this.stop = stop;
    shared.open.add(this);

    // First and once, so that a listener which ends the process only if it is alone still does.
    for (const signal of STOP_SIGNALS) {
      process.off(signal, shared.onSharedSignal);
      process.prependOnceListener(signal, shared.onSharedSignal);
    }
  }

  close(): void {
    this.#stopWatching();
    shared.open.delete(this);
    if (shared.open.size > 0) return;

    for (const signal of STOP_SIGNALS) process.off(signal, shared.onSharedSignal);
  }

  /** Asks the process to end. */
  terminate(): void {
    this.#stopWatching();
    raise("SIGTERM");
  }
}

/** Leaves the signal to the application. If that does not listen, all workers stop. */
function onSharedSignal(signal: NodeJS.Signals): void {
  const all = [...shared.open];
  for (const each of all) each.wasReceived = true;

  const listeners = process.listeners(signal);
  if (!listeners.every((listener) => ownListeners.has(listener))) return;

  for (const each of all) each.close();
  const stopAll = async () => void (await Promise.all(all.map((each) => each.stop())));
  const stopped = runUntilSignal(stopAll, () => {});

  // Where another worker's `run` listens, the code after that call ends the process.
  if (listeners.length === 0) void stopped.then(() => exitFor(signal));
}
