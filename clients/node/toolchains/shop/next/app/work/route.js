import { work } from "../../../shop";

export const dynamic = "force-dynamic";

export async function GET() {
  await work();
  return new Response("done");
}
