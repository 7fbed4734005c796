// Bundles the shop for production, in the format of the argument: `commonjs` or `module`.

const webpack = require("webpack");

const isModule = process.argv[2] === "module";
const options = {
  mode: "production",
  target: "node26",
  entry: "./compiled/main.js",
  // The package loads this optional peer only for a transaction of Drizzle.
  ignoreWarnings: [/resolve .drizzle-orm./],
  experiments: { outputModule: isModule },
  output: { module: isModule, filename: isModule ? "main.mjs" : "main.cjs" },
};

webpack(options, (error, stats) => {
  if (error || stats.hasErrors() || stats.hasWarnings()) {
    throw error ?? new Error(stats.toString("errors-warnings"));
  }
});
