// Interruptions do not change what a handler does: generated programs run straight through, and
// again with a suspension, a deployment or a kill at each point.
//
// The engine here is a model in memory, so that thousands of runs take seconds. The tests of steps
// and the order process have the real one.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { RunningJob } from "../src/index.js";
import { type Reply, type Request, Requests } from "../src/requests.js";
import { Run } from "../src/run.js";
import type { JobLine } from "../src/running.js";
import type { Ending } from "../src/unwinding.js";
import { program } from "./programs.js";

const SEEDS = process.env.POSTRIDER_TEST_LONG ? 2_000 : 25;
/** Larger programs add time, and nothing new. */
const POINTS_MAX = 50;
const LINE = { type: "job", id: 1, kind: "generated", tick_at: null } as JobLine;

type Handler = (job: RunningJob, world: World) => Promise<void>;

/** What happens at a request to the engine. Requests count through all runs. */
type Trouble = { kind: "suspension" | "deployment" | "kill"; at: number } | undefined;

/** What one process of a generated program can do. */
class World {
  readonly effects: string[] = [];
  held = 0;
  readonly #passed = new Set<string>();
  readonly #isOver: () => boolean;

  constructor(isOver: () => boolean) {
    this.#isOver = isOver;
  }

  effect(name: string, result?: unknown): unknown {
    this.effects.push(name);
    return result;
  }

  pass(name: string): void {
    this.#passed.add(name);
  }

  /** Waits until the handler has seen another step win. An interruption aborts that. */
  async after(name: string): Promise<string> {
    while (!this.#passed.has(name)) {
      if (this.#isOver()) throw new Error("aborted");
      await nextTurn();
    }

    return "slow";
  }

  take = () => this.held++;
  free = () => this.held--;
}

/** One job, with the steps that the engine has stored for it. */
class Trial {
  readonly effects: string[] = [];
  readonly requests: Request["type"][] = [];
  readonly #stored = new Map<string, { output: unknown; order: number }>();
  readonly #handler: Handler;
  readonly #trouble: Trouble;

  constructor(handler: Handler, trouble: Trouble) {
    this.#handler = handler;
    this.#trouble = trouble;
  }

  async finish(): Promise<this> {
    if (!(await this.#run())) assert.ok(await this.#run(), "the second run ends the job");
    return this;
  }

  /** Returns whether the job is done. */
  async #run(): Promise<boolean> {
    let befell: NonNullable<Trouble>["kind"] | undefined;
    const world = new World(() => befell !== undefined);
    const killed = new AbortController();

    const take = (request: Request & { call: number; output: unknown }) => {
      if (befell === "kill") return;
      if (this.requests.push(request.type) - 1 === this.#trouble?.at) befell = this.#trouble.kind;
      if (befell === "kill") return killed.abort();
      if (befell === "deployment") run.interrupt("the worker is stopping", true);

      const reply = this.#reply(request, befell === "suspension");
      requests.take({ type: "reply", call: request.call, ...reply } as Reply);
    };

    const requests = new Requests((line) => setImmediate(take, JSON.parse(line)));
    const handler = {
      call: (job: RunningJob) => this.#handler(job, world),
      written: this.#handler,
    };
    const shared = {
      schema: "",
      mainUrl: "",
      handlers: new Map([[LINE.kind, handler]]),
      hooks: [],
      logger: { warn() {}, error: assert.fail },
      requests,
      onStrayError: () => assert.fail(`${run.fault}`),
    };
    const run: Run = new Run(LINE, shared, 0);

    const kill = new Promise<void>((resolve) =>
      killed.signal.addEventListener("abort", () => resolve()),
    );
    const performed = new Promise<Ending>((resolve) => run.perform(resolve));
    const ending = await Promise.race([performed, kill]);

    // A kill may cut a step between its effect and its result.
    const wasCut = (effect: string) => !ending && /^n\d/.test(effect) && !this.#stored.has(effect);
    if (!ending) {
      this.effects.push(...world.effects.filter((effect) => !wasCut(effect)));
      return false;
    }

    // Other branches unwind in the next turns.
    for (let turn = 0; turn < 4; turn++) await nextTurn();
    this.effects.push(...world.effects);
    assert.equal(world.held, 0, "each finally has run");

    if ("thrown" in ending) assert.match(`${ending.thrown}`, /^(Suspended|Interrupted)/);
    return "output" in ending;
  }

  #reply({ type, name = "", output }: Request & { output: unknown }, isSuspended: boolean): object {
    if (isSuspended && type !== "save") return { result: "suspended" };

    const stored = this.#stored.get(name);
    if (stored) return { result: "finished", ...stored };
    if (type === "step") return { result: "run" };

    this.#stored.set(name, { output: output ?? null, order: this.#stored.size });
    return { result: "finished", output: null };
  }
}

function troublesOf({ requests }: Trial): Trouble[] {
  return requests
    .slice(0, POINTS_MAX)
    .flatMap((type, at): Trouble[] => [
      { kind: "deployment", at },
      { kind: "kill", at },
      ...(type === "sleep" || type === "wait" ? [{ kind: "suspension" as const, at }] : []),
    ]);
}

test("interruptions do not change the effects of generated handlers", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "postrider-programs-"));
  t.after(() => rmSync(folder, { recursive: true }));

  for (let seed = 0; seed < SEEDS; seed++) {
    const [file, source] = [join(folder, `${seed}.mjs`), program(seed)];
    writeFileSync(file, source);
    const handler: Handler = (await import(pathToFileURL(file).href)).default;
    const straight = await new Trial(handler, undefined).finish();

    for (const trouble of troublesOf(straight)) {
      try {
        const troubled = await new Trial(handler, trouble).finish();
        assert.deepEqual(troubled.effects.toSorted(), straight.effects.toSorted());
      } catch (error) {
        assert.fail(`seed ${seed}, ${JSON.stringify(trouble)}: ${error}\n${source}`);
      }
    }
  }
});
