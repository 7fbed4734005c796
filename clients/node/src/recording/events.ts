// Recorded events, as handlers and waits get them.

import { parse } from "../values/json.js";

/** A recorded event. If its payload is not JSON, `data` is undefined and `body` has the bytes. */
export interface Event<T = unknown> {
  id: string;
  seq: number;
  type: string;
  subject: string;
  key: string;
  tenant: string;
  occurredAt: Date;
  data: T;
  headers: Record<string, string>;
  body: Uint8Array | null;
  contentType: string | null;
}

export interface EventFields<T> extends Omit<Event<T>, "occurredAt" | "body" | "contentType"> {
  occurred_at: string;
  body?: string;
  content_type?: string;
}

/** Reads an event as `postrider tail` prints it. */
export function parseEvent<T = unknown>(text: string): Event<T> {
  return toEvent(parse(text) as EventFields<T>);
}

export function toEvent<T>({ occurred_at, body, content_type, ...rest }: EventFields<T>): Event<T> {
  return {
    ...rest,
    occurredAt: new Date(occurred_at),
    body: body === undefined ? null : Buffer.from(body, "hex"),
    contentType: content_type ?? null,
  };
}
