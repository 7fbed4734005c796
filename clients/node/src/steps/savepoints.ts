// A step with its own attempts works within a savepoint of the handler's transaction, because the
// handler may catch its failure and commit.

import { execute, type Transaction } from "../recording/drivers.js";

const SAVEPOINT = "savepoint postrider_step";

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
