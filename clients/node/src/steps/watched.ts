// The promise of a step, sleep or wait, which notes what the handler does with it.

type Callback<Value, Result> = ((value: Value) => Result | PromiseLike<Result>) | null | undefined;

/** What a handler has done with a promise. */
export class Uses {
  readonly catches: object[] = [];
  hasCleanup = false;
  isAwaited = false;
  /** Whether another promise was derived, whose uses cannot be seen. */
  isChained = false;
  onAwait: (() => void) | undefined;
}

export class Watched<T> extends Promise<T> {
  #uses: Uses | undefined;

  static {
    // `await`, `then` and the combinators all read this property. If it is `Promise`, they use the
    // promise itself rather than a wrapper, which would hide its `catch`.
    Object.defineProperty(Watched.prototype, "constructor", {
      get(this: object) {
        if (#uses in this && this.#uses) {
          this.#uses.isAwaited = true;
          this.#uses.onAwait?.();
        }
        return Promise;
      },
    });
  }

  constructor(result: Promise<T>, uses: Uses) {
    super((resolve) => resolve(result));
    this.#uses = uses;
  }

  /** Keeps Node from reporting the rejection. Before that, it would cut the stack trace. */
  markAsHandled(): void {
    const uses = this.#uses;
    this.#uses = undefined;
    super.then(undefined, () => {});
    this.#uses = uses;
  }

  // biome-ignore lint/suspicious/noThenProperty: It is a promise.
  override then<A = T, B = never>(
    fulfilled?: Callback<T, A>,
    rejected?: Callback<unknown, B>,
  ): Promise<A | B> {
    if (rejected && !isBuiltIn(rejected)) this.#uses?.catches.push(rejected);

    const hasOwnCallback = [fulfilled, rejected].some((each) => each && !isBuiltIn(each));
    if (hasOwnCallback && this.#uses) this.#uses.isChained = true;

    return super.then(fulfilled, rejected);
  }

  override finally(cleanUp?: (() => void) | null): Promise<T> {
    if (this.#uses) this.#uses.hasCleanup = true;

    return super.finally(cleanUp);
  }
}

/** Returns whether a function is one of those that promises make for each other. */
function isBuiltIn(callback: { name: string }): boolean {
  return callback.name === "" && `${callback}`.includes("[native code]");
}
