// Deduplicates events in the consumer's transaction.
//
// An inbox row that committed by itself would lose the event if the work then failed. The row is
// therefore written only if two statements see the same transaction id, which works with any driver.

import { quote, run, type Transaction } from "./drivers.js";
import { invalid } from "./errors.js";

const TRANSACTION = "pg_current_xact_id()::text";

export interface FirstTimeOptions {
  /** Each replay applies the event once more. */
  replay?: number | string | null;
}

/** The events that a consumer has applied. */
export class Inbox {
  readonly #consumer: string;
  readonly #schema: string;

  constructor(consumer: string, options: { schema?: string } = {}) {
    this.#consumer = consumer;
    this.#schema = quote(options.schema);
  }

  /** Returns whether to apply the event in this transaction. An id alone must be a UUIDv7. */
  async firstTime(
    tx: Transaction,
    event: { id: string; occurredAt: Date } | string,
    options: FirstTimeOptions = {},
  ): Promise<boolean> {
    const [id, occurredAt] = typeof event === "object" ? [event.id, event.occurredAt] : [event];
    const expression = `case when ${TRANSACTION} = input ->> 0
      then ${this.#schema}.first_time(
        input ->> 1, input ->> 2, (input ->> 3)::timestamptz, input ->> 4)::text
      else 'autocommit' end`;
    const input = [await run(tx, TRANSACTION), this.#consumer, id, occurredAt, options.replay];
    const output = await run(tx, expression, input);
    if (output === "autocommit") {
      throw invalid("tx", "is not in a transaction; begin one that also does the work");
    }
    return output === "true";
  }
}
