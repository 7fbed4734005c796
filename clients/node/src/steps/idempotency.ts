// The idempotency keys of steps, which every client derives from the job's key in the same way.

import { createHash } from "node:crypto";
import { PostriderError } from "../base/errors.js";
import { checkedText, NAME_BYTES_MAX } from "./requests.js";

/** Returns the UUID version 5 of a step's name, in the namespace of its job's key. */
export function stepKey(jobKey: string | undefined, name: string): string {
  if (jobKey === undefined) {
    const hint = "Upgrade the program `postrider`, and run `postrider migrate`.";
    throw new PostriderError("this job came without an idempotency key", { hint });
  }

  const bytes = createHash("sha1")
    .update(jobKey.replaceAll("-", ""), "hex")
    .update(checkedText("name", name, NAME_BYTES_MAX))
    .digest();

  // The version, and the variant of RFC 9562.
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x50, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);

  return bytes.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
