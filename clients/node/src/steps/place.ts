// Where in its handler some code runs.

/** One branch of a race. */
export interface Branch {
  readonly race: string;
  readonly name: string;
  /** Aborts when the branch has lost, or the handler must stop. */
  readonly signal: AbortSignal;
}

export interface Place {
  /** The innermost step or check. */
  readonly step?: string | undefined;
  /** The innermost branch. */
  readonly branch?: Branch | undefined;
}

export const TOP: Place = {};
