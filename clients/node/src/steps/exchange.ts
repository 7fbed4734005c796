// The exchange with the engine for one step, sleep, wait or race.

import type { Place } from "./place.js";
import type { Finished, Reply, Request } from "./requests.js";

/** The line of one run to the engine. */
export interface Line {
  /** Whether only one exchange is open. */
  readonly isAlone: boolean;
  send(request: Request, json?: string): Promise<Reply>;
  tell(notice: Request): void;
  /** Returns a reply if it is `finished`, and nothing if it is `run`. Throws for any other. */
  read(name: string, reply: Reply): Finished | undefined;
}

export class Exchange {
  readonly name: string;
  readonly place: Place;

  readonly #line: Line;
  /** Whether the engine may take the call for open. */
  #isOpen = false;

  constructor(name: string, place: Place, line: Line) {
    this.name = name;
    this.place = place;
    this.#line = line;
  }

  /** Makes the first request, which says where the call begins. */
  begin(request: Request, json?: string): Promise<Finished | undefined> {
    const { step: inside, branch } = this.place;
    const place = { inside, race: branch?.race, branch: branch?.name, alone: this.#line.isAlone };

    return this.ask({ ...request, ...place }, json);
  }

  async ask(request: Request, json?: string): Promise<Finished | undefined> {
    return this.#line.read(this.name, await this.send(request, json));
  }

  async send(request: Request, json?: string): Promise<Reply> {
    const reply = await this.#line.send({ ...request, name: this.name }, json);
    this.#isOpen = reply.result === "run";
    return reply;
  }

  /** Makes a request whose reply matters only if other calls are open. */
  async announce(request: Request, isLast = false): Promise<void> {
    if (!this.#line.isAlone) {
      await this.ask(request);
      return;
    }

    this.#isOpen = !isLast;
    this.#line.tell({ ...request, name: this.name });
  }

  /** Tells the engine if the call has failed before its last reply. */
  close(): void {
    if (this.#isOpen) this.#line.tell({ type: "leave", name: this.name, failed: true });
  }
}
