// Prints the public items of the installed Node package as JSON, for `Contract::from_json`.

import { fileURLToPath } from "node:url";
import ts from "typescript";

const provides: [string, string][] = [];
const requires: [string, string][] = [];

const index = fileURLToPath(import.meta.resolve("postrider-client")).replace(/js$/, "d.ts");
const options = { strict: true, module: ts.ModuleKind.NodeNext, lib: ["lib.es2023.d.ts"] };
const program = ts.createProgram([index], { ...options, types: ["node"] });
const checker = program.getTypeChecker();

/** Names the members of a union. Sorts nested literals, which TypeScript orders by first use. */
function alternatives(type: ts.Type): string[] {
  const parts = type.isUnion() ? type.types : [type];
  return parts.map((part) =>
    checker
      .typeToString(part, undefined, ts.TypeFormatFlags.NoTruncation)
      .replace(/"\w+"( \| "\w+")+/g, (literals) => literals.split(" | ").sort().join(" | ")),
  );
}

/** Returns whether the package declares the symbol for its users. */
function isPublic({ declarations: [declaration] = [], name }: ts.Symbol): boolean {
  if (!declaration || program.isSourceFileDefaultLibrary(declaration.getSourceFile())) return false;
  const hidden = ts.ModifierFlags.NonPublicAccessibilityModifier;
  return !name.startsWith("#") && !(ts.getCombinedModifierFlags(declaration) & hidden);
}

/** Describes a value that users pass. An object without a name is described by its properties. */
function input(item: string, type: ts.Type): void {
  const given = checker.getNonNullableType(type);
  const isUnnamed = given.isIntersection() || given.symbol?.name === "__type";
  if (isUnnamed && given.getProperties().length > 0) properties(item, given, true);
  else for (const part of alternatives(type)) provides.push([item, `may be ${part}`]);
}

function signature(item: string, call: ts.Signature): void {
  provides.push([item, "can be called"]);
  for (const [position, parameter] of call.parameters.entries()) {
    const isOptional = checker.isOptionalParameter(parameter.valueDeclaration as never);
    if (!isOptional) requires.push([item, `needs argument ${position}`]);
    input(`${item} argument ${position}`, checker.getTypeOfSymbol(parameter));
  }
  for (const type of alternatives(call.getReturnType()))
    requires.push([item, `may return ${type}`]);
}

function properties(item: string, type: ts.Type, isInput: boolean): void {
  provides.push([item, "exists"]);
  for (const property of type.getProperties().filter(isPublic)) {
    const [name, of] = [`${item}.${property.name}`, checker.getTypeOfSymbol(property)];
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

const source = program.getSourceFile(index) as ts.SourceFile;
for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(source) as never)) {
  const isAlias = exported.flags & ts.SymbolFlags.Alias;
  const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
  const [{ name }, type] = [exported, checker.getDeclaredTypeOfSymbol(symbol)];
  if (symbol.flags & ts.SymbolFlags.Value) calls(name, checker.getTypeOfSymbol(symbol));
  if (symbol.flags & ts.SymbolFlags.TypeAlias) input(name, type);
  if (type.isClassOrInterface()) {
    // Users write these, and only read the others.
    properties(name, type, /^New|Options$|^Logger$/.test(name));
    const bases = type.isClass() ? checker.getBaseTypes(type) : [];
    for (const base of bases) provides.push([name, `is ${base.symbol.name}`]);
  }
}
console.log(JSON.stringify({ provides, requires }));
