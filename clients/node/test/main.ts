// Runs all tests in one process, so that they share a server.

import "./app.js";
import "./batches.js";
import "./drivers.js";
import "./fleet.js";
import "./order-process.js";
import "./recorder.js";
import "./steps.js";
import "./testing.js";
import "./worker.js";
