// All that the package exports. `index.ts` and `bundled.ts` pass it on.

import { markEndOfPackage } from "./base/location.js";

export { App, type AppOptions } from "./app/app.js";
export type {
  ForwardOptions,
  KindOptions,
  PeriodicOptions,
  Policy,
  SubscriptionOptions,
  TimerOptions,
  TypeOptions,
  WatchOptions,
} from "./app/declarations.js";
export type { DatabaseLogin, PasswordCallback } from "./app/passwords.js";
export type { RunningBatch, RunningDelivery, RunningJob } from "./app/received.js";
export type { Rehearsal, RehearsalFinding } from "./app/rehearsal.js";
export type { RunOnceOptions, RunOptions, StartOptions } from "./app/run-options.js";
export type { RunReport } from "./app/run-report.js";
export {
  BackpressureError,
  type EndReason,
  EngineError,
  ForgottenError,
  IdTakenError,
  InvalidError,
  JobFailedError,
  JobNotFoundError,
  OutputLostError,
  PostriderError,
  RejectedError,
  RolledBackError,
  SchemaError,
  StaleError,
  TooLargeError,
  UndeclaredKindError,
  UndeclaredTypeError,
  WaitTimeoutError,
} from "./base/errors.js";
export type { Database, Fleet } from "./base/fleet.js";
export {
  ChildFailed,
  Discard,
  Interrupted,
  Retry,
  Snooze,
  StepFailed,
  Suspended,
} from "./base/outcomes.js";
export { captureConsole, jobLogStream } from "./handlers/loggers.js";
export type { Batch, Delivery, Hook, Job, Received } from "./handlers/messages.js";
export type { SentrySdk } from "./handlers/sentry.js";
export { type HandlerOptions, Worker, type WorkerOptions } from "./http/worker.js";
export type { EventType, JobKind } from "./recording/definitions.js";
export type { Transaction } from "./recording/drivers.js";
export { type Event, parseEvent } from "./recording/events.js";
export type { FollowOptions, LogEntry, LogLevel, ResultOptions } from "./recording/following.js";
export { type FirstTimeOptions, Inbox } from "./recording/inbox.js";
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
} from "./recording/recorder.js";
export type {
  Schedule,
  ScheduleChange,
  ScheduleFilter,
  ScheduleOptions,
} from "./recording/schedules.js";
export type {
  Branches,
  ChildOptions,
  Children,
  ConditionOptions,
  StepOptions,
  Steps,
  Stored,
  WaitOptions,
  Winner,
  WorkflowSteps,
} from "./steps/methods.js";
export type { StepsWithSchema } from "./steps/schemas.js";
export { ExactNumber, parse, stringify } from "./values/json.js";
export type { StandardSchema } from "./values/payloads.js";
export type { Logger } from "./values/report.js";

// In a bundle, the code from the first import to this line is the package's.
markEndOfPackage();
