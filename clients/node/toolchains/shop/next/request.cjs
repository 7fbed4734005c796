// Serves the built application, and requests its route once.

const { createServer } = require("node:http");
const next = require("next");

const app = next({ dir: __dirname });
const server = createServer(app.getRequestHandler());

server.listen(0, "127.0.0.1", async () => {
  await app.prepare();
  const response = await fetch(`http://127.0.0.1:${server.address().port}/work`);
  process.exit(response.ok ? 0 : 1);
});
