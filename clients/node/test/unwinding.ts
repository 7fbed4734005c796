// What the source around an `await` says about an error there.

import assert from "node:assert/strict";
import { test } from "node:test";
import { enclosureAt } from "../src/enclosure.js";

/** Each function's body, with the number of its catches and whether it frees something. */
const BODIES: [string, number, boolean][] = [
  ["await it", 0, false],
  ["try { await it } catch {}", 1, false],
  ["try { try { if (a) { await it } } catch (e) {} } catch ({ code }) {}", 2, false],
  ["try { await it } finally {}", 0, true],
  ["try { await it } catch (e) {} finally {}", 1, true],
  ["try {} catch (e) { await it } finally {}", 0, true],
  ["try {} catch (e) { await it }", 0, false],
  ["try {} finally { await it }", 0, false],
  ["try {} finally {} try { await it } catch {} try {} finally {}", 1, false],
  ["try { a('}', \"{\", /[/}]/, 1 / 2); /* } */ // }\n await it / 2 } catch {}", 1, false],
  [`try { a(\`}\${b({}, \`{\`)}\${await it}\`) } catch {}`, 1, false],
  ["await using a = b(); try { await it } catch {}", 1, true],
  ["for await (const a of b) { try { await it } catch {} }", 1, true],
  ["await it().then(() => 1).catch(() => 2)", 1, false],
  ["await it().finally(free)", 0, true],
  ["await it.transaction(async (tx) => a(tx))", 0, true],
  ["await it(1)\n a.finally(free)", 0, false],
];

test("the clauses around an await are found", () => {
  for (const [body, catches, hasCleanup] of BODIES) {
    const source = `async ({ job }) => { ${body} }); } catch {} finally {}`;
    const found = enclosureAt(source, source.indexOf("await it"));

    assert.deepEqual([found?.catches.length, found?.hasCleanup], [catches, hasCleanup], body);
  }
});

test("a source that does not fit the stack trace says nothing", () => {
  assert.equal(enclosureAt("async () => { await it }", 3), undefined);
  assert.equal(enclosureAt("async () => { await it ) }", 14), undefined);
});
