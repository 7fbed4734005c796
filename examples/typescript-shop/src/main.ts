// Places an order for each address on the command line, then works until Ctrl-C.

import { createTables, pool, transaction } from "./db.js";
import { app, place } from "./shop.js";

await createTables();
await app.declare();
for (const email of process.argv.slice(2)) await transaction((tx) => place(tx, email));
await app.run();
await pool.end();
