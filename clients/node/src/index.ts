import { markEndOfPackage } from "./location.js";

export { App, type AppOptions, type RunOnceOptions, type RunOptions } from "./app.js";
export type {
  EventType,
  JobKind,
  KindOptions,
  PeriodicOptions,
  Policy,
  SubscriptionOptions,
  TypeOptions,
} from "./definitions.js";
export type { Transaction } from "./drivers.js";
export {
  BackpressureError,
  EngineError,
  ForgottenError,
  IdTakenError,
  InvalidError,
  PostriderError,
  RejectedError,
  SchemaError,
  StaleError,
  TooLargeError,
  UndeclaredKindError,
  UndeclaredTypeError,
} from "./errors.js";
export type { Database, Fleet } from "./fleet.js";
export type { Hook } from "./hooks.js";
export { type FirstTimeOptions, Inbox } from "./inbox.js";
export { ExactNumber, parse, stringify } from "./json.js";
export {
  type Batch,
  type Delivery,
  type Event,
  type Job,
  parseEvent,
  type Received,
} from "./messages.js";
export {
  ChildFailed,
  Discard,
  Interrupted,
  Retry,
  Snooze,
  StepFailed,
  Suspended,
} from "./outcomes.js";
export type { DatabaseLogin, PasswordCallback } from "./passwords.js";
export type { StandardSchema } from "./payloads.js";
export {
  type Cancellation,
  type Enqueued,
  type EventOptions,
  type GroupCancellation,
  type GroupStatus,
  type JobOptions,
  type JobScope,
  type JobStatus,
  type NewEvent,
  type NewJob,
  Recorder,
} from "./recorder.js";
export type { Logger } from "./report.js";
export type { RunReport } from "./run-report.js";
export type { RunningBatch, RunningDelivery, RunningJob } from "./running.js";
export type { SentrySdk } from "./sentry.js";
export type {
  ChildOptions,
  Children,
  ConditionOptions,
  StepOptions,
  Steps,
  Stored,
  WaitOptions,
  WorkflowSteps,
} from "./steps.js";
export { type HandlerOptions, Worker, type WorkerOptions } from "./worker.js";

// In a bundle, the code from the first import to this line is the package's.
markEndOfPackage();
