// Runs the jobs of the kind `mail.receipt`. See ../../docs/application/workers.md.

import { Discard, Worker } from "postrider-client";

/** @param {import("postrider-client").Job<{ order_id?: number }>} job */
function sendReceipt(job) {
  if (job.arguments.order_id === undefined) throw new Discard("order_id is missing");
  console.log(`sent the receipt for order ${job.arguments.order_id}`);
}

await new Worker().job("mail.receipt", sendReceipt, { concurrency: 4 }).run();
