// pg-boss with notifications, and with workers that fetch batches without a pause.

import { PgBoss } from "pg-boss";
import { connectionString, FETCH, FETCHES, handle, serve, usesDefaults } from "./adapter.mjs";

const QUEUE = "orders";

const boss = new PgBoss(
  usesDefaults ? { connectionString } : { connectionString, useListenNotify: true },
);
boss.on("error", console.error);
await boss.start();
await boss.createQueue(QUEUE, usesDefaults ? {} : { notify: true });

const options = {
  localConcurrency: FETCHES,
  batchSize: FETCH,
  burstWhenBatchFull: true,
  pollingIntervalSeconds: 0.5,
  notifyPollingIntervalSeconds: 0.5,
};

await serve({
  send: (client, order) =>
    boss.send(QUEUE, order, {
      db: { executeSql: (text, values = []) => client.query({ name: "job", text, values }) },
    }),
  sendBatch: (orders) =>
    boss.insert(
      QUEUE,
      orders.map((data) => ({ data })),
    ),
  work: () => boss.work(QUEUE, usesDefaults ? {} : options, async (jobs) => jobs.forEach(handle)),
});
