// BullMQ on PostgreSQL, with a concurrency of 8 and a connection for each job. Its guide names 8 to
// 32, and 32 gains nothing on two cores. It keeps finished jobs, as it does by default.

import { createPostgresBackend, Queue, Worker } from "bullmq";
import { connectionString, handle, serve, usesDefaults } from "./adapter.mjs";

const QUEUE = "orders";
const CONCURRENCY = 8;

const connection = { connectionString, migrate: process.argv.includes("install") };
const queue = new Queue(QUEUE, { connection }, createPostgresBackend);
await queue.waitUntilReady();

/** @type {WeakMap<import("pg").Client, typeof queue>} */
const queues = new WeakMap();

/**
 * Returns a queue that adds jobs within the transaction of `client`. BullMQ takes a pool but no
 * transaction, so it gets a pool that has only this connection.
 * @param {import("pg").Client} client
 */
async function queueOn(client) {
  const known = queues.get(client);
  if (known) return known;

  await client.query("set search_path = bullmq, public");
  const query = client.query.bind(client);
  const ignore = () => undefined;
  const pool = {
    query,
    connect: async () => ({ query, release: ignore }),
    end: ignore,
    on: ignore,
  };
  const options = { connection: pool, skipMetasUpdate: true };
  const created = new Queue(QUEUE, options, createPostgresBackend);
  queues.set(client, created);
  return created;
}

function work() {
  const tuned = { connection: { ...connection, max: CONCURRENCY }, concurrency: CONCURRENCY };
  const options = usesDefaults ? { connection } : tuned;
  const worker = new Worker(QUEUE, async () => handle(), options, createPostgresBackend);
  return worker.on("error", console.error).waitUntilReady();
}

await serve({
  send: async (client, order) => (await queueOn(client)).add("ship", order),
  sendBatch: (orders) => queue.addBulk(orders.map((data) => ({ name: "ship", data }))),
  work,
});
