// Postrider's Node package on pg, with a concurrency of 1,000. With the argument `http` it pulls
// from a server, with the highest concurrency, 500.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { App, Worker } from "postrider-client";
import { connectionString, FETCH, FETCHES, handle, serve, usesDefaults } from "./adapter.mjs";

const logger = { warn: console.warn, error: console.error };
const app = new App({ logger });
const ship = app.job("order.ship", handle);
const pool = new pg.Pool({ connectionString });
if (process.argv.includes("install")) await app.declare();

async function pull() {
  const script = fileURLToPath(new URL("../serve", import.meta.url));
  const server = spawn(script, { stdio: ["pipe", "pipe", "inherit"] });
  const [line] = await once(createInterface(server.stdout), "line");
  const worker = new Worker({ url: JSON.parse(line).http_url, logger });
  void worker.job(ship.name, handle, usesDefaults ? {} : { concurrency: FETCH }).serve();
}

function start() {
  return app.start(usesDefaults ? {} : { concurrency: FETCHES * FETCH });
}

await serve({
  send: (client, order) => ship.enqueue(client, order),
  sendBatch: (orders) => ship.enqueueMany(pool, orders),
  work: process.argv.includes("http") ? pull : start,
});
