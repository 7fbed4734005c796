// The Prisma client for a schema without models. `prisma generate` configures the same runtime, but
// needs over a hundred more packages and downloads a native program.

import { PrismaPg } from "@prisma/adapter-pg";
import { getPrismaClient } from "@prisma/client/runtime/client";

const COMPILER = "@prisma/client/runtime/query_compiler_fast_bg.postgresql";

declare const WebAssembly: { compile(bytes: Buffer): Promise<unknown> };

const PrismaClient = getPrismaClient({
  activeProvider: "postgresql",
  inlineSchema: 'datasource db {\n  provider = "postgresql"\n}',
  runtimeDataModel: { models: {}, enums: {}, types: {} },
  parameterizationSchema: { strings: [], graph: "AAAA" },
  previewFeatures: [],
  clientVersion: "7",
  engineVersion: "",
  compilerWasm: {
    importName: "./query_compiler_fast_bg.js",
    getRuntime: () => import(`${COMPILER}.mjs`),
    async getQueryCompilerWasmModule() {
      const { wasm } = await import(`${COMPILER}.wasm-base64.mjs`);
      return WebAssembly.compile(Buffer.from(wasm, "base64"));
    },
  },
});

export function connectPrisma(connectionString: string) {
  const transactionOptions = { maxWait: 60_000, timeout: 60_000 };
  return new PrismaClient({ adapter: new PrismaPg({ connectionString }), transactionOptions });
}
