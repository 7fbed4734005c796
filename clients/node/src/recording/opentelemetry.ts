// The application's OpenTelemetry, if it has one, and the W3C headers of its spans.
//
// Every copy of `@opentelemetry/api` 1.x keeps the SDK in one global, so the package imports
// nothing, and no bundler has to resolve anything. The application's propagators are not used:
// they may write baggage, which would reach webhooks, and they need not know `traceparent`.

import { isPlainRecord } from "../values/losses.js";

const REGISTRY = Symbol.for("opentelemetry.js.api.1");
/** The key under which a context holds its span. */
export const SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
/** A later version than 00 may have further fields. */
const TRACEPARENT =
  /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(?:$|-)/;
const HEADERS_BYTES_MAX = 8192;

export type Attributes = Record<string, string | number | undefined>;
type Headers = Record<string, string>;

export interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  traceState?: { serialize(): string } | undefined;
  isRemote?: boolean;
}

export interface Span {
  spanContext(): SpanContext;
  setAttribute(name: string, value: string | number): unknown;
  setStatus(status: { code: number }): unknown;
  end(): void;
}

export interface Context {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): Context;
  deleteValue(key: symbol): Context;
}

interface SpanOptions {
  kind: number;
  attributes: Attributes;
  links: { context: SpanContext }[];
}

interface Provider {
  getTracer(name: string): { startSpan(name: string, options: SpanOptions, parent: Context): Span };
  /** The registered provider is a proxy for that of the SDK. */
  getDelegate?(): Provider;
  forceFlush?(): Promise<void>;
}

export interface Sdk {
  trace: Provider;
  context: { active(): Context; with<T>(context: Context, work: () => T): T };
}

/** Returns the SDK, if one is registered now. */
export function registeredSdk(): Sdk | undefined {
  const registry = (globalThis as { [REGISTRY]?: Partial<Sdk> })[REGISTRY];
  return registry?.trace && registry.context ? (registry as Sdk) : undefined;
}

/** Returns the headers that continue the active span, if there is one. */
export function activeTrace(): Headers | undefined {
  const span = registeredSdk()?.context.active().getValue(SPAN) as Span | undefined;
  if (!span) return undefined;

  const { traceId, spanId, traceFlags, traceState } = span.spanContext();
  const traceparent = `00-${traceId}-${spanId}-${(traceFlags ?? 0).toString(16).padStart(2, "0")}`;
  if (!TRACEPARENT.test(traceparent)) return undefined;

  const tracestate = traceState?.serialize();
  return tracestate ? { traceparent, tracestate } : { traceparent };
}

/** Adds a trace to headers without one. Leaves invalid headers as they are, to be refused. */
export function withTrace(given: Headers | undefined, trace: Headers): Headers {
  const headers = given ?? {};
  if (!isPlainRecord(headers)) return headers;
  if (headerIn(headers, "traceparent") !== undefined) return headers;

  // A trace must not get an event or a job refused, so what does not fit is left out.
  let traced = headers;
  for (const [name, value] of Object.entries(trace)) {
    const longer = { ...traced, [name]: value };
    if (storedBytes(longer) > HEADERS_BYTES_MAX) break;
    if (headerIn(headers, name) === undefined && !/\p{Cc}/u.test(value)) traced = longer;
  }
  return traced;
}

/** Returns the length of the text that `jsonb` prints, which has a space after each separator. */
function storedBytes(headers: Headers): number {
  let bytes = 0;
  for (const [name, value] of Object.entries(headers)) {
    bytes += Buffer.byteLength(JSON.stringify([name, String(value)])) + 1;
  }
  return bytes;
}

/** Returns the span that headers name, unless they have no valid `traceparent`. */
export function remoteSpan(headers: Headers = {}): SpanContext | undefined {
  const [, traceId, spanId, flags] = TRACEPARENT.exec(headerIn(headers, "traceparent") ?? "") ?? [];
  if (!traceId || !spanId || !flags) return undefined;

  const state = headerIn(headers, "tracestate");
  const traceState = state ? new TraceState(state) : undefined;
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16), traceState, isRemote: true };
}

function headerIn(headers: Headers, wanted: string): string | undefined {
  return Object.entries(headers).find(([name]) => name.toLowerCase() === wanted)?.[1];
}

/** The API's interface to the header `tracestate`. Samplers read and change it. */
class TraceState {
  readonly #members: string[];

  constructor(header: string) {
    const members = header.split(",").map((member) => member.trim());
    this.#members = members.filter((member) => member.includes("="));
  }

  get(key: string): string | undefined {
    return this.#members.find((member) => member.startsWith(`${key}=`))?.slice(key.length + 1);
  }

  set(key: string, value: string): TraceState {
    return new TraceState(`${key}=${value},${this.unset(key).serialize()}`);
  }

  unset(key: string): TraceState {
    return new TraceState(this.#members.filter((member) => !member.startsWith(`${key}=`)).join());
  }

  serialize(): string {
    return this.#members.join();
  }
}
