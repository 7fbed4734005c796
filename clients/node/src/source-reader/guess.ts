// Guesses from a handler's source whether its `catch` should get a suspension or an interruption.
//
// This folder is deprecated and frozen. It keeps the behaviour of version 0.2.0 for apps without
// `strict`, and no other app loads it.

import type { Rules } from "../base/strict.js";
import type { Uses } from "../steps/watched.js";
import { type AwaitedHandler, pathOf } from "./unwinding.js";

const ADVICE =
  "This guess from its source is deprecated. With `strict: true`, every `catch` gets the error, " +
  "and should begin with `if (error instanceof Suspended || error instanceof Interrupted) throw error`";

/** Returns whether to leave the handler waiting instead of throwing, and warns of each `catch`. */
export function shouldLeave(
  halt: Error,
  uses: Uses,
  handler: AwaitedHandler & { name: string },
  rules: Rules,
): boolean {
  const { isCaught, catchesAt, unread, hasCleanup } = pathOf(halt, uses, handler);
  const isLeft = isCaught && !hasCleanup;

  const fate = isLeft
    ? `is skipped for the error ${halt.name}, since \`${handler.name}\` seems to free nothing there`
    : `gets the error ${halt.name}, since \`${handler.name}\` may have something to free there`;
  for (const place of catchesAt) {
    rules.warn(`the \`catch\` around ${place} ${fate}. ${ADVICE}`, `${place} ${fate}`);
  }

  // Under tsx this holds for every function, so a process names only the first.
  const [place] = unread;
  if (place !== undefined) {
    const why = "as in all code whose source cannot be read, such as under tsx";
    const problem = `any \`catch\` of ${place} gets the error ${halt.name}, ${why}`;
    rules.warn(`${problem}. ${ADVICE}`, why);
  }

  return isLeft;
}
