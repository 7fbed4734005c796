// Runs the branches of a race side by side, until the engine names the winner.

import { invalid } from "../base/errors.js";
import { Interrupted } from "../base/outcomes.js";
import type { Calls, Owner } from "./calls.js";
import type { Exchange } from "./exchange.js";
import type { Branches } from "./methods.js";
import { checkedText, type Finished, NAME_BYTES_MAX } from "./requests.js";

/** Only keeps the line short. The engine has a lower limit. */
const BRANCHES_MAX = 10_000;

type Winner = { branch: string; value: unknown };
type Work = Branches[string];

export async function race(
  owner: Owner,
  calls: Calls,
  name: string,
  branches: Branches,
): Promise<Winner> {
  const works = checkedBranches(branches);
  const outer = owner.scope.place.branch?.signal ?? owner.controller.signal;

  const [branch, ends] = await calls.during(name, async (exchange) => {
    const stored = await exchange.begin({ type: "race", branches: [...works.keys()] });
    return stored ? [winnerOf(stored)] : await runAll(owner, calls, exchange, works, outer);
  });

  return { branch, value: await (ends ? ends.get(branch) : works.get(branch)?.(outer)) };
}

/** Returns the winner, and how each branch has ended or will. */
async function runAll(
  owner: Owner,
  calls: Calls,
  exchange: Exchange,
  works: Map<string, Work>,
  outer: AbortSignal,
): Promise<[string, Map<string, Promise<unknown>>]> {
  const race = exchange.name;
  const decided = exchange.ask({ type: "winner" });
  const controllers = new Map<string, AbortController>();
  const ends = new Map<string, Promise<unknown>>();

  for (const [name, work] of works) {
    const controller = new AbortController();
    const { signal } = controller;
    const end = owner.scope.enter(async () => work(signal), { branch: { race, name, signal } });

    const arrive = (failed: boolean) => () => {
      if (!signal.aborted) calls.tell({ type: "arrive", name: race, branch: name, failed });
    };
    end.then(arrive(false), arrive(true));
    controllers.set(name, controller);
    ends.set(name, end);
  }

  const abort = (reason: unknown) => {
    for (const controller of controllers.values()) controller.abort(reason);
  };
  const passOn = () => abort(outer.reason);
  outer.addEventListener("abort", passOn);

  try {
    const winner = winnerOf(await decided);
    controllers.delete(winner);
    abort(calls.lost("another branch has won the race"));
    return [winner, ends];
  } catch (error) {
    abort(error instanceof Interrupted ? error : calls.lost("the run has ended"));
    throw error;
  } finally {
    outer.removeEventListener("abort", passOn);
  }
}

function winnerOf(reply: Finished | undefined): string {
  return Object(reply?.output).winner;
}

function checkedBranches(branches: Branches): Map<string, Work> {
  const entries = Object.entries(Object(branches) as Branches);
  const areFunctions = entries.every(([, work]) => typeof work === "function");
  if (Array.isArray(branches) || !areFunctions || entries.length > BRANCHES_MAX) {
    throw invalid("branches", "must be an object with a function for each name, not its result");
  }

  return new Map(
    entries.map(([name, work]) => [checkedText("branches", name, NAME_BYTES_MAX), work]),
  );
}
