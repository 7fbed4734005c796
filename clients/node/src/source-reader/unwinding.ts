// Chooses how a suspension or a shutdown ends a handler.
//
// Neither is a failure, so no `catch` should compensate for it. But JavaScript cannot run a
// `finally` without the `catch` beside it: a rejected promise runs both, and one that never settles
// runs neither. So the choice depends on the functions that await the call. Node's asynchronous
// stack trace names them, and their source shows their clauses.
//
// The handler is left waiting only if a `catch` would run and nothing would be freed. In any doubt
// the error is thrown, because that leaks nothing. The trace leaves out functions that only chain
// promises, as with `.finally`, so it is in doubt unless each function calls the next by its name.

import { readFileSync } from "node:fs";
import type { Uses } from "../steps/watched.js";
import {
  type Enclosure,
  type Expression,
  enclosureAt,
  FREES,
  returnedBy,
  STEPS,
} from "./enclosure.js";

const FRAMES_MAX = 200;

export interface AwaitedHandler {
  /** The application's own function. */
  written: object;
  hasSettled: boolean;
  /** The name of the function that awaits it. A stack trace that reaches that is complete. */
  awaiter: string;
}

/** What an error would run on its way out of a handler. */
export interface Path {
  /** Whether a `catch` would run that does not expect the error. */
  isCaught: boolean;
  /** Where any `catch` is. */
  catchesAt: string[];
  /** The functions whose source cannot be read, so that any `catch` in them is unknown. */
  unread: string[];
  /** Whether something would be freed, or might be. */
  hasCleanup: boolean;
}

/** A text, and the line and column of its script at which it begins. */
interface Source {
  text: string;
  line: number;
  column: number;
}

/** By script and position. */
const enclosures = new Map<string, Expression | undefined>();

/**
 * Returns the path of an error that the calling asynchronous function would throw now. The caller
 * must have resumed from an `await`, and `used` is what its promise's own methods have added.
 */
export function pathOf(error: Error, used: Uses, awaited: AwaitedHandler): Path {
  const { written: handler, hasSettled, awaiter } = awaited;
  const awaiting = callSites().filter((site) => site.isAsync?.());
  const end = awaiting.findIndex((site) => site.getFunctionName() === awaiter);
  const sites = end < 0 ? awaiting : awaiting.slice(0, end);

  // A trace also ends at a `Promise.all` that another member has rejected.
  const isComplete = end >= 0 || (hasSettled && isCombinator(sites.at(-1)));
  const path: Path = { isCaught: false, catchesAt: [], unread: [], hasCleanup: !isComplete };

  const expected = RegExp(error.name === "Suspended" ? "Suspended" : "Interrupted|[aA]borted");
  const add = (enclosure: Enclosure | undefined, site: NodeJS.CallSite | undefined) => {
    if (!enclosure || enclosure.hasCleanup) path.hasCleanup = true;

    for (const clause of enclosure?.catches ?? []) {
      path.catchesAt.push(site ? `${site.getFileName()}:${site.getLineNumber()}` : "its call");

      if (expected.test(clause) || FREES.test(clause)) path.hasCleanup = true;
      else path.isCaught = true;
    }
  };

  const catches = used.catches.map((callback) => `${callback}`);
  add({ catches, hasCleanup: used.hasCleanup }, isCombinator(sites[0]) ? sites[1] : sites[0]);

  const outermost = sites.at(-1);
  const own = end >= 0 && outermost ? sourceOfHandler(handler, outermost) : undefined;

  // The function that the next frame must call, or nothing while that is the step itself.
  let callee: string | undefined;
  const callsIt = ({ calls }: Expression) =>
    calls.some((name) => (callee === undefined ? STEPS.includes(name) : name === callee));
  const mayHideCleanup = () => callee !== undefined || used.isChained;

  for (const [index, site] of sites.entries()) {
    if (isCombinator(site)) {
      const catches = site.getFunctionName() === "all" ? [] : [""];
      add({ catches, hasCleanup: false }, sites[index + 1]);
      continue;
    }

    const isBesideHandler = site.getFileName() === outermost?.getFileName();
    const enclosure = enclosureOf(site, isBesideHandler ? own : undefined);
    add(enclosure, site);
    if (!enclosure)
      path.unread.push(`${site.getFunctionName() ?? "a function"} in ${site.getFileName()}`);

    if (enclosure && !callsIt(enclosure) && mayHideCleanup()) path.hasCleanup = true;
    callee = site.getFunctionName()?.split(".").at(-1) ?? "";
  }

  // A handler that returns a promise instead of awaiting it has no frame.
  const hasFrame = own !== undefined || Reflect.get(handler, "name") === `bound ${callee}`;
  if (end >= 0 && !hasFrame) {
    const returned = returnedBy(Function.prototype.toString.call(handler)).filter(callsIt);
    for (const expression of returned) add(expression, undefined);

    if (returned.length === 0 && mayHideCleanup()) path.hasCleanup = true;
  }

  return path;
}

