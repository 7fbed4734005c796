// The text that is stored for an error. `toolchains.ts` checks it in bundles.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { Recorder } from "../src/index.js";
import { describe } from "../src/values/report.js";

function firstLine(thrown: unknown): string | undefined {
  return describe(thrown).split("\n")[0];
}

test("an error's first line has its name and message", () => {
  class CardDeclined extends Error {}
  const disguised = Object.assign(new TypeError("no"), { toString: () => "[object]" });
  const refused = new AggregateError([new Error("connect ECONNREFUSED")]);

  assert.equal(firstLine(new CardDeclined("expired")), "CardDeclined: expired");
  assert.equal(firstLine(new Error("\nInvalid call:\n\ndetails")), "Error: Invalid call:");
  assert.equal(firstLine(disguised), "TypeError: no");
  assert.equal(firstLine(refused), "AggregateError: connect ECONNREFUSED");
  assert.equal(firstLine(new RangeError()), "RangeError");
  assert.match(firstLine({ code: "x".repeat(80), status: 502 }) ?? "", /status: 502/);
});

test("the application's frames come first, and the package's are left out", () => {
  const own = new URL("../src/app/session.js", import.meta.url);
  const frames = [
    "JSON.parse (<anonymous>)",
    "decode (/shop/node_modules/codec/index.js:1:2)",
    "charge (/shop/src/my (old) cards.js:3:4)",
    "Array.map (<anonymous>)",
    `Session.run (${own}:5:6)`,
    "Socket.emit (node:events:7:8)",
    "async file:///shop/src/hooks.js:9:10",
  ].map((frame) => `    at ${frame}`);
  const error = Object.assign(new Error("no"), { stack: ["Error: no", ...frames].join("\n") });

  const expected = ["Error: no", frames[2], frames[6], frames[0], frames[1]];
  assert.deepEqual(describe(error).split("\n"), expected);
});

test("a refused payload names the line that sent it", async () => {
  function sendReceipt() {
    return new Recorder().enqueue({ query: assert.fail }, "mail", { total: Number.NaN });
  }

  const text = await sendReceipt().catch(describe);
  assert.match(`${text}`, /^InvalidError: .*arguments\.total is NaN.*\n +at sendReceipt /);
});

test("a stack that a message quotes appears once", () => {
  const quoted = "Error: first\n    at elsewhere (/shop/remote.js:1:2)";
  assert.equal(describe(new Error(quoted)).split("at elsewhere").length, 2);
});

test("errors from another realm, as under Jest, are errors too", () => {
  const make = `new AggregateError([Object.assign(new Error("no"), { token: "secret" })], "all")`;
  const text = describe(runInNewContext(make));

  assert.match(text, /^AggregateError: all\n.*\n {2}1 of 1: Error: no\n/s);
  assert.doesNotMatch(text, /secret/);
});
