// The handler's transactions in which steps store their results.
//
// A step with its own attempts works within a savepoint, because the handler may catch its failure
// and commit. The rollback would also undo the writes of a step beside it, so none may be there.

import { execute, type Transaction } from "../recording/drivers.js";

const SAVEPOINT = "savepoint postrider_step";

interface Member {
  name: string;
  transaction: string;
  hasSavepoint: boolean;
}

export class StepTransactions {
  #running: Member[] = [];

  /** Adds a step, or returns the name of one with which it cannot share its transaction. */
  enter(step: Member, enclosingStep: string | undefined): string | undefined {
    const sharing = this.#running.filter(({ transaction }) => transaction === step.transaction);
    const beside = sharing.slice(sharing.findIndex(({ name }) => name === enclosingStep) + 1);

    const conflict = beside.find((other) => other.hasSavepoint || step.hasSavepoint);
    if (!conflict) this.#running.push(step);
    return conflict?.name;
  }

  leave(name: string): void {
    this.#running = this.#running.filter((step) => step.name !== name);
  }
}

/** Runs work, and undoes its writes if it throws. */
export async function withSavepoint(tx: Transaction, work: () => unknown): Promise<unknown> {
  await execute(tx, SAVEPOINT);

  try {
    const result = await work();
    await execute(tx, `release ${SAVEPOINT}`);
    return result;
  } catch (error) {
    try {
      await execute(tx, `rollback to ${SAVEPOINT}`);
      await execute(tx, `release ${SAVEPOINT}`);
    } catch {
      // The transaction can no longer commit, and the work's error says more.
    }

    throw error;
  }
}
