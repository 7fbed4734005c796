#!/usr/bin/env node
// The command of the npm package. It runs the program from the package for this platform.

const { spawn } = require("node:child_process");
const { existsSync } = require("node:fs");
const { constants } = require("node:os");

const isWindows = process.platform === "win32";

// The loaders of glibc, for x86-64 and ARM.
const LOADERS = ["/lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-aarch64.so.1"];
const hasLoader = process.platform !== "linux" || LOADERS.some((path) => existsSync(path));

/**
 * @param {string} message
 * @param {string} hint
 * @returns {never}
 */
function fail(message, hint) {
  console.error(`error: ${message}\nhint: ${hint}`);
  process.exit(2);
}

/** Lists the platforms whose program may run here, the best first. */
function platforms() {
  const plain = `${process.platform}-${process.arch}`;
  if (process.platform !== "linux") return [plain];

  // Some package managers ignore `libc`, and install both. Alpine's gcompat has glibc's loader.
  const hasGlibc = hasLoader && !existsSync("/etc/alpine-release");
  return hasGlibc ? [plain, `${plain}-musl`] : [`${plain}-musl`, plain];
}

/** @param {string} carrier */
function installedVersion(carrier) {
  try {
    return require(`${carrier}/package.json`).version;
  } catch {
    return undefined;
  }
}

/** Returns the program's path, and whether it is the static one. */
function findProgram() {
  const { name, version, optionalDependencies } = require(`${__dirname}/../package.json`);
  const [best] = platforms();
  const hint =
    `${name}-${best}` in optionalDependencies
      ? `Install again with optional dependencies, or add ${name}-${version}-${best}.tgz.`
      : `Build from source. This package knows only ${Object.keys(optionalDependencies).join(", ")}.`;

  const carriers = platforms().map((platform) => `${name}-${platform}`);
  const carrier = carriers.find(installedVersion) ?? carriers[0];
  try {
    const found = require(`${carrier}/package.json`).version;
    if (found !== version) fail(`${carrier} has version ${found}, not ${version}`, hint);

    const program = require.resolve(`${carrier}/bin/postrider${isWindows ? ".exe" : ""}`);
    return { program, isStatic: carrier.endsWith("-musl") };
  } catch {
    return fail(`the package ${carrier}, which holds the program, is not installed`, hint);
  }
}

/** @param {import("node:child_process").ChildProcess} child */
function forwardSignals(child) {
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGCONT"]) {
    process.on(name, (signal) => child.kill(signal));
  }

  // The kernel discards Ctrl-Z for a process whose parent is in another session.
  process.on("SIGTSTP", () => {
    child.kill("SIGSTOP");
    process.kill(process.pid, "SIGSTOP");
  });
}

/**
 * Passes on SIGKILL, which has no handler: a shell sees its input end when the launcher dies.
 * @param {import("node:child_process").ChildProcess} child
 */
function startWatchdog(child) {
  const watchdog = spawn("/bin/sh", ["-c", `read _ || kill -KILL ${child.pid}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  // An image without a shell still runs the program.
  watchdog.on("error", () => {});
  if (watchdog.pid) child.on("exit", () => watchdog.kill("SIGKILL"));
}

/**
 * @param {string} program
 * @param {string[]} words
 */
function supervise(program, words) {
  // Unix: in its own session, the program gets Ctrl-C only from here. Twice would force its exit.
  // Windows: Node's job object ends a child that is not detached together with the launcher.
  const child = spawn(program, words, { stdio: "inherit", detached: !isWindows });
  child.on("error", ({ message }) => {
    const noLoader = `The file exists, but it needs glibc. Add postrider-server-linux-${process.arch}-musl, which does not.`;
    fail(message, message.includes("ENOENT") ? noLoader : "Install the package again.");
  });
  if (!child.pid) return;

  if (isWindows) {
    // The console tells the program itself, so the launcher only has to outlive it.
    for (const name of ["SIGINT", "SIGBREAK", "SIGHUP"]) process.on(name, () => {});
  } else {
    forwardSignals(child);
    startWatchdog(child);
  }

  child.on("exit", (code, signal) => {
    if (!signal) process.exit(code);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // Node ignores some signals, such as SIGPIPE.
    process.exit(128 + constants.signals[signal]);
  });
}

const { program, isStatic } = findProgram();
const words = process.argv.slice(2);

// A failed `execve` aborts Node, which then could give no advice.
const canLoad = isStatic || hasLoader;

// Since Node 22.15, the program can replace the launcher, which leaves nothing to pass on.
if (!isWindows && canLoad && "execve" in process && typeof process.execve === "function") {
  process.execve(program, [program, ...words], process.env);
} else {
  supervise(program, words);
}
