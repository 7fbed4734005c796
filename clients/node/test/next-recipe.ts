// The manual's recipe for Next, under `next dev` and `next start`.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { startProcess } from "./processes.js";
import { project } from "./project.js";
import { until } from "./server.js";
import { shell } from "./tools.js";

const PAGE = new URL("../../../../docs/application/shipping.md", import.meta.url);
const HANDLER = "console.log(job.arguments)";
const ROUTE = `
  import { mail } from "../../jobs";

  export const dynamic = "force-dynamic";
  export const GET = () => new Response(mail.name);`;

export async function testNextRecipe(t: TestContext, next: string, shop: string, bundler: string) {
  const { env: own, db, rows, has } = await project(t);
  const env = { ...own, NEXT_TELEMETRY_DISABLED: "1" };

  const [, section = ""] = readFileSync(PAGE, "utf8").split("\n## Next\n");
  const [jobs = "", instrumentation = ""] = section.match(/(?<=```ts\n).*?(?=```)/gs) ?? [];
  assert.ok(jobs.includes(HANDLER));

  const site = join(shop, "site");
  const edit = (version: number) =>
    writeFileSync(join(site, "jobs.js"), jobs.replace(HANDLER, `${version}`));
  mkdirSync(join(site, "app/mail"), { recursive: true });
  writeFileSync(join(site, "instrumentation.js"), instrumentation);
  writeFileSync(join(site, "app/mail/route.js"), ROUTE);
  edit(1);

  async function versionOfWorker(): Promise<unknown> {
    const { job_id: id } = (await db.query("select job_id from enqueue('mail.receipt')")).rows[0];
    await has(`select state::text from job_status(${id})`, [["completed"]]);
    return (await rows(`select output from job_status(${id})`))[0]?.[0];
  }

  /** The worker starts before any request. */
  async function serve(...words: string[]) {
    const address = ["--hostname", "127.0.0.1", "--port", "0"];
    const server = startProcess(t, process.execPath, [next, ...words, ...address], {
      env,
      cwd: site,
    });
    await server.says("handling mail.receipt");
    await server.says("http://127.0.0.1:");

    const [origin] = /http:\/\/127\.0\.0\.1:\d+/.exec(server.output()) ?? assert.fail();
    const request = async () => {
      assert.equal(await (await fetch(`${origin}/mail`)).text(), "mail.receipt", server.output());
    };
    return { ...server, request };
  }

  const development = await serve("dev", bundler);
  assert.equal(await versionOfWorker(), 1);

  for (const version of [2, 3]) {
    edit(version);
    await until(() => development.request().then(versionOfWorker), version);
    await has("select count(*)::int from session where ended_at is null", [[1]]);
  }
  development.child.kill("SIGTERM");
  await development.ends();

  edit(4);
  await shell(`"${process.execPath}" "${next}" build ${bundler}`, site, env);
  const production = await serve("start");
  await production.request();
  assert.equal(await versionOfWorker(), 4);

  production.child.kill("SIGTERM");
  assert.doesNotMatch(await production.ends(), /replacing the worker/);
}
