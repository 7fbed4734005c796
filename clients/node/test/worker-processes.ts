// Runs the tests of worker processes side by side. Each has a database of its own, and spends much
// of its time in the package's grace periods.

import { describe, test } from "node:test";
import { testHealth } from "./health.js";
import { testNeighbours } from "./neighbours.js";
import { testReloads, testRestarts } from "./started.js";
import { testStops } from "./stopping.js";
import { testSubprocesses } from "./subprocesses.js";

describe("in processes of their own", { concurrency: true }, () => {
  test("neighbours", testNeighbours);
  test("a stop", testStops);
  test("a worker with `restart`", testRestarts);
  test("a hot reload", testReloads);
  test("a handler's programs", testSubprocesses);
  test("the health probe", testHealth);
});
