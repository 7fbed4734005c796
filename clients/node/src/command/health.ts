// The probes of `--health-address`, which answer as those of `postrider serve` do.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Address, UsageError } from "./options.js";

/** The engine reports every second. */
const SILENCE_MAX_MS = 10_000;
const CONNECTIONS_MAX = 100;
const REQUEST_WITHIN_MS = 10_000;

/** The last report of one worker. */
export class Health {
  #troubles: readonly string[] = ["starting"];
  #reportedAt = Number.POSITIVE_INFINITY;

  readonly report = (troubles: readonly string[]): void => {
    this.#troubles = troubles;
    this.#reportedAt = performance.now();
  };

  get troubles(): readonly string[] {
    const isSilent = performance.now() - this.#reportedAt > SILENCE_MAX_MS;
    return isSilent ? [...this.#troubles, "engine"] : this.#troubles;
  }
}

/** Answers probes for as long as the process lives. */
export async function serveHealth(address: Address, read: () => readonly string[]): Promise<void> {
  const server = createServer({ requestTimeout: REQUEST_WITHIN_MS }, (request, response) => {
    const [path] = (request.url ?? "").split("?");
    const isRead = request.method === "GET" || request.method === "HEAD";
    const [code, body] = isRead ? answer(path, read()) : [405, { status: "use GET" }];

    response.writeHead(code, { "content-type": "application/json" });
    response.end(JSON.stringify(body));
  });
  server.maxConnections = CONNECTIONS_MAX;

  await once(server.listen(address.port, address.host).unref(), "listening").catch((error) => {
    throw new UsageError(`cannot listen at the --health-address: ${error.message}`);
  });

  const { address: host, family, port } = server.address() as AddressInfo;
  const url = `http://${family === "IPv6" ? `[${host}]` : host}:${port}`;
  console.error(`answering health probes at ${url}/health/ready`);
}

function answer(path: string | undefined, troubles: readonly string[]): [number, object] {
  if (path === "/health/live") return [200, { status: "live" }];
  if (path !== "/health/ready") return [404, { status: "use /health/live or /health/ready" }];

  if (troubles.length === 0) return [200, { status: "ready" }];
  return [503, { status: "not ready", troubles }];
}
