// Requests to the pull API.

import { invalid, RejectedError } from "../base/errors.js";
import { parse, stringifyStrictly } from "../values/json.js";

const TIMEOUT_MS = 10_000;
const LATE_MS = 1_000;
/** The time between two warnings about the same failure. */
const QUIET_MS = 60_000;

interface Problem {
  detail: string;
  field?: string;
  hint?: string;
}

export class Api {
  readonly #url: URL;
  readonly #headers = new Headers({ "Content-Type": "application/json" });
  readonly #warnedAt = new Map<string, number>();

  constructor(url: string, token: string) {
    if (!URL.canParse(url) || !/^https?:\/\/[^/@]+(\/|$)/i.test(url)) {
      throw invalid("url", "must be an http or https URL without a user or password");
    }
    if (/[^!-~]/.test(token)) {
      throw invalid("token", "must be a token from `postrider tokens create`");
    }
    this.#url = new URL(url.replace(/\/*$/, "/v1/"));
    if (token) this.#headers.set("Authorization", `Bearer ${token}`);
  }

  /** Returns whether to warn of a failure. An outage would repeat it for each try and job. */
  isNews(request: string, error: unknown): boolean {
    const now = performance.now();
    for (const [failure, at] of this.#warnedAt) {
      if (now - at >= QUIET_MS) this.#warnedAt.delete(failure);
    }

    const failure = `${request}: ${error}`;
    if (this.#warnedAt.has(failure)) return false;
    this.#warnedAt.set(failure, now);
    return true;
  }

  /** Describes a request for another thread. */
  request(method: "POST" | "DELETE", path: string, body?: object): RequestInit & { url: string } {
    const url = new URL(path, this.#url).href;
    return {
      url,
      method,
      headers: [...this.#headers],
      body: body ? stringifyStrictly(body) : null,
    };
  }

  /** Sends a request. After any error but `RejectedError`, it may succeed later. */
  async send<T>(method: "POST" | "DELETE", path: string, body?: object): Promise<T> {
    const timeout = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    const wait = (delayMs: number) => {
      const dueAt = performance.now() + delayMs;
      // After the event loop was blocked, the response may be waiting to be read.
      const expire = () =>
        performance.now() > dueAt + LATE_MS
          ? wait(LATE_MS)
          : timeout.abort(new Error("no response in time"));
      timer = setTimeout(expire, delayMs).unref();
    };
    wait(TIMEOUT_MS);
    return this.#exchange<T>({ method, signal: timeout.signal }, path, body).finally(() =>
      clearTimeout(timer),
    );
  }

  async #exchange<T>(options: RequestInit, path: string, body?: object): Promise<T> {
    const { host } = this.#url;
    const response = await fetch(new URL(path, this.#url), {
      ...options,
      headers: this.#headers,
      body: body ? stringifyStrictly(body) : null,
      redirect: "manual",
    }).catch((error) => {
      throw new Error(`${host}: ${error.cause?.code ?? error.cause?.message ?? error.message}`);
    });
    const { status } = response;
    const mediaType = response.headers.get("Content-Type")?.split(";")[0];
    const text = await response.text();
    const result = mediaType?.endsWith("json") ? parse(text) : null;
    if (status === 204 || (response.ok && result)) return result as T;
    // A proxy may respond with anything while the server restarts.
    if (mediaType !== "application/problem+json") {
      throw new Error(`${host}: unexpected response with status ${status}`);
    }
    const isOld = path === "workers" && status === 404;
    const upgrade = "Check the URL, and upgrade `postrider serve` before its workers.";
    const { detail, field, hint = isOld ? upgrade : undefined } = result as Problem;
    if (status >= 500 || status === 408 || status === 429) throw new Error(`${host}: ${detail}`);
    throw new RejectedError(`${path}: ${detail}`, { code: `${status}`, field, hint });
  }
}
