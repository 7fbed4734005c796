// Reports outcomes to the server. The successes that arrive during a request share the next.

import { setImmediate as nextTurn } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { RejectedError } from "../base/errors.js";
import { backoff, pause } from "../base/timers.js";
import { parse } from "../values/json.js";
import type { Logger } from "../values/report.js";
import type { Attempt, Outcome } from "./attempt.js";
import type { Api } from "./client.js";

export const RECEIPTS_MAX = 500;
/** With outputs of 256 KiB, this many fit into a request. */
const OUTPUTS_MAX = 50;
/** How many requests report other outcomes at once. */
const SENDERS_MAX = 8;

interface Answer<O extends Outcome = Outcome> {
  attempt: Attempt;
  outcome: O;
  /** Called once the server has answered. */
  release(): void;
}

type OtherAnswer = Answer<Extract<Outcome, { fields: object }>>;

/** One request, with the answers that it reports. */
interface Report {
  action: string;
  answers: Answer[];
  path: string;
  body: object;
}

export class Answers {
  readonly #api: Api;
  readonly #logger: Logger;
  readonly #abandoned = new AbortController();
  readonly #done: Answer<Extract<Outcome, { action: "acknowledge" }>>[] = [];
  readonly #others: OtherAnswer[] = [];
  readonly #sending = new Set<Report>();
  #isAcknowledging = false;
  #senders = 0;

  constructor(api: Api, logger: Logger) {
    this.#api = api;
    this.#logger = logger;
  }

  add({ attempt, outcome, release }: Answer): void {
    if (outcome.action === "acknowledge") {
      this.#done.push({ attempt, outcome, release });
      if (!this.#isAcknowledging) void this.#acknowledge();
    } else {
      this.#others.push({ attempt, outcome, release });
      if (this.#senders < SENDERS_MAX) void this.#sendOthers();
    }
  }

  /** Stops sending, so that the process can exit. */
  abandon(): void {
    this.#abandoned.abort();
    this.#done.length = 0;
    this.#others.length = 0;
  }

  /** Returns the requests for all outcomes that the server has not confirmed, to be sent at once. */
  takeUnconfirmed(): Report[] {
    const reports = [...this.#sending];
    while (this.#done.length > 0) reports.push(this.#nextSuccesses());
    while (this.#others.length > 0) reports.push(this.#nextOthers());

    return reports;
  }

  async #acknowledge(): Promise<void> {
    this.#isAcknowledging = true;
    await nextTurn();
    while (this.#done.length > 0) await this.#send(this.#nextSuccesses());
    this.#isAcknowledging = false;
  }

  async #sendOthers(): Promise<void> {
    this.#senders++;
    await nextTurn();
    while (this.#others.length > 0) await this.#send(this.#nextOthers());
    this.#senders--;
  }

  #nextSuccesses(): Report {
    const hasOutputs = this.#done.some(({ outcome }) => outcome.outputJson);
    const answers = this.#done.splice(0, hasOutputs ? OUTPUTS_MAX : RECEIPTS_MAX);
    const outputs = () => answers.map(({ outcome }) => parse(outcome.outputJson ?? "null"));

    return report("acknowledge", answers, hasOutputs ? { outputs: outputs() } : {});
  }

  /** Equal outcomes in a row, as those of a batch, share a request. */
  #nextOthers(): Report {
    const { outcome } = this.#others[0] as OtherAnswer;
    const isEqual = (index: number) => isDeepStrictEqual(this.#others[index]?.outcome, outcome);

    let count = 1;
    while (count < RECEIPTS_MAX && isEqual(count)) count++;

    return report(outcome.action, this.#others.splice(0, count), outcome.fields);
  }

  /** Retries until the server answers, because the session may outlast an outage. */
  async #send(sent: Report): Promise<void> {
    const { action, answers, path, body } = sent;
    this.#sending.add(sent);

    let [results, failures] = [[] as string[], 0];
    do {
      try {
        results = await this.#api.send("POST", path, body);
        break;
      } catch (error) {
        const more = answers.length > 1 ? ` and ${answers.length - 1} more` : "";
        if (error instanceof RejectedError || this.#api.isNews(action, error)) {
          this.#logger.warn(`cannot ${action} ${answers[0]?.attempt.leased.name}${more}: ${error}`);
        }
        if (error instanceof RejectedError) break;
      }
    } while (await pause(backoff(failures++), this.#abandoned.signal));

    this.#sending.delete(sent);
    for (const [index, { attempt, release }] of answers.entries()) {
      if (results[index] !== "taken") {
        const { name } = attempt.leased;
        this.#logger.warn(`the outcome of ${name} was not confirmed, so it may run again`);
      }
      release();
    }
  }
}

function report(action: string, answers: Answer[], fields: object): Report {
  const receipts = answers.map(({ attempt }) => attempt.leased.receipt);
  return { action, answers, path: `pull/${action}`, body: { receipts, ...fields } };
}
