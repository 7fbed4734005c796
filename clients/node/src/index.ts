export type { Logger } from "./attempt.js";
export type { Transaction } from "./drivers.js";
export {
  BackpressureError,
  ForgottenError,
  IdTakenError,
  InvalidError,
  PostriderError,
  RejectedError,
  SchemaError,
  TooLargeError,
  UndeclaredKindError,
  UndeclaredTypeError,
} from "./errors.js";
export { type FirstTimeOptions, Inbox } from "./inbox.js";
export { ExactNumber, parse, stringify } from "./json.js";
export { type Delivery, type Event, type Job, parseEvent } from "./messages.js";
export { Discard, Interrupted, Retry, Snooze } from "./outcomes.js";
export {
  type Enqueued,
  type EventOptions,
  type JobOptions,
  type NewEvent,
  type NewJob,
  Recorder,
} from "./recorder.js";
export { type HandlerOptions, Worker, type WorkerOptions } from "./worker.js";
