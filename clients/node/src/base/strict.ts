// The switch `strict`, which turns on the rules that programs of earlier releases cannot keep.

import { invalid } from "./errors.js";

/** Names and keys can make any number of places. */
const PLACES_MAX = 1_000;

/** The places of which this process has warned. */
const warnedPlaces = new Set<string>();

export class Rules {
  readonly #strict: boolean | undefined;
  readonly #logger: { warn(message: string): void };

  constructor(strict?: boolean, logger: { warn(message: string): void } = console) {
    if (strict !== undefined && typeof strict !== "boolean") {
      throw invalid("strict", "must be true or false");
    }

    this.#strict = strict;
    this.#logger = logger;
  }

  get isStrict(): boolean {
    return this.#strict ?? strictOfEnvironment();
  }

  /** Whether only the variable decides, and no option of an app, as for `stringify`. */
  get followsVariable(): boolean {
    return this.#strict === undefined;
  }

  /** Warns once for each place. `line` is a frame of the application, if it has one. */
  warn(message: string, place: string, line = ""): void {
    if (warnedPlaces.has(place + line) || warnedPlaces.size >= PLACES_MAX) return;

    warnedPlaces.add(place + line);
    this.#logger.warn(line ? `${message}\n${line}` : message);
  }
}

export const STRICT = new Rules(true);

/** Returns the first word of a step's name. The rest may differ in each job, as in `ship:7`. */
export function stemOf(name: string): string {
  return name.replace(/[^a-z].*/is, "");
}

export function strictOfEnvironment(): boolean {
  const value = process.env.POSTRIDER_STRICT ?? "";
  if (/^(1|true)$/.test(value)) return true;
  if (/^(0|false|)$/.test(value)) return false;

  throw invalid("POSTRIDER_STRICT", "must be 1 or 0");
}
