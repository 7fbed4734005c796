// Requests to the pull API.

import { invalid, RejectedError } from "./errors.js";
import { parse } from "./json.js";

const TIMEOUT_MS = 10_000;

interface Problem {
  detail: string;
  field?: string;
  hint?: string;
}

export class Api {
  readonly #url: URL;
  readonly #headers = new Headers({ "Content-Type": "application/json" });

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

  /** Sends a request. After any error but `RejectedError`, it may succeed later. */
  async post<T>(path: string, body: object): Promise<T[]> {
    const { host } = this.#url;
    const response = await fetch(new URL(path, this.#url), {
      method: "POST",
      headers: this.#headers,
      body: JSON.stringify(body),
      redirect: "manual",
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch((error) => {
      throw new Error(`${host}: ${error.cause?.code ?? error.cause?.message ?? error.message}`);
    });
    const { status } = response;
    const mediaType = response.headers.get("Content-Type")?.split(";")[0];
    const text = await response.text();
    const result = mediaType?.endsWith("json") ? parse(text) : null;
    if (status === 200 && Array.isArray(result)) return result;
    // A proxy may respond with anything while the server restarts.
    if (mediaType !== "application/problem+json") {
      throw new Error(`${host}: unexpected response with status ${status}`);
    }
    const { detail, field, hint } = result as Problem;
    if (status >= 500 || status === 408 || status === 429) throw new Error(`${host}: ${detail}`);
    throw new RejectedError(`${path}: ${detail}`, { code: `${status}`, field, hint });
  }
}
