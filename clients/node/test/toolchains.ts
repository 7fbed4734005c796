// The packed package under each common toolchain.
//
// `toolchains/shop` is the application. `toolchains/quick` pins the tools that always run, and
// `toolchains/long` those that run only with POSTRIDER_TEST_LONG. Both are installed on demand.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as files from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, describe, test } from "node:test";
import { testNextRecipe } from "./next-recipe.js";
import { INSTALL, installOnce, manifestIn, shell, TOOLCHAINS } from "./tools.js";

const PACKAGE = dirname(TOOLCHAINS);
const QUICK_TOOLS = join(TOOLCHAINS, "quick");
const PATH = process.env.PATH ?? "";

const COMPILE = "esbuild shop.ts main.ts --outdir=compiled --log-level=error";
const BUNDLE = "esbuild --bundle --platform=node --log-level=error";
const JEST = "jest --runInBand --no-cache --setupFiles postrider-client/test-database --";

interface Toolchain {
  /** Shell commands that build and run the shop. */
  script: string;
  hasOwnDatabase?: boolean;
  /** In a bundle whose modules have scopes of their own, the package cannot tell its frames. */
  keepsPackageFrames?: boolean;
}

const QUICK: Record<string, Toolchain> = {
  "`require` beside `import`": { script: `${COMPILE} --format=cjs && node both.cjs` },
  Jest: { script: `${COMPILE} --format=cjs && ${JEST} jest.test.js`, hasOwnDatabase: true },
  "ts-node with the old module resolution": { script: "ts-node main.ts" },
  "esbuild's CommonJS bundle": {
    script: `${BUNDLE} main.ts --outfile=dist/main.cjs && node dist/main.cjs`,
  },
  "esbuild's minified ES module bundle": {
    script: `${BUNDLE} main.ts --format=esm --minify --outfile=dist/main.mjs && node dist/main.mjs`,
  },
};

const LONG: Record<string, Toolchain> = {
  "`require` where Node cannot load ES modules with it": {
    script: `${COMPILE} --format=cjs
      node --no-experimental-require-module -r postrider-client/test-database compiled/main.js`,
    hasOwnDatabase: true,
  },
  "esbuild's bundle of an application that uses `require`": {
    script: `${COMPILE} --format=cjs
      ${BUNDLE} compiled/main.js --outfile=dist/main.cjs && node dist/main.cjs`,
    keepsPackageFrames: true,
  },
  "esbuild's bundle with a source map": {
    script: `${BUNDLE} main.ts --minify --sourcemap --outfile=dist/main.cjs
      node --enable-source-maps dist/main.cjs`,
  },
  "webpack's CommonJS bundle of an application that uses `require`": {
    script: `${COMPILE} --format=cjs && node webpack.cjs commonjs && node dist/main.cjs`,
    keepsPackageFrames: true,
  },
  "webpack's ES module bundle": {
    script: `${COMPILE} && node webpack.cjs module && node dist/main.mjs`,
  },
  "Rollup's single file": {
    script: `${COMPILE} && rollup compiled/main.js --file dist/main.mjs -p node-resolve --silent
      node dist/main.mjs`,
  },
  vitest: {
    script: `echo 'export default { test: { setupFiles: "postrider-client/test-database" } }' \\
      >vitest.config.mjs && vitest run vitest.test.mjs`,
    hasOwnDatabase: true,
  },
  Nest: { script: "nest build --path nest/tsconfig.json && node dist/nest/main.js" },
  "Jest with ts-jest, as in Nest": { script: "jest --no-cache -i --preset ts-jest shop.spec" },
  "Next with Turbopack": {
    script: "next build next && node next/request.cjs",
    keepsPackageFrames: true,
  },
  "Next with webpack": { script: "next build next --webpack && node next/request.cjs" },
};

/** Packs a copy, because other tests use `dist` at the same time. */
async function pack(directory: string): Promise<void> {
  const script = `mkdir source && cd source && cp -R "$PACKAGE"/src "$PACKAGE"/*.json .
    npm pack --ignore-scripts=false --loglevel=error && mv *.tgz ../package.tgz`;
  const tools = join(PACKAGE, "node_modules/.bin");
  await shell(script, directory, { PACKAGE, PATH: `${tools}${delimiter}${PATH}` });
}

/** Installs the quick tools once, and links them into a directory. */
async function linkQuickTools(directory: string): Promise<void> {
  files.symlinkSync(await installOnce(QUICK_TOOLS), join(directory, "node_modules"));
}

