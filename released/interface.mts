// Prints the public items of the installed Node package as JSON, for `Contract::from_json`.

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const provides: [string, string][] = [];
const requires: [string, string][] = [];

/** Returns the file with the types of an entry point, such as `.` or `./testing`. */
function typesOf(entry: string): string {
  const code = import.meta.resolve(`postrider-client${entry.slice(1)}`);
  return fileURLToPath(code).replace(/js$/, "d.ts");
}

const manifest = JSON.parse(readFileSync("node_modules/postrider-client/package.json", "utf8"));
const paths = typeof manifest.exports === "string" ? ["."] : Object.keys(manifest.exports);
const entries = paths.filter((path) => !path.endsWith(".json"));
const options = { strict: true, module: ts.ModuleKind.NodeNext, lib: ["lib.es2023.d.ts"] };
const program = ts.createProgram(entries.map(typesOf), { ...options, types: ["node"] });
const checker = program.getTypeChecker();

/** Leaves out the type parameters for a job's output, which are optional and not in releases. */
function withoutOutput(name: string): string {
  return name
    .replace(/\b(App|AppOptions)<(boolean|Strict)>/g, "$1")
    .replace(/\bJobHandler<(\w+), Result>/g, "JobHandler<$1>")
    .replace(/\bJobKind<(\w+), unknown, unknown>/g, "JobKind<$1>")
    .replaceAll(", Returned<Result>, Checked<Returned<Result>, Strict>>", ">")
    .replaceAll("OutputOf<Kind, Expected>", "Output")
    .replace(/\bJobStatus<(unknown|Output)>/g, "JobStatus");
}

/** Returns whether this is a type parameter that is `unknown` for users who leave it out. */
function defaultsToUnknown(type: ts.Type): boolean {
  const fallback = type.isTypeParameter() && checker.getDefaultFromTypeParameter(type);
  return Boolean(fallback && fallback.flags & ts.TypeFlags.Unknown);
}

/** Names the members of a union. Sorts nested literals, which TypeScript orders by first use. */
function alternatives(type: ts.Type): string[] {
  if (type.isUnion() && type.types.some(defaultsToUnknown)) return ["unknown"];

  const parts = type.isUnion() ? type.types : [type];
  return parts.map((part) =>
    withoutOutput(checker.typeToString(part, undefined, ts.TypeFormatFlags.NoTruncation)).replace(
      /"\w+"( \| "\w+")+/g,
      (literals) => literals.split(" | ").sort().join(" | "),
    ),
  );
}

/** Returns whether the package declares the symbol for its users. */
function isPublic({ declarations: [declaration] = [], name }: ts.Symbol): boolean {
  if (!declaration || program.isSourceFileDefaultLibrary(declaration.getSourceFile())) return false;
  const hidden = ts.ModifierFlags.NonPublicAccessibilityModifier;
  return !name.startsWith("#") && !(ts.getCombinedModifierFlags(declaration) & hidden);
}

/**
 * Describes a value that users pass, and names what it may be. An object without a name is
 * described by its properties.
 */
function input(item: string, type: ts.Type): string[] {
  const given = checker.getNonNullableType(type);
  const isMerged = given.isIntersection() && !given.types.some((part) => part.isTypeParameter());
  const isUnnamed = isMerged || given.symbol?.name === "__type";
  if (isUnnamed && given.getProperties().length > 0) {
    properties(item, given, true);
    return ["an object"];
  }

  const parts = alternatives(type);
  for (const part of parts) provides.push([item, `may be ${part}`]);
  return parts;
}

/** Describes each list of arguments as a whole, so that one overload cannot cover for another. */
function signature(item: string, call: ts.Signature): void {
  let lists: string[][] = [[]];
  const accept = () => {
    for (const list of lists) provides.push([item, `takes (${list.join(", ")})`]);
  };

  for (const [position, parameter] of call.parameters.entries()) {
    if (checker.isOptionalParameter(parameter.valueDeclaration as never)) accept();
    const parts = input(`${item} argument ${position}`, checker.getTypeOfSymbol(parameter));
    lists = lists.flatMap((list) => parts.map((part) => [...list, part]));
  }
  accept();

  for (const type of alternatives(call.getReturnType()))
    requires.push([item, `may return ${type}`]);
}

function properties(item: string, type: ts.Type, isInput: boolean): void {
  provides.push([item, "exists"]);
  for (const property of type.getProperties().filter(isPublic)) {
    // The name of a symbol's property ends in a number, which differs in each compilation.
    const name = `${item}.${property.name.replace(/@\d+$/, "")}`;
    const of = checker.getTypeOfSymbol(property);
    const isOptional = property.flags & ts.SymbolFlags.Optional;
    if (isInput && !isOptional) requires.push([item, `needs ${property.name}`]);
    provides.push([name, "exists"]);
    if (isInput) input(name, of);
    else if (of.getCallSignatures().length > 0) calls(name, of);
    else for (const part of alternatives(of)) requires.push([name, `may be ${part}`]);
  }
}

function calls(item: string, type: ts.Type): void {
  for (const call of type.getCallSignatures()) signature(item, call);
  for (const call of type.getConstructSignatures()) signature(`new ${item}`, call);
}

/** The interfaces that users write. They only read the others. */
const WRITTEN = /^New|Options$|^(Fleet|JobScope|Logger|Policy)$/;

function exported(name: string, entry: ts.Symbol): void {
  const isAlias = entry.flags & ts.SymbolFlags.Alias;
  const symbol = isAlias ? checker.getAliasedSymbol(entry) : entry;
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const isTypeOnly = entry.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration);

  if (symbol.flags & ts.SymbolFlags.Value && !isTypeOnly) {
    calls(name, checker.getTypeOfSymbol(symbol));
  }
  if (symbol.flags & ts.SymbolFlags.TypeAlias) input(name, type);
  if (type.isClassOrInterface()) {
    properties(name, type, WRITTEN.test(entry.name));
    const bases = type.isClass() ? checker.getBaseTypes(type) : [];
    for (const base of bases) provides.push([name, `is ${base.symbol.name}`]);
  }
}

for (const entry of entries) {
  provides.push([entry, "can be imported"]);
  const module = checker.getSymbolAtLocation(program.getSourceFile(typesOf(entry)) as ts.Node);
  const prefix = entry === "." ? "" : `${entry}: `;
  for (const symbol of module ? checker.getExportsOfModule(module) : []) {
    exported(prefix + symbol.name, symbol);
  }
}
console.log(JSON.stringify({ provides, requires }));