function callSites(): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;

  // `Reflect.set` does not throw where `Error` is frozen.
  Reflect.set(Error, "prepareStackTrace", (_: unknown, sites: unknown) => sites);
  Reflect.set(Error, "stackTraceLimit", FRAMES_MAX);
  const sites: unknown = new Error().stack;
  Reflect.set(Error, "prepareStackTrace", prepareStackTrace);
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit);

  return Array.isArray(sites) ? sites : [];
}

/** Returns whether a frame is that of `Promise.all`, `allSettled` or `any`. */
function isCombinator(site: NodeJS.CallSite | undefined): boolean {
  return typeof site?.getPromiseIndex() === "number";
}

/** Returns the handler's source if the frame is its own. That needs no file, as tsx writes none. */
function sourceOfHandler(handler: object, site: NodeJS.CallSite): Source | undefined {
  const source = {
    text: Function.prototype.toString.call(handler),
    line: site.getEnclosingLineNumber() ?? 0,
    column: site.getEnclosingColumnNumber() ?? 0,
  };

  return source.text.startsWith("await", offsetOfAwait(source, site)) ? source : undefined;
}

function enclosureOf(site: NodeJS.CallSite, handler: Source | undefined): Expression | undefined {
  // A development server can load another version of a script under the same name.
  const key = `${site.getScriptHash?.()}:${site.getFileName()}:${site.getPosition()}`;

  if (!enclosures.has(key)) {
    enclosures.set(key, enclosureIn(handler, site) ?? enclosureIn(sourceOfFile(site), site));
  }

  return enclosures.get(key);
}

function enclosureIn(source: Source | undefined, site: NodeJS.CallSite): Expression | undefined {
  if (!source) return undefined;

  const start = offsetOf(source, site.getEnclosingLineNumber(), site.getEnclosingColumnNumber());
  if (start < 0) return undefined;

  return enclosureAt(source.text.slice(start), offsetOfAwait(source, site) - start);
}

/** Returns a frame's file, unless it was compiled while it loaded, or has changed since. */
function sourceOfFile(site: NodeJS.CallSite): Source | undefined {
  const file = site.getFileName() ?? "";

  try {
    const text = readFileSync(file.startsWith("file:") ? new URL(file) : file, "utf8");
    const source = { text, line: 1, column: 1 };
    return offsetOfAwait(source, site) === site.getPosition() ? source : undefined;
  } catch {
    return undefined;
  }
}

function offsetOfAwait(source: Source, site: NodeJS.CallSite): number {
  return offsetOf(source, site.getLineNumber(), site.getColumnNumber());
}

/** Returns a negative number for a place before the source. */
function offsetOf(source: Source, line: number | null, column: number | null): number {
  if (line === null || column === null || line < source.line) return -1;
  if (line === source.line) return column - source.column;

  const linesBefore = source.text.split("\n", line - source.line);
  return linesBefore.reduce((length, each) => length + each.length + 1, column - 1);
}
