import { makeWorkerUtils } from "graphile-worker";

const utils = await makeWorkerUtils({ connectionString: process.env.DATABASE_URL });
await utils.addJob("receipt", { order_id: 1 });
await utils.addJob("receipt", { order_id: 2 }, { runAt: new Date(Date.now() + 86_400_000) });
await utils.release();
