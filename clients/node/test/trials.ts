// Interruptions do not change what a handler does: generated programs run straight through, and
// again with a suspension, a deployment or a kill at each point.
//
// The engine here is a model in memory, so that thousands of runs take seconds. The tests of steps
// and the order process have the real one.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { JobLine } from "../src/app/received.js";
import { Run } from "../src/app/run.js";
import type { Ending } from "../src/handlers/verdict.js";
import { type RunningJob, StepFailed } from "../src/index.js";
import { type Reply, type Request, Requests } from "../src/steps/requests.js";
import { program } from "./programs.js";

/** Each seed has about a hundred runs, which take half a second. The long tier asks for more. */
const SEEDS = Number(process.env.POSTRIDER_TEST_SEEDS ?? 25);
/** Larger programs add time, and nothing new. */
const POINTS_MAX = 50;
const LINE = { type: "job", id: 1, kind: "generated", tick_at: null } as JobLine;

/** The requests at which a job can be suspended. */
const WAITS = ["sleep", "wait", "not_yet", "children"];

type Child = { kind: string; arguments: unknown };
type Sent = Request & { call: number; output: unknown; jobs?: Child[] };
type Handler = (job: RunningJob, world: World) => Promise<void>;

/** What happens at a request to the engine. Requests count through all runs. */
type Trouble = { kind: "suspension" | "deployment" | "kill"; at: number } | undefined;

/** What one process of a generated program can do. */
class World {
  readonly effects: string[] = [];
  held = 0;
  readonly #passed = new Set<string>();
  readonly #isOver: () => boolean;
  readonly #failures: ReadonlyMap<string, number>;

  constructor(isOver: () => boolean, failures: ReadonlyMap<string, number>) {
    this.#failures = failures;
    this.#isOver = isOver;
  }

  effect(name: string, result?: unknown): unknown {
    this.effects.push(name);
    return result;
  }

  /** Throws until the engine has counted this many failures of a step. */
  failing(name: string, times: number): void {
    if ((this.#failures.get(name) ?? 0) < times) throw new Error("failed");
    this.effect(name);
  }

  caught(error: unknown): void {
    if (!(error instanceof StepFailed)) this.effect(`compensated for ${error}`);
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
  readonly #stored = new Map<string, object>();
  readonly #failures = new Map<string, number>();
  readonly #children = new Map<string, Child[]>();
  readonly #handler: Handler;
  readonly #trouble: Trouble;

  constructor(handler: Handler, trouble: Trouble) {
    this.#handler = handler;
    this.#trouble = trouble;
  }

  async finish(): Promise<this> {
    for (let runs = 1; !(await this.#run()); runs++) {
      assert.ok(runs <= 1 + this.#failures.size, "only trouble and failed steps end a run");
    }

    assert.deepEqual(
      this.effects.filter((effect) => !/^n\d/.test(effect)),
      [],
    );
    return this;
  }

  /** Returns whether the job is done. */
  async #run(): Promise<boolean> {
    let befell: NonNullable<Trouble>["kind"] | undefined;
    const world = new World(() => befell !== undefined || run.isSuspended, this.#failures);
    const killed = new AbortController();

    const take = (request: Sent) => {
      if (befell === "kill") return;
      if (this.requests.push(request.type) - 1 === this.#trouble?.at) befell = this.#trouble.kind;
      if (befell === "kill") return killed.abort();
      if (befell === "deployment") run.interrupt("the worker is stopping", true);

      const reply = this.#reply(request, befell === "suspension" || run.isSuspended);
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
      logger: { warn() {}, error: (line: string) => assert.match(line, /failed in the step/) },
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

  #reply({ type, name = "", output = null, jobs }: Sent, isSuspended: boolean): object {
    if (type === "fail") return this.#fail(name);
    if (isSuspended && type !== "save") return { result: "suspended" };
    if (type === "results")
      return { result: "finished", output: this.#children.get(name)?.map(resultOf) };

    const stored = this.#stored.get(name);
    if (stored) return stored;
    if (type === "step" || type === "until") return { result: "run" };
    if (!jobs) return this.#store(name, { result: "finished", output });

    this.#children.set(name, jobs);
    const failed = jobs.filter(({ kind }) => kind === "fails").length;
    return this.#store(name, { result: "finished", output: { total: jobs.length, failed } });
  }

  #fail(name: string): object {
    const attempts = (this.#failures.get(name) ?? 0) + 1;
    this.#failures.set(name, attempts);

    if (attempts < 2) return { result: "suspended" };
    return this.#store(name, { result: "step_failed", error: "failed", attempts });
  }

  #store(name: string, reply: object): object {
    this.#stored.set(name, { ...reply, order: this.#stored.size });
    return reply;
  }
}

function resultOf(child: Child, job_id: number): object {
  return child.kind === "fails" ? { job_id, error: "failed" } : { job_id, output: child.arguments };
}

function troublesOf({ requests }: Trial): Trouble[] {
  return requests
    .slice(0, POINTS_MAX)
    .flatMap((type, at): Trouble[] => [
      { kind: "deployment", at },
      { kind: "kill", at },
      ...(WAITS.includes(type) ? [{ kind: "suspension" as const, at }] : []),
    ]);
}

const folder = process.argv[2] ?? assert.fail("name a folder for the programs");

for (let seed = 0; seed < SEEDS; seed++) {
  const [file, source] = [join(folder, `${seed}.mjs`), program(seed)];
  writeFileSync(file, source);
  const handler: Handler = (await import(pathToFileURL(file).href)).default;
  const straight = await new Trial(handler, undefined)
    .finish()
    .catch((error) => assert.fail(`seed ${seed}: ${error}\n${source}`));

  for (const trouble of troublesOf(straight)) {
    try {
      const troubled = await new Trial(handler, trouble).finish();
      assert.deepEqual(troubled.effects.toSorted(), straight.effects.toSorted());
    } catch (error) {
      assert.fail(`seed ${seed}, ${JSON.stringify(trouble)}: ${error}\n${source}`);
    }
  }
}
