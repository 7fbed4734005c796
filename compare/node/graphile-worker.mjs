// Graphile Worker with the settings of its performance guide.

import { Logger, makeWorkerUtils, run } from "graphile-worker";
import { connectionString, FETCH, handle, serve, usesDefaults } from "./adapter.mjs";

const ADD_JOB = { name: "job", text: "select graphile_worker.add_job('ship', $1)" };

const logger = new Logger(() => (level, message) => {
  if (level === "error") console.error(message);
});
const utils = await makeWorkerUtils({ connectionString, logger });

const worker = {
  concurrentJobs: 24,
  maxPoolSize: 25,
  localQueue: { size: FETCH },
  completeJobBatchDelay: 0,
  failJobBatchDelay: 0,
};
const preset = usesDefaults ? {} : { worker };

await serve({
  send: (client, order) => client.query({ ...ADD_JOB, values: [order] }),
  sendBatch: (orders) => utils.addJobs(orders.map((payload) => ({ identifier: "ship", payload }))),
  work: () => run({ connectionString, logger, preset, taskList: { ship: handle } }),
});
