// A worker whose handler does as the test says. See languages.rs.

import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";

const { App, Snooze } = await import(process.argv[2]);
const { policy, batch, backoff_ms, grace_ms } = JSON.parse(process.argv[3]);
const options = {
  maxAttempts: policy.max_attempts,
  timeoutMs: policy.timeout_ms,
  backoff: [backoff_ms],
  batch: batch ?? undefined,
  inOrder: policy.lanes?.in_order,
  lanes: policy.lanes?.by,
  runningMax: policy.lanes?.running_max,
};

const app = new App();
app.subscription("s", app.event("a.b"), options, async ({ event, signal }) => {
  const test = connect(Number(process.env.PORT), "127.0.0.1");
  try {
    test.write(`${event.data}\n`);
    const reply = JSON.parse((await once(createInterface(test), "line", { signal }))[0]);
    if (reply.snooze_ms) throw new Snooze(reply.snooze_ms);
    if (!reply.output) throw new Error("as told");
    return reply.output;
  } finally {
    test.destroy();
  }
});
await app.run({ graceMs: grace_ms });
