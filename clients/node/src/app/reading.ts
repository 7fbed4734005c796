// Checks for a rehearsal that a stored payload can be read. No handler or hook runs.

import { toEvent } from "../recording/events.js";
import { describe } from "../values/report.js";
import type { WorkLine } from "./received.js";
import type { Handler } from "./run.js";

/** Returns the answer to a line with `read_only`. It never rejects. */
export async function readingAnswer(
  line: WorkLine,
  handlers: ReadonlyMap<string, Handler>,
): Promise<string> {
  const handler = handlers.get(line.type === "job" ? line.kind : line.subscription) as Handler;

  try {
    for (const message of messagesOf(line)) await handler.parse?.(message as never);
  } catch (thrown) {
    return JSON.stringify({ type: "failed", id: line.id, error: describe(thrown) });
  }

  return JSON.stringify({ type: "done", id: line.id });
}

function messagesOf(line: WorkLine): object[] {
  if (line.type === "job") return [{ arguments: line.arguments }];

  const deliveries = line.type === "batch" ? line.deliveries : [line];
  return deliveries.map(({ event }) => ({ event: toEvent(event) }));
}
