// The events that a wait asks for, and the one that it gets.

import { millisecondsLeft } from "../base/duration.js";
import { InvalidError, invalid, rejectUnknown } from "../base/errors.js";
import { type Event, type EventFields, toEvent } from "../recording/events.js";
import { validated } from "../values/payloads.js";
import type { AwaitedTypes, ConditionOptions, WaitOptions } from "./methods.js";
import { checkedFlag, checkedText, checkedTime, NAME_BYTES_MAX, type Request } from "./requests.js";

const TYPES_MAX = 20;
const SUBJECT_BYTES_MAX = 1024;
/** Only keeps the line short. The engine checks the filter. */
const FILTER_BYTES_MAX = 64 * 1024;

export function waitRequest(types: AwaitedTypes, subject: string, options: WaitOptions): Request {
  const { since, filter, ...common } = { ...options };

  return {
    ...conditionRequest(types, subject, common),
    type: "wait",
    since: since === undefined ? undefined : checkedTime("since", since),
    filter: filter === undefined ? undefined : checkedText("filter", filter, FILTER_BYTES_MAX),
  };
}

export function conditionRequest(
  types: AwaitedTypes,
  subject: string,
  options: ConditionOptions,
): Request {
  const { timeoutMs, withoutTenant, ...rest } = { ...options };
  const delay_ms = millisecondsLeft("timeoutMs", timeoutMs);
  rejectUnknown(rest);

  const names = definitionsOf(types).map(({ name }) => checkedText("type", name, NAME_BYTES_MAX));
  if (names.length === 0 || names.length > TYPES_MAX) {
    throw invalid("type", `must list 1 to ${TYPES_MAX} types or globs, got ${names.length}`);
  }

  return {
    type: "until",
    delay_ms,
    ...(names.length === 1 ? { event_type: names[0] } : { event_types: names }),
    subject: checkedText("subject", subject, SUBJECT_BYTES_MAX),
    without_tenant: checkedFlag("withoutTenant", withoutTenant),
  };
}

/** Reads the stored result of a wait. The definition of the event's type parses its payload. */
export async function awaitedEvent(
  name: string,
  types: AwaitedTypes,
  stored: unknown,
): Promise<Event | null> {
  const fields = stored as EventFields<unknown> | null;
  if (fields === null) return null;
  if (typeof fields.occurred_at !== "string") {
    throw invalid("name", `the stored result of \`${name}\` is no event; rename the wait`);
  }

  const event = toEvent(fields);
  const all = definitionsOf(types);
  const type = all.length === 1 ? all[0] : all.find((each) => each.name === event.type);
  try {
    if (type?.schema) event.data = await validated(type.schema, event.data, "data");
  } catch (error) {
    if (!(error instanceof InvalidError)) throw error;

    // `jobs retry` looks for the words "passes over event" and the id.
    const hint =
      `a retry with --from-step \`${name}\` passes over event ${event.id} once a correct one ` +
      "is recorded. If the event is right, mend the code and retry without a step";
    throw new InvalidError(error.message, { field: error.field, hint });
  }

  return event;
}

function definitionsOf(types: AwaitedTypes) {
  return [types]
    .flat()
    .map((type) => (typeof type === "string" ? { name: type, schema: undefined } : { ...type }));
}
