// Runs all tests in one process, so that they share a server.

import "./drivers.js";
import "./recorder.js";
import "./worker.js";
