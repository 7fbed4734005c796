// Reads from a function's source what an error at one of its `await`s would run.

/** What lies between an `await` and the end of its function. */
export interface Enclosure {
  /** The source of each `catch` that would get the error. */
  catches: string[];
  /** Whether code that frees something would run, or might. */
  hasCleanup: boolean;
}

/** An expression that is awaited or returned, with what encloses it. */
export interface Expression extends Enclosure {
  /** The names of the functions whose promises it waits for. An anonymous one's is empty. */
  calls: string[];
}

/** The steps that take a callback. They free nothing after it. */
const WITH_WORK = ["step", "waitUntil"];
/** Stands for a job's `call` or `map`, because functions and arrays have such methods too. */
const CHILDREN = "call or map";
export const STEPS = [...WITH_WORK, "sleep", "waitForEvent", "outputs", CHILDREN];
/** Code that ends a transaction or frees something, or that compilers write for `using`. */
export const FREES =
  /\brollback\b|\b(release|clearInterval)\(|unlock\(|\.(close|destroy|dispose|end)\(\)|hasError/i;
/** These only pass on the promises of their arguments or callbacks. */
const PASS_ON = ["all", "allSettled", "any", "race", "map", "then"];

/** A word, a literal, a sign, or a pair of brackets with the tokens between them. */
interface Token {
  text: string;
  start: number;
  end: number;
  inner: Token[];
}

const SPACE = /(?:\s+|\/\/.*|\/\*[\s\S]*?\*\/)*/y;
const PLAIN =
  /[\p{ID_Continue}$#]+|"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'|=>|\?\.|\+\+|--|./uy;
const REGEXP = /\/(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\[\n])+\//y;
const TEMPLATE_TEXT = /(?:\\[\s\S]|\$(?!\{)|[^`\\$])*/y;

const WORD = /^[\p{ID_Continue}$#]/u;
/** After these tokens a slash divides. Anywhere else it begins a regular expression. */
const OPERAND = /^(?!(?:return|typeof|case|of|in|await|else)$)([\p{ID_Continue}$#"'`([]|\+\+|--)/u;
const CLOSERS: Record<string, string> = { "(": ")", "[": "]", "{": "}" };

class Scanner {
  readonly #source: string;
  #at = 0;

  constructor(source: string) {
    this.#source = source;
  }

  /** Returns the next token. An opening bracket takes all up to its closing one. */
  next(previous: Token | undefined): Token {
    this.#take(SPACE);
    const start = this.#at;
    const regexp = OPERAND.test(previous?.text ?? "") ? "" : this.#take(REGEXP);
    const text = regexp ? '""' : this.#take(PLAIN);

    let inner: Token[] = [];
    if (text === "`") inner = this.#template();
    else if (Object.hasOwn(CLOSERS, text)) inner = this.#until(CLOSERS[text] as string);

    return { text, start, end: this.#at, inner };
  }

  #until(closer: string): Token[] {
    const tokens: Token[] = [];
    for (;;) {
      const token = this.next(tokens.at(-1));
      if (token.text === closer) return tokens;
      if (isEnd(token)) throw new SyntaxError(`expected ${closer}`);
      tokens.push(token);
    }
  }

  #template(): Token[] {
    const substitutions: Token[] = [];
    for (;;) {
      this.#take(TEMPLATE_TEXT);
      if (this.#source[this.#at++] !== "$") return substitutions;
      substitutions.push(this.next(undefined));
    }
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const text = pattern.exec(this.#source)?.[0] ?? "";
    this.#at += text.length;
    return text;
  }
}

function isEnd({ text }: Token): boolean {
  return text === "" || text === ")" || text === "]" || text === "}";
}

/**
 * Returns what encloses the `await` at an offset, in the function with which `source` begins.
 * Returns nothing if there is no `await`, or the source cannot be read.
 */
export function enclosureAt(source: string, offset: number): Expression | undefined {
  const enclosure: Expression = { calls: [], catches: [], hasCleanup: false };
  const textOf = textIn(source);

  for (let tokens = tokensOfFunction(source, offset); ;) {
    const index = tokens.findIndex(({ start, end }) => start <= offset && offset < end);
    const token = tokens[index];
    if (!token) return undefined;

    const [before, after] = [tokens.slice(0, index), tokens.slice(index + 1)];
    if (declaresResource(before) || beginsAsyncLoop(before)) enclosure.hasCleanup = true;

    if (token.text === "await" && token.start === offset) {
      addCalls(enclosure, after, textOf);
      return enclosure;
    }

    if (token.text === "{") addClauses(enclosure, before, after, textOf);
    tokens = token.inner;
  }
}

/** Returns the expressions that a function returns. */
export function returnedBy(source: string): Expression[] {
  const search = (tokens: Token[], marks: string[]): Expression[] =>
    tokens.flatMap((token, index) => {
      if (token.text === "{") return search(token.inner, ["return"]);
      if (!marks.includes(token.text)) return [];

      const returned: Expression = { calls: [], catches: [], hasCleanup: false };
      addCalls(returned, tokens.slice(index + 1), textIn(source));
      return [returned];
    });

  return search(tokensOfFunction(source, source.length), ["=>"]);
}

/** Scans to the end of the body or expression that contains the offset. */
function tokensOfFunction(source: string, offset: number): Token[] {
  const scanner = new Scanner(source);
  const tokens: Token[] = [];

  try {
    for (;;) {
      const token = scanner.next(tokens.at(-1));
      if (isEnd(token)) return tokens;

      tokens.push(token);
      if (token.end > offset && ["{", ";", ","].includes(token.text)) return tokens;
    }
  } catch {
    return [];
  }
}

function declaresResource(tokens: Token[]): boolean {
  return tokens.some(({ text }, index) => text === "using" && tokens[index + 2]?.text === "=");
}

type TextOf = (token: Token | undefined) => string;

function textIn(source: string): TextOf {
  return (token) => source.slice(token?.start ?? 0, token?.end ?? 0);
}

/** Returns whether these tokens end with a `for await` whose body has begun, or comes next. */
function beginsAsyncLoop(tokens: Token[]): boolean {
  const texts = tokens.map(({ text }) => text);
  const statement = texts.slice(Math.max(texts.lastIndexOf(";"), texts.lastIndexOf("{")) + 1);

  return statement.join(" ").includes("for await (");
}

/** Adds the clauses that follow a block of a `try` statement. */
function addClauses(enclosure: Enclosure, before: Token[], after: Token[], textOf: TextOf): void {
  let next = 0;

  if (before.at(-1)?.text === "try" && after[0]?.text === "catch") {
    const body = after[1]?.text === "(" ? 2 : 1;
    enclosure.catches.push(textOf(after[body]));
    next = body + 1;

    const goesOn = !after[body]?.inner.some(({ text }) => text === "throw");
    if (goesOn && FREES.test(after.slice(next).map(textOf).join(""))) enclosure.hasCleanup = true;
  }

  if (after[next]?.text === "finally") enclosure.hasCleanup = true;
}

/** Adds the calls in an awaited expression, such as `pause(job).catch(refund)`. */
function addCalls(awaited: Expression, tokens: Token[], textOf: TextOf): void {
  for (const [index, token] of tokens.entries()) {
    const previous = tokens[index - 1];
    const isOperand = WORD.test(token.text) && [".", "?.", "new"].includes(previous?.text ?? "new");
    if (!isOperand && ![".", "?.", "(", "["].includes(token.text)) return;

    if (token.text === "(" && previous) addCall(awaited, previous, token, textOf);
  }
}

function addCall(awaited: Expression, callee: Token, given: Token, textOf: TextOf): void {
  // TypeScript calls an imported function as `(0, module.name)()`.
  const name = (callee.inner.at(-1) ?? callee).text;
  const has = (text: string) => given.inner.some((token) => token.text === text);
  const hasCallback = has("=>") || has("function");
  awaited.calls.push(name);

  if (!hasCallback && startsChildren(name, given.inner)) {
    awaited.calls.push(CHILDREN);
    return;
  }

  if (["catch", "allSettled", "any"].includes(name) || (name === "then" && has(","))) {
    awaited.catches.push(textOf(given));

    // Only a step's own promise shows the source of a function that is passed by its name.
    const isUnread =
      name === "catch" && !hasCallback && !STEPS.includes(awaited.calls.at(-2) ?? "");
    if (isUnread) awaited.hasCleanup = true;
  } else if (name === "finally" || textOf(given).includes(".finally(")) {
    awaited.hasCleanup = true;
  } else if (hasCallback && !WITH_WORK.includes(name) && !PASS_ON.includes(name)) {
    // A function that takes a callback, such as `transaction`, may free something after it.
    awaited.hasCleanup = true;
  }

  if (name === "map" && !hasCallback) awaited.calls.push(given.inner.at(-1)?.text ?? name);
  if (PASS_ON.includes(name)) addMembers(awaited, given.inner, textOf);
}

/** Tells a job's `call` and `map` from those of functions and arrays, by their arguments. */
function startsChildren(name: string, given: Token[]): boolean {
  if (name === "call") return /^["'`]/.test(given[0]?.text ?? "");

  return name === "map" && given.slice(0, -1).filter(({ text }) => text === ",").length >= 2;
}

/** Adds the calls in the arguments of `Promise.all` and the like. */
function addMembers(awaited: Expression, tokens: Token[], textOf: TextOf): void {
  for (const [index, token] of tokens.entries()) {
    const previous = tokens[index - 1];

    // An asynchronous callback has a frame of its own.
    if (token.text === "async") return void awaited.calls.push("");

    if (token.text === "(" && previous) addCall(awaited, previous, token, textOf);
    else addMembers(awaited, token.inner, textOf);
  }
}
