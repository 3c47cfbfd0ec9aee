import { createHash } from "node:crypto";
import { wordlist } from "@scure/bip39/wordlists/english.js";
import { canonicalJson } from "../contract/documents/canonical-json.ts";
import type { JoinStatement } from "../contract/messages/join.ts";

const WORDS = 8;
const BITS_OF_A_WORD = 11;

/**
 * Returns eight words that people compare when a site joins without a join file. The machine and
 * the operator each compute them, and they differ if anything in between replaced a key.
 */
export function joinWords({ fleet, root, site, reportKey, box }: JoinStatement & { site: string }): string {
  const text = canonicalJson({ fleet, root, site, reportKey, box });
  const digest = createHash("sha256").update("skerry-join-words@v1\n").update(text).digest("hex");
  const bits = BigInt(`0x${digest}`);
  const words = Array.from({ length: WORDS }, (_, index) => {
    const above = BigInt(256 - (index + 1) * BITS_OF_A_WORD);
    return wordlist[Number((bits >> above) % BigInt(wordlist.length))] ?? "";
  });
  return words.join(" ");
}