/** Installs the other tools in the directory, because Turbopack follows no link out of it. */
async function installLongTools(directory: string): Promise<void> {
  files.cpSync(join(TOOLCHAINS, "long"), directory, { recursive: true });
  await shell(INSTALL, directory);
}

describe("the packed package", () => {
  const root = files.mkdtempSync(join(tmpdir(), "postrider-toolchains-"));
  const holdsProgram = (directory: string) => files.existsSync(join(directory, "postrider"));
  const programDirectory = PATH.split(delimiter).find(holdsProgram);
  const program = join(programDirectory ?? assert.fail("put postrider on the PATH"), "postrider");

  let lender: ReturnType<typeof spawn> | undefined;
  let sharedUrl = "";

  before(async () => {
    const started = spawn(program, ["testing", "database"], { stdio: ["pipe", "pipe", "inherit"] });
    lender = started;

    const signal = AbortSignal.timeout(120_000);
    const firstLine = once(createInterface(started.stdout), "line", { signal });
    [[sharedUrl]] = await Promise.all([firstLine, pack(root)]);
  });

  after(() => {
    lender?.stdin?.end();
    files.rmSync(root, { recursive: true });
  });

  /** Creates a shop with the package and the program installed, below a directory with tools. */
  async function createShop(tools: string): Promise<string> {
    const shop = files.mkdtempSync(join(tools, "shop-"));
    files.cpSync(join(TOOLCHAINS, "shop"), shop, { recursive: true });

    const script = `mkdir node_modules && cd node_modules
      mkdir -p postrider-client postrider-server/bin
      tar -xzf "$TARBALL" -C postrider-client --strip-components=1
      printf '#!/bin/sh\\nexec "%s" "$@"\\n' "$PROGRAM" >postrider-server/bin/postrider
      chmod +x postrider-server/bin/postrider`;
    await shell(script, shop, { TARBALL: join(root, "package.tgz"), PROGRAM: program });
    return shop;
  }

  async function check(toolchain: Toolchain, tools: string): Promise<void> {
    const shop = await createShop(tools);

    // The package must find the project's program, so one that fails comes first on the PATH.
    files.writeFileSync(join(shop, "postrider"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
    const commands = [tools, QUICK_TOOLS].map((project) => join(project, "node_modules/.bin"));
    const path = [shop, ...commands, dirname(process.execPath), PATH];

    await shell(toolchain.script, shop, {
      PATH: path.join(delimiter),
      POSTRIDER_PROGRAM: "",
      DATABASE_URL: sharedUrl,
      DRIVER: join(PACKAGE, "package.json"),
      REPORT: join(shop, "report.json"),
      NEXT_TELEMETRY_DISABLED: "1",
    });

    const report = JSON.parse(files.readFileSync(join(shop, "report.json"), "utf8"));
    assert.deepEqual([report.output, report.result], [3, 3]);
    assert.equal(report.isInvalidError, true);
    assert.equal(report.databaseUrl !== sharedUrl, toolchain.hasOwnDatabase ?? false);

    const [firstLine, ...frames] = report.error.split("\n");
    assert.match(firstLine, /^InvalidError: cannot write JSON: arguments\.share is Infinity/);
    if (toolchain.keepsPackageFrames) assert.ok(frames.length > 1, report.error);
    else assert.equal(frames.length, 1, report.error);
  }

  function suite(name: string, toolchains: typeof QUICK, install: typeof linkQuickTools): void {
    describe(name, () => {
      const tools = files.mkdtempSync(join(root, "tools-"));
      before(() => install(tools));

      for (const [title, toolchain] of Object.entries(toolchains)) {
        test(`works under ${title}`, () => check(toolchain, tools));
      }

      for (const bundler of toolchains === LONG ? ["--turbopack", "--webpack"] : []) {
        test(`follows the manual's recipe for Next with ${bundler}`, async (t) => {
          const next = join(tools, "node_modules/next/dist/bin/next");
          await testNextRecipe(t, next, await createShop(tools), bundler);
        });
      }
    });
  }

  test("has the command `postrider-worker`", async () => {
    const installed = join(await createShop(root), "node_modules/postrider-client");
    await shell(`node ${manifestIn(installed).bin["postrider-worker"]} --help`, installed);
  });

  suite("with the quick tools", QUICK, linkQuickTools);
  if (process.env.POSTRIDER_TEST_LONG) suite("with the other tools", LONG, installLongTools);
});
