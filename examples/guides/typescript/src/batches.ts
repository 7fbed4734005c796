// The examples of docs/application/batches.md.

// [start handler]
import { App, Discard } from "postrider-client";
// [end handler]
import { Testing } from "postrider-client/testing";
import { transaction } from "./support.js";

// [start handler]
const app = new App({ strict: true });
const productChanged = app.event<{ name: string }>("product.changed");

app.batchSubscription("search", productChanged, { batch: 200 }, async (batch) => {
  const names = [];
  for (const delivery of batch) {
    if (delivery.event.data.name) names.push(delivery.event.data.name);
    else batch.fail(delivery, new Discard("the product has no name"));
  }
  await addToIndex(names);
});
// [end handler]

// [start pipelined]
const stockMoved = app.event<{ amount: number }>("stock.moved");
const MOVE = "update stock set count = count + $2 where item = $1 and count + $2 >= 0";

app.batchSubscription("stock", stockMoved, { pipelined: true, batch: 500 }, (batch) =>
  transaction(async (tx) => {
    for (const delivery of batch) {
      const { key, data } = delivery.event;
      const { rowCount } = await tx.query(MOVE, [key, data.amount]);
      if (rowCount === 0) batch.fail(delivery, new Error("not enough in stock"));
    }
    await batch.complete(tx);
  }),
);
// [end pipelined]

async function addToIndex(names: string[]) {
  console.log(`one request indexes ${names.join(", ")}`);
}

export async function declare() {
  await app.declare();
}

export async function work() {
  await new Testing(app).runDue({ throwErrors: false });
}
