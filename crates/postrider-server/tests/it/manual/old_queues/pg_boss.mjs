import { PgBoss } from "pg-boss";

const boss = new PgBoss(process.env.DATABASE_URL);
await boss.start();
await boss.createQueue("receipt");
if (process.argv[2] === "work") {
  await boss.work("receipt", async ([job]) => console.log(`receipt for order ${job.data.order_id}`));
} else {
  await boss.send("receipt", { order_id: 1 });
  await boss.send("receipt", { order_id: 2 }, { startAfter: 86_400 });
  await boss.stop();
}
