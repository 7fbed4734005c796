import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    dir: "src",
    setupFiles: ["postrider-client/test-database"],
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
