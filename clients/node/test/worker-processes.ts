// Runs the tests of worker processes side by side. Each has a database of its own, and spends much
// of its time in the package's grace periods.

import { describe, test } from "node:test";
import { testNeighbours } from "./neighbours.js";
import { testStops } from "./stopping.js";

describe("in processes of their own", { concurrency: true }, () => {
  test("neighbours", testNeighbours);
  test("a stop", testStops);
});
