// Deduplicates events in the consumer's transaction.
//
// An inbox row that committed by itself would lose the event if the work then failed.

import { quote, runInTransaction, type Transaction } from "./drivers.js";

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
    const expression = `${this.#schema}.first_time(input ->> 'consumer', input ->> 'id',
      (input ->> 'occurredAt')::timestamptz, input ->> 'replay')`;
    const input = { consumer: this.#consumer, id, occurredAt, replay: options.replay };
    return runInTransaction(tx, expression, input);
  }
}
