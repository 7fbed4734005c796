import { test } from "vitest";
import { work } from "./shop";

test("the shop works", { timeout: 120_000 }, work);
