// Where the package's code is at run time: in files of its own, or in an application's bundle.
//
// The stack says so in every module format. `import.meta` is a syntax error in CommonJS, and
// bundlers empty it or replace it with a path on the machine of the build.

import { fileURLToPath } from "node:url";

/** A place in the code that runs, as a stack frame names it. */
export interface Position {
  file: string;
  line: number;
  column: number;
}

interface Mark extends Position {
  /** Identifies the function or module that contains the position. */
  scope: string;
}

/** Source maps and development servers name the original files in a bundle's stack frames. */
const INSTALLED_FILE = /postrider-client[\\/]dist[\\/]/;
const THIS_FILE = /base[\\/]location\.[jt]s$/;

/** Where the package's first module was evaluated. `public.ts` imports this module first. */
const start = positionOfCaller(positionOfCaller);
let end: Mark | undefined;

/** Notes where the package's last module was evaluated. */
export function markEndOfPackage(): void {
  end = positionOfCaller(markEndOfPackage);
}

function positionOfCaller(callee: (...values: never[]) => unknown): Mark | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};

  // `Reflect.set` does not throw where `Error` is frozen.
  Reflect.set(Error, "prepareStackTrace", (_: unknown, sites: unknown) => sites);
  Reflect.set(Error, "stackTraceLimit", 1);
  Error.captureStackTrace(holder, callee);
  const site = Array.isArray(holder.stack) ? holder.stack[0] : undefined;
  Reflect.set(Error, "prepareStackTrace", prepareStackTrace);
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit);

  const file = site?.getFileName();
  if (!site || !file) return undefined;

  return {
    file,
    line: site.getLineNumber() ?? 0,
    column: site.getColumnNumber() ?? 0,
    scope: `${file}:${site.getEnclosingLineNumber?.()}:${site.getEnclosingColumnNumber?.()}`,
  };
}

function isBefore(first: Position, second: Position): boolean {
  return first.line === second.line ? first.column < second.column : first.line < second.line;
}

/** Returns whether a position is in the package. In doubt, it is the application's. */
export function isInPackage(position: Position): boolean {
  if (INSTALLED_FILE.test(position.file)) return true;
  if (!start || !end) return false;

  const isBundled = start.file === end.file;
  if (!isBundled) {
    return (
      THIS_FILE.test(start.file) && position.file.startsWith(start.file.replace(THIS_FILE, ""))
    );
  }

  // A bundler that puts modules into one scope keeps their order of evaluation, so only the
  // package lies between the marks. Modules with scopes of their own can be in any order.
  return (
    start.scope === end.scope &&
    position.file === start.file &&
    isBefore(start, position) &&
    isBefore(position, end)
  );
}

/** Returns the path of the file that holds the package's code, which may be a bundle. */
export function ownPath(): string | undefined {
  return start?.file.startsWith("file:") ? fileURLToPath(start.file) : start?.file;
}

/** Returns a `require` that resolves from a file. Bundlers rewrite an imported `createRequire`. */
export function requireFrom(path: string): NodeJS.Require {
  return process.getBuiltinModule("node:module").createRequire(path);
}

/** Returns the package's version, or `unknown` if a bundle was deployed without the package. */
export function packageVersion(): string {
  try {
    return requireFrom(ownPath() ?? "")("postrider-client/package.json").version;
  } catch {
    return "unknown";
  }
}
