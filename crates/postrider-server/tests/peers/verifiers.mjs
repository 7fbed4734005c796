// A receiver that verifies with a sender's own library. The path names the library, and the query
// has the secret. Argument: the folder of the test tools.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";

const [tools] = process.argv.slice(2);
const require = createRequire(`${tools}/`);
const github = await import(`${tools}/node_modules/@octokit/webhooks-methods/dist-node/index.js`);
const standard = require("standardwebhooks");
const stripe = require("stripe");
const svix = require("svix");

const verifiers = {
  standard: (secret, body, headers) => new standard.Webhook(secret).verify(body, headers),
  svix: (secret, body, headers) => {
    // The library would fall back on the standard's headers.
    const own = Object.entries(headers).filter(([name]) => name.startsWith("svix-"));
    new svix.Webhook(secret).verify(body, Object.fromEntries(own));
  },
  stripe: (secret, body, headers) =>
    stripe.webhooks.constructEvent(body, headers["stripe-signature"], secret),
  github: async (secret, body, headers) => {
    assert(await github.verify(secret, body, headers["x-hub-signature-256"]));
    assert.equal(headers["x-github-delivery"], headers["webhook-id"]);
    assert.match(headers["x-github-event"], /^(order.placed|postrider.endpoint.test)$/);
  },
  hmac: (secret, body, headers) => {
    const hmac = createHmac("sha512", secret).update(`${headers["x-timestamp"]}.${body}`);
    assert.equal(headers["x-signature"], `v1=${hmac.digest("base64")}`);
    assert.equal(headers["x-timestamp"] / 1000, Number(headers["webhook-timestamp"]));
  },
};

const server = createServer(async (request, response) => {
  const url = new URL(request.url, "http://127.0.0.1");
  const body = await text(request);
  try {
    const secret = decodeURIComponent(url.search.slice(1));
    await verifiers[url.pathname.slice(1)](secret, body, request.headers);
    console.log(`${url.pathname} ${request.headers["content-type"]} ${body}`);
  } catch (error) {
    console.log(`${url.pathname} refused: ${error.message}`);
    response.statusCode = 400;
  }
  response.end();
});
await once(server.listen(0, "127.0.0.1"), "listening");
console.log(`http://127.0.0.1:${server.address().port}`);
