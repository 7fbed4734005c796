// Chooses and orders the stack frames that a job's error keeps.

import { isInPackage } from "./location.js";

const FRAME = /^\s+at /;
/** Matches `at name (file:line:column)` and `at file:line:column`. */
const POSITION = /^\s+at (?:async )?(?:.*? \()?(.+):(\d+):(\d+)\)?$/;
const LIBRARY_FILE = /(^|[\\/])node_modules[\\/]/;
const STACK_LENGTH_MAX = 16_000;

type Owner = "application" | "library" | "node" | "package";

/** Returns nothing for a built-in function, such as `Array.map (<anonymous>)`. */
function ownerOf(frame: string): Owner | undefined {
  const [, file, line, column] = POSITION.exec(frame) ?? [];

  if (file === undefined) return undefined;
  if (file.startsWith("node:")) return "node";
  if (isInPackage({ file, line: Number(line), column: Number(column) })) return "package";
  return LIBRARY_FILE.test(file) ? "library" : "application";
}

function allFrames(error: Error): string[] {
  const stack = `${error.stack}`;

  // The message may quote the stack of another error.
  const message = `${error.message}`;
  const messageStart = message.includes("\n") ? stack.indexOf(message) : -1;
  const afterMessage = messageStart < 0 ? stack : stack.slice(messageStart + message.length);

  const lines = afterMessage.slice(-STACK_LENGTH_MAX).split("\n");
  return lines.filter((line) => FRAME.test(line));
}

export function applicationFrameOf(error: Error): string | undefined {
  return allFrames(error).find((frame) => ownerOf(frame) === "application");
}

/**
 * Returns the application's frames, and then those of libraries and Node, each innermost first.
 * Leaves out the package's frames, and those of Node that called the package.
 */
export function framesOf(error: Error): string[] {
  const frames = allFrames(error);
  const owners = frames.map(ownerOf);

  const ofApplication: string[] = [];
  const ofOthers: string[] = [];
  let hasPassedPackage = false;

  for (const [index, frame] of frames.entries()) {
    // A built-in function belongs to its caller.
    const owner = owners.slice(index).find(Boolean) ?? "node";

    if (owner === "package") hasPassedPackage = true;
    else if (owner === "application") ofApplication.push(frame);
    else if (owner === "library" || !hasPassedPackage) ofOthers.push(frame);
  }

  return [...ofApplication, ...ofOthers];
}
