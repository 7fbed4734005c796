// Deduplicates events in the consumer's transaction.
//
// An inbox row that committed by itself would lose the event if the work then failed.

import { quote, runInTransaction, type Transaction } from "./drivers.js";

/**
 * The options of {@link Inbox.firstTime}.
 * @category Handlers
 */
export interface FirstTimeOptions {
  /**
   * The id of the replay that has sent the event, usually `delivery.replayId`. Each replay then
   * applies the event once more. By default, a replayed event counts as a duplicate.
   */
  replay?: number | string | null;
}

/**
 * Remembers which events a consumer has applied, so that an event which arrives twice changes its
 * database once. Use it where you cannot call `complete`: in a {@link Worker} over HTTP, behind a
 * broker or a webhook, or in another database. That database needs Postrider's schema, from
 * `postrider migrate`.
 *
 * @example
 * ```ts
 * const inbox = new Inbox("ledger");
 *
 * await knex.transaction(async (tx) => {
 *   if (await inbox.firstTime(tx, event)) {
 *     await tx("ledger").insert({ amount: event.data.amount });
 *   }
 * });
 * ```
 * @category Handlers
 */
export class Inbox {
  readonly #consumer: string;
  readonly #schema: string;

  /**
   * Creates an inbox, which uses no connection.
   * @param consumer - A name that you choose: 1 to 128 letters, digits, `.`, `_` and `-`. Consumers
   *   with different names are independent of each other.
   * @throws An {@link InvalidError} if the name of the schema is empty or longer than 63 bytes.
   */
  constructor(
    consumer: string,
    options: {
      /**
       * The PostgreSQL schema that has Postrider's functions, `"postrider"` by default. Unlike an
       * `App`, this class does not read `POSTRIDER_SCHEMA`.
       */
      schema?: string;
    } = {},
  ) {
    this.#consumer = consumer;
    this.#schema = quote(options.schema);
  }

  /**
   * Returns true if this consumer has not applied the event yet, and notes the event in your
   * transaction. Do the work in the same transaction, so that the note commits if and only if the
   * work does. If another open transaction has asked about the same event, the call waits for it.
   * @param tx - The open transaction that does the work. A pool is refused.
   * @param event - An {@link Event}, or only its id, for example from the header `webhook-id`. An
   *   id alone must be a UUIDv7. With another UUID, as from an adopted outbox, pass
   *   `{ id, occurredAt }`.
   * @throws
   * - {@link ForgottenError} (`PR009`) if the event is older than the inbox's retention, 30 days by
   *   default.
   * - {@link InvalidError} if `tx` is not in a transaction, or if the id or the consumer's name is
   *   invalid (`PR002`).
   */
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
