// Pays for an order and adds it to the ledger, each exactly once. See ../README.md.

import { readFileSync } from "node:fs";
import pg from "pg";
import { Inbox, parseEvent, stringify } from "postrider-client";

/** @type {import("postrider-client").Event<{ amount: number }>} */
const event = parseEvent(readFileSync(0, "utf8"));

// Make the external call outside the transaction. The idempotency key makes it safe to repeat.
const answer = await fetch(String(process.env.PAYMENTS_URL), {
  method: "POST",
  headers: { "Content-Type": "application/json", "Idempotency-Key": event.id },
  body: stringify(event.data),
});
if (!answer.ok) throw new Error(`the payment service answered ${answer.status}`);

// The inbox row and the ledger row commit together.
const client = new pg.Client({ connectionString: process.env.DATABASE_URL });
await client.connect();
await client.query("begin");
if (await new Inbox("ledger").firstTime(client, event)) {
  await client.query("insert into ledger (event_id, amount) values ($1, $2)", [
    event.id,
    String(event.data.amount),
  ]);
}
await client.query("commit");
await client.end();

// Exit code 0 acknowledges the event. An uncaught error exits with another code, causing a retry.
