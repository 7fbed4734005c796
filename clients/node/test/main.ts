// Runs all tests in one process, so that they share a server.

import "./app.js";
import "./batches.js";
import "./command.js";
import "./declarations.js";
import "./drivers.js";
import "./errors.js";
import "./fleet.js";
import "./hosted.js";
import "./keys.js";
import "./order-process.js";
import "./program.js";
import "./recorder.js";
import "./refusals.js";
import "./sentry.js";
import "./steps.js";
import "./strict.js";
import "./testing.js";
import "./toolchains.js";
import "./tracing.js";
import "./unwinding.js";
import "./values.js";
import "./watches.js";
import "./worker.js";
import "./worker-processes.js";
