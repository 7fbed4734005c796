// Loads the package with `require` and with `import` in one process.

const assert = require("node:assert/strict");

async function main() {
  for (const entry of ["postrider-client", "postrider-client/testing"]) {
    const imported = await import(entry);
    for (const name of Object.keys(imported)) assert.equal(require(entry)[name], imported[name]);
  }

  await require("./compiled/shop.js").work();
}

void main();
