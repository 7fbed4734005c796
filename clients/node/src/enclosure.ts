// Reads from a function's source what an error at one of its `await`s would run.

/** What lies between an `await` and the end of its function. */
export interface Enclosure {
  /** The source of each `catch` that would get the error. */
  catches: string[];
  /** Whether code that frees something would run, or might. */
  hasCleanup: boolean;
}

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
export function enclosureAt(source: string, offset: number): Enclosure | undefined {
  const enclosure: Enclosure = { catches: [], hasCleanup: false };
  const textOf = (token: Token | undefined) => source.slice(token?.start ?? 0, token?.end ?? 0);

  for (let tokens = tokensOfFunction(source, offset); ; ) {
    const index = tokens.findIndex(({ start, end }) => start <= offset && offset < end);
    const token = tokens[index];
    if (!token) return undefined;

    const [before, after] = [tokens.slice(0, index), tokens.slice(index + 1)];
    if (declaresResource(before)) enclosure.hasCleanup = true;

    if (token.text === "await" && token.start === offset) {
      addCalls(enclosure, after, textOf);
      return enclosure;
    }

    if (token.text === "{") addClauses(enclosure, before, after, textOf);
    tokens = token.inner;
  }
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

/** Adds the clauses that follow a block of a `try` statement, and the end of a `for await`. */
function addClauses(enclosure: Enclosure, before: Token[], after: Token[], textOf: TextOf): void {
  const head = before.at(before.at(-1)?.text === "(" ? -2 : -1)?.text;
  let next = 0;

  if (head === "try" && after[0]?.text === "catch") {
    const body = after[1]?.text === "(" ? 2 : 1;
    enclosure.catches.push(textOf(after[body]));
    next = body + 1;
  }

  if (after[next]?.text === "finally" || head === "await") enclosure.hasCleanup = true;
}

/** Adds the calls in an awaited expression, such as `pause(job).catch(refund)`. */
function addCalls(enclosure: Enclosure, expression: Token[], textOf: TextOf): void {
  let previous = "new";

  for (const token of expression) {
    const isOperand = WORD.test(token.text) && [".", "?.", "new"].includes(previous);
    if (!isOperand && ![".", "?.", "(", "["].includes(token.text)) return;

    if (token.text === "(") addCall(enclosure, previous, token, textOf);
    previous = token.text;
  }
}

function addCall(enclosure: Enclosure, name: string, given: Token, textOf: TextOf): void {
  const has = (text: string) => given.inner.some((token) => token.text === text);

  if (["catch", "allSettled", "any"].includes(name) || (name === "then" && has(","))) {
    enclosure.catches.push(textOf(given));
  } else if (name === "finally" || textOf(given).includes(".finally(")) {
    enclosure.hasCleanup = true;
  } else if (!["then", "step"].includes(name) && (has("=>") || has("function"))) {
    // A function that takes a callback, such as `transaction`, may free something after it.
    enclosure.hasCleanup = true;
  }
}
