// @ts-check
// Validates the AsyncAPI document on standard input with the official parser.
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";

// Unlike `import`, `require` looks in NODE_PATH.
const { Parser, DiagnosticSeverity } = createRequire(import.meta.url)("@asyncapi/parser");

/** @typedef {{severity: number, message: string, path: string[]}} Diagnostic */
/** @type {{document?: object, diagnostics: Diagnostic[]}} */
const { document, diagnostics } = await new Parser().parse(await text(process.stdin));
const problems = diagnostics.filter(({ severity }) => severity <= DiagnosticSeverity.Warning);
for (const { path, message } of problems) console.error(`${path.join("/")}: ${message}`);
process.exitCode = document && problems.length === 0 ? 0 : 1;
