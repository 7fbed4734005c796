// A way to a database that a test can cut.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { TestContext } from "node:test";
import pg from "pg";
import { urlAt } from "../src/base/fleet.js";

/** Returns another URL of the database, which is cut until `restore`. */
export async function cutDatabase(t: TestContext, connectionString: string) {
  const { host, port, database = "" } = new pg.Client({ connectionString });
  const target = host.startsWith("/") ? { path: `${host}/.s.PGSQL.${port}` } : { host, port };
  const sockets = new Set<Socket>();
  let isCut = true;

  const proxy = createServer((near) => {
    if (isCut) return void near.destroy();

    const far = connect(target);
    near.pipe(far).pipe(near);
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket.on("error", () => {}).on("close", () => [near.destroy(), far.destroy()]);
    }
  });

  const restore = () => {
    isCut = false;
  };
  const cut = () => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };

  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    cut();
    proxy.close();
  });

  const url = urlAt(connectionString, "127.0.0.1", (proxy.address() as AddressInfo).port, database);
  return { url, cut, restore };
}
