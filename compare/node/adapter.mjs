// What the Node adapters share: the payload, and the commands that ../README.md describes.

import { createInterface } from "node:readline";
import pg from "pg";

/** How many jobs a worker fetches at a time. */
export const FETCH = 500;
/** How many fetches a worker may have in progress, where a system lets us choose. */
export const FETCHES = 2;

export const connectionString = process.env.DATABASE_URL ?? "";
/** Whether the system must run with its default settings, and not those for throughput. */
export const usesDefaults = process.env.SETTINGS === "default";

const WARM_UP_MS = 500;
const INSERT_ORDER = { name: "order", text: "insert into orders (customer) values ($1)" };
const INSERT_BARE = { name: "bare", text: "insert into bare (payload) values ($1)" };

/**
 * @typedef {ReturnType<typeof order>} Order
 * @typedef {object} System
 * @property {(client: pg.Client, order: Order) => Promise<unknown>} send
 * @property {(orders: Order[]) => Promise<unknown>} sendBatch
 * @property {() => Promise<unknown>} work
 */

let handled = 0;
let isTracing = false;

/** The handler of every job. */
export function handle() {
  handled += 1;
  if (isTracing) console.log("handled");
}

/** @param {number} id */
function order(id) {
  const customer = `customer-${String(id).padStart(8, "0")}`;
  const note = "Please ring twice and wait a moment.";
  return { id, customer, currency: "EUR", cents: 1250, note };
}

async function connect() {
  const client = new pg.Client({ connectionString });
  await client.connect();
  return client;
}

/**
 * Commits a business row together with a job, or with a bare insert of the same payload.
 * @param {System} system
 * @param {pg.Client} client
 * @param {boolean} withJob
 * @param {Order} payload
 */
async function transact(system, client, withJob, payload) {
  await client.query("begin");
  await client.query({ ...INSERT_ORDER, values: [payload.customer] });
  if (withJob) await system.send(client, payload);
  else await client.query({ ...INSERT_BARE, values: [payload] });
  await client.query("commit");
}

/**
 * Repeats the transaction on several connections, and returns transactions per second.
 * @param {System} system
 * @param {boolean} withJob
 * @param {number} connections
 * @param {number} seconds
 */
async function write(system, withJob, connections, seconds) {
  const clients = await Promise.all(Array.from({ length: connections }, connect));
  const start = performance.now() + WARM_UP_MS;
  const elapsed = () => (performance.now() - start) / 1000;
  let count = 0;
  const writers = clients.map(async (client) => {
    while (elapsed() < seconds) {
      await transact(system, client, withJob, order(count));
      if (elapsed() >= 0) count += 1;
    }
  });
  await Promise.all(writers);
  const rate = count / elapsed();
  await Promise.all(clients.map((client) => client.end()));
  return rate;
}

/**
 * Answers commands until the input ends. The systems create their tables when they connect, so
 * nothing is left to do for the argument `install`.
 * @param {System} system
 */
export async function serve(system) {
  if (process.argv.includes("install")) process.exit();
  const client = await connect();
  console.log("0");
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, first, second, third] = line.split(" ");
    let answer = 0;
    if (command === "write") {
      answer = await write(system, first === "job", Number(second), Number(third));
    } else if (command === "send") await transact(system, client, true, order(0));
    else if (command === "batch") {
      await system.sendBatch(Array.from({ length: Number(first) }, (_, id) => order(id)));
    } else if (command === "work") await system.work();
    else if (command === "trace") isTracing = true;
    else if (command === "count") answer = handled;
    else throw new Error(`unknown command ${line}`);
    console.log(String(answer));
  }
  process.exit();
}
