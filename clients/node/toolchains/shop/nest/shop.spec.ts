import { work } from "../shop";

declare function test(name: string, body: () => Promise<void>, timeoutMs: number): void;

test("the shop works", work, 120_000);
