// Answers the engine's requests for a database password.

/**
 * The server and the user for which a {@link PasswordCallback} must return a password.
 * @category Apps and workers
 */
export interface DatabaseLogin {
  /** The host of the database server. In a fleet, it can be that of any listed database. */
  host: string;

  /** The port of the database server. */
  port: number;

  /** The database role that the engine logs in as. */
  user: string;
}

/**
 * Returns the password for the engine's new connections, for example a short-lived IAM token. Pass
 * it as {@link AppOptions.password}. Your own connections need your driver's equivalent.
 *
 * Connections with the same login share one password for a minute, or until the server rejects it.
 * A call may take 20 seconds. If it throws or takes over three, the engine tries the last password.
 * Logs show only the name of the callback's error, because its message may contain a secret.
 *
 * @example
 * ```ts
 * const app = new App({ strict: true, password: ({ host, user }) => tokenFor(host, user) });
 * ```
 * @category Apps and workers
 */
export type PasswordCallback = (login: DatabaseLogin) => string | PromiseLike<string>;

export type PasswordRequest = DatabaseLogin & { type: "password"; call: number };

/** The engine logs only the name of a callback's error, whose message may contain a secret. */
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
