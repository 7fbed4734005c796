const { work } = require("./compiled/shop.js");

test("the shop works", work, 120_000);
