// Gives a handler the results of concurrent steps in the order in which they first finished.
//
// The engine replies in the order of the requests. On a later run, a race of steps would therefore
// be won by the step that began first, and the handler could take another branch.

import { setImmediate as nextTurn } from "node:timers/promises";

export class ResultOrder {
  readonly #held: { order: number; release(): void }[] = [];
  #openLookups = 0;
  #isReleasing = false;

  /** Holds all results while the engine is asked for a step, which may have finished earlier. */
  async during<T>(lookup: Promise<T>): Promise<T> {
    this.#openLookups++;
    try {
      return await lookup;
    } finally {
      this.#openLookups--;
      if (this.#held.length > 0) void this.#release();
    }
  }

  /** Waits for the turn of a result. One of this run has no order, and follows the stored ones. */
  async turn(order = Number.MAX_SAFE_INTEGER): Promise<void> {
    if (this.#openLookups === 0 && !this.#isReleasing) return;

    await new Promise<void>((release) => {
      const index = this.#held.findLastIndex((each) => each.order <= order) + 1;
      this.#held.splice(index, 0, { order, release });
    });
  }

  async #release(): Promise<void> {
    if (this.#isReleasing) return;
    this.#isReleasing = true;

    // In each turn, the branch that has got a result asks for its next step.
    for (await nextTurn(); this.#openLookups === 0 && this.#held.length > 0; await nextTurn()) {
      this.#held.shift()?.release();
    }

    this.#isReleasing = false;
  }
}
