// A worker beside a server comes back after a failure, and a hot reload leaves one.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { App } from "../src/index.js";
import { cutDatabase } from "./outage.js";
import { childrenOf, PACKAGE, workshop } from "./processes.js";
import { until } from "./server.js";

const SERVER = `
  import { once } from "node:events";
  import { App } from ${PACKAGE};

  const [databaseUrl, options] = process.argv.slice(2);
  const app = new App({ databaseUrl, logger: console });
  app.job("pid", () => process.pid);
  app.job("deaf", () => new Promise(() => console.log("deaf has started")));
  app.job("retires", () => app.retire());

  setInterval(() => {}, 1000);
  await app.start(JSON.parse(options));
  console.log("serving");`;

export async function testRestarts(t: TestContext): Promise<void> {
  const { url, schema, write, start, enqueue, outputOf } = await workshop(t);
  write("server.mjs", SERVER);

  const serve = (test: TestContext, at: string, options: object) =>
    start(test, process.execPath, "server.mjs", at, JSON.stringify(options));
  const signalEngine = (pid: number, signal: NodeJS.Signals) =>
    process.kill(childrenOf(pid)[0] ?? assert.fail("no engine runs"), signal);

  await t.test("outlives an outage at its start, and each end of its engine", async (t) => {
    const database = await cutDatabase(t, url);
    const server = serve(t, database.url, { restart: true });
    await server.says("serving");
    await server.says("the worker starts again in", 2);

    database.restore();
    await server.says("handling");
    signalEngine(server.pid, "SIGKILL");
    await server.says("handling", 2);
    signalEngine(server.pid, "SIGTERM");
    await server.says("handling", 3);
    assert.equal(await outputOf("pid"), server.pid);

    await enqueue("retires");
    assert.match(await server.ends(), /^SIGTERM: /);
  });

  await t.test("stops while it waits for the database", async (t) => {
    const database = await cutDatabase(t, url);
    const logger = { warn() {}, error() {} };
    const app = new App({ databaseUrl: database.url, schema, strict: true, logger });

    await assert.rejects(app.start({ restart: false }), { name: "EngineError", code: "3" });
    await app.start();
    await app.stop();
  });

  await t.test("throws at a mistake", async () => {
    const app = new App({ databaseUrl: url, schema });
    app.job("mistaken", { backoff: "soon" }, () => {});
    await assert.rejects(app.start({ restart: true }), /policy\.backoff/);
  });

  await t.test("is the only kind that outlives its engine", async (t) => {
    const server = serve(t, url, {});
    await server.says("serving");
    signalEngine(server.pid, "SIGKILL");
    assert.match(await server.ends(), /^SIGTERM: .*the worker has ended/s);
  });

  await t.test("ends its process for a handler that outlasts a killed engine", async (t) => {
    const server = serve(t, url, { restart: true, graceMs: 0 });
    await enqueue("deaf");
    await server.says("deaf has started");
    signalEngine(server.pid, "SIGKILL");
    assert.match(await server.ends(), /ending the process, because these still run: job \d+ of/);
  });
}

/** Each version has a copy of the package, as under a server that bundles it. */
const JOBS = `
  import { once } from "node:events";

  const version = Number(new URL(import.meta.url).search.slice(1));
  const { App } = await import(\`./copy\${version % 2}/index.js\`);

  const app = new App({ name: process.argv[2], logger: console });
  app.job("version", () => version);
  app.job("slow", async () => {
    const told = once(process, "SIGUSR2");
    console.log("slow has started");
    await told;
  });
  await app.start({ graceMs: 600_000 });`;

const DEVELOPMENT_SERVER = `
  import { App } from ${PACKAGE};

  const other = new App({ name: "other" });
  other.job("other", () => "other");
  await other.start();

  let version = 0;
  const load = () => import(\`./jobs.mjs?\${++version}\`).then(() => console.log("evaluated"));
  process.on("SIGHUP", load);
  await load();`;

export async function testReloads(t: TestContext): Promise<void> {
  const { folder, write, start, enqueue, fate, outputOf } = await workshop(t);
  write("package.json", '{"type": "module"}');
  write("jobs.mjs", JOBS);
  write("dev.mjs", DEVELOPMENT_SERVER);
  for (const copy of ["copy0", "copy1"]) {
    cpSync(new URL("../src", import.meta.url), join(folder, copy), { recursive: true });
  }

  await t.test("leaves one worker of a named app, and cuts no job", async (t) => {
    const server = start(t, process.execPath, "dev.mjs", "shop");
    await server.says("evaluated");
    const slow = await enqueue("slow");
    await server.says("slow has started");

    for (const version of [2, 3, 4]) {
      server.child.kill("SIGHUP");
      await server.says("evaluated", version);
      assert.equal(await outputOf("version"), version);
    }
    assert.equal(await outputOf("other"), "other");

    // The other app's engine, the newest, and the first, which still has its job.
    await until(() => childrenOf(server.pid).length, 3);
    server.child.kill("SIGTERM");
    await until(() => childrenOf(server.pid).length, 1);
    server.child.kill("SIGUSR2");

    assert.match(await server.ends(), /^143: (?!.*already handles)/s);
    assert.equal(await fate(slow, "completed"), "1");
  });

  await t.test("of an app without a name is warned of", async (t) => {
    const server = start(t, process.execPath, "dev.mjs");
    await server.says("evaluated");
    server.child.kill("SIGHUP");

    await server.says("another app in this process already handles `version`");
    await server.says("evaluated", 2);
    assert.equal(childrenOf(server.pid).length, 3);
  });
}
