// The hook that runs each handler in a span, where the application has OpenTelemetry.
//
// A span has no payload, key or subject, and no error's message, which may quote them.

import {
  type Attributes,
  registeredSdk,
  remoteSpan,
  type Sdk,
  SPAN,
  type Span,
} from "../recording/opentelemetry.js";
import { isError } from "../values/losses.js";
import { nameOf } from "../values/report.js";
import type { Hook } from "./messages.js";
import { type Delivery, databaseOf, type Job } from "./messages.js";
import { Scope, UnhandledError } from "./scope.js";
import { failedDeliveries, failureOf, retriedStep, type Verdict } from "./verdict.js";

/** The API's `SpanKind.CONSUMER` and `SpanStatusCode.ERROR`. */
const [CONSUMER, ERROR] = [4, 2];

/** Continues the trace in a message's headers. A batch starts a trace, with links to theirs. */
export function spanHook({ trace, context }: Sdk): Hook {
  return (message, next) => {
    const isJob = "kind" in message;
    const batch = isJob ? undefined : message.batch;
    const remote = batch ? undefined : remoteSpan(isJob ? message.headers : message.event.headers);
    const links = (batch?.deliveries ?? [])
      .map(({ event }) => remoteSpan(event.headers))
      .flatMap((linked) => (linked ? [{ context: linked }] : []));

    // The span that was active when the worker started is no job's parent.
    const parent = remote
      ? context.active().setValue(SPAN, { spanContext: () => remote, isRecording: () => false })
      : context.active().deleteValue(SPAN);

    const name = `process ${isJob ? message.kind : message.subscription}`;
    const options = { kind: CONSUMER, attributes: attributesOf(message), links };
    const span = trace.getTracer("postrider-client").startSpan(name, options, parent);
    Scope.current()?.onVerdict((verdict) => end(span, message, verdict));

    return context.with(parent.setValue(SPAN, span), next);
  };
}

/** Exports the spans that have ended, because an SDK sends them in batches. */
export async function flushSpans(): Promise<void> {
  await registeredSdk()?.trace.getDelegate?.().forceFlush?.();
}

function attributesOf(message: Job | Delivery): Attributes {
  const common = {
    "messaging.system": "postrider",
    "messaging.operation.name": "process",
    "messaging.operation.type": "process",
    ...databaseOf(message),
  };

  if ("kind" in message) {
    return {
      ...common,
      "messaging.destination.name": message.kind,
      "messaging.message.id": `${message.id}`,
      "postrider.attempt": message.attempt,
    };
  }

  const { subscription, batch, event, attempt } = message;
  const own = batch
    ? { "messaging.batch.message_count": batch.deliveries.length }
    : {
        "messaging.message.id": event.id,
        "postrider.event_type": event.type,
        "postrider.attempt": attempt,
      };

  return { ...common, "messaging.destination.name": subscription, ...own };
}

function end(span: Span, message: Job | Delivery, verdict: Verdict): void {
  const failure =
    failureOf(verdict) ?? retriedStep(verdict) ?? failedDeliveries(message, verdict)[0];

  if (failure) {
    const error = failure.error instanceof UnhandledError ? failure.error.cause : failure.error;
    span.setAttribute("error.type", isError(error) ? nameOf(error) : "_OTHER");
    span.setStatus({ code: ERROR });
  }

  span.end();
}
