// Answers the engine's requests for a database password.

/** The server and the user that a password is needed for. */
export interface DatabaseLogin {
  host: string;
  port: number;
  user: string;
}

export type PasswordCallback = (login: DatabaseLogin) => string | PromiseLike<string>;

export type PasswordRequest = DatabaseLogin & { type: "password"; call: number };

/** The engine logs only the name of a callback's error, whose message may hold a secret. */
export class Passwords {
  /** What the last call has thrown. */
  lastError: unknown;

  readonly #callback: PasswordCallback | undefined;

  constructor(callback: PasswordCallback | undefined) {
    this.#callback = callback;
  }

  /** Returns the line that answers a request. Never rejects. */
  async answer({ type, call, host, port, user }: PasswordRequest): Promise<string> {
    return JSON.stringify({ type, call, ...(await this.#call({ host, port, user })) });
  }

  async #call(login: DatabaseLogin): Promise<{ output: string } | { error: string }> {
    try {
      const output = await this.#callback?.(login);
      this.lastError = undefined;

      if (typeof output === "string") return { output };
      return { error: `it returned ${typeof output}, not a string` };
    } catch (error) {
      this.lastError = error;
      return { error: `it threw ${error instanceof Error ? error.name : typeof error}` };
    }
  }
}
