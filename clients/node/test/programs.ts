// Generates small handlers as source text, because how a run ends depends on that text.

type Random = (below: number) => number;

/** Returns a generator of whole numbers that depends only on its seed. */
function seeded(seed: number): Random {
  let state = seed;

  return (below) => {
    state = (state + 0x9e3779b9) | 0;
    const mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    return (Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97) >>> 8) % below;
  };
}

/** Where a statement stands. */
interface Place {
  depth: number;
  /** An expression that tells the rounds of the enclosing loops apart. */
  round: string;
  /** A job has one sleep or wait at a time, so only one branch may have any. */
  mayWait: boolean;
  /** A `catch` and a `finally` around each other cannot both be served, so this is one of them. */
  clause?: "catch" | "finally";
}

class Writer {
  readonly helpers: string[] = [];
  readonly #random: Random;
  #names = 0;

  constructor(seed: number) {
    this.#random = seeded(seed);
  }

  block(place: Place): string {
    const inner = { ...place, depth: place.depth + 1 };
    const length = 1 + this.#random(place.depth === 0 ? 3 : 2);

    return Array.from({ length }, () => this.#statement(inner)).join("\n");
  }

  #statement(place: Place): string {
    const simple = [
      () => `await ${this.#step(place)};`,
      () => this.#pause(place),
      () => this.#failing(place),
    ];
    const compound = [
      () => this.#loop(place),
      () => `if (await ${this.#step(place)}) {${this.block(place)}} else {${this.block(place)}}`,
      () => this.#together(place),
      () => this.#race(place),
      () => this.#guarded(place),
      () => this.#guarded(place),
      () => `await ${this.#helper(place)};`,
    ];

    return this.#pick(place.depth > 3 ? simple : [...simple, ...compound])();
  }

  #name({ round }: Place): string {
    return `"n${this.#names++}" + ${round}`;
  }

  #step(place: Place): string {
    const name = this.#name(place);
    return `job.step(${name}, () => world.effect(${name}, ${this.#random(2)}))`;
  }

  #pause(place: Place): string {
    if (!place.mayWait) return `await ${this.#step(place)};`;

    const name = this.#name(place);
    return this.#pick([
      `await job.sleep(${name}, 1000);`,
      `await job.waitForEvent(${name}, "never.recorded", "x", { timeoutMs: 1000 });`,
      `await job.waitForEvent(${name}, ["a", "b.*"], "x", { timeoutMs: 1000 });`,
      `await job.waitUntil(${name}, () => ${this.#random(2)}, "a", "x", { timeoutMs: 1000 });`,
      `if (await job.call(${name}, "echo", 1)) await ${this.#step(place)};`,
      `await (await job.map(${name}, "echo", [1, 2].filter((each) => each))).outputs();`,
    ]);
  }

  /** A step or child that fails. Where a `catch` can be, it compensates in a step. */
  #failing(place: Place): string {
    const name = this.#name(place);
    const failing = (times: number) =>
      `await job.step(${name}, () => world.failing(${name}, ${times}), { maxAttempts: 2 });`;
    if (place.clause === "finally") return failing(1);

    const child = `await job.call(${name}, "fails", 1);`;
    const body = this.#pick([failing(1), failing(2), ...(place.mayWait ? [child] : [])]);
    return `try {${body}} catch (error) { world.caught(error); await ${this.#step(place)}; }`;
  }

  #loop(place: Place): string {
    const index = `index${this.#names++}`;
    const body = this.block({ ...place, round: `${place.round} + ":" + ${index}` });

    return `for (let ${index} = 0; ${index} < 2; ${index}++) {${body}}`;
  }

  #together(place: Place): string {
    // `allSettled` catches.
    const method = place.clause === "finally" ? "all" : this.#pick(["all", "allSettled"]);
    const inner: Place = method === "all" ? place : { ...place, clause: "catch" };

    const waiting = this.#random(2);
    const branches = [0, 1].map((index) =>
      this.#helper({ ...inner, mayWait: place.mayWait && index === waiting }),
    );

    const statuses = `(await Promise.${method}([${branches}])).map((each) => each?.status)`;
    return `if (${statuses}.includes("rejected")) world.effect("saw a rejection");`;
  }

  /** The step that begins first finishes last, unless its result is stored. */
  #race(place: Place): string {
    const [slow, quick] = [this.#name(place), this.#name(place)];
    const winner = `await Promise.race([
      job.step(${slow}, async () => world.effect(${slow}, await world.after(${quick}))),
      job.step(${quick}, () => world.effect(${quick}, "quick"))])`;

    const then = `world.pass(${quick}); await ${this.#step(place)};`;
    return `if (${winner} === "quick") {${then}} else world.effect("the slow step won");`;
  }

  #guarded(place: Place): string {
    const clause = place.clause ?? this.#pick(["catch", "finally"] as const);
    const body = this.block({ ...place, clause });

    if (clause === "finally") return `world.take(); try {${body}} finally { world.free(); }`;

    const rethrow = this.#pick(["throw error;", ""]);
    return `try {${body}} catch (error) { world.effect("compensated for " + error); ${rethrow} }`;
  }

  #helper(place: Place): string {
    const name = `helper${this.#names++}`;
    const body = this.block({ ...place, round: "round" });
    this.helpers.push(`async function ${name}(job, world, round) {\n${body}\n}`);

    return `${name}(job, world, ${place.round})`;
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random(choices.length)] as T;
  }
}

/** Returns a module whose default export is a handler that takes a job and its world. */
export function program(seed: number): string {
  const writer = new Writer(seed);
  const body = writer.block({ depth: 0, round: '""', mayWait: true });

  return `export default async function (job, world) {\n${body}\n}\n${writer.helpers.join("\n")}`;
}
