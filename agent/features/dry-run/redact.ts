import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { type Json } from "../../../shared/kubernetes/kube-object.ts";

const MAX_LENGTH = 200;
const SEALED = /^sealed:[0-9a-f]{16}$/;
/** Fields of a Secret that never contain a secret value. */
const PUBLIC_IN_SECRETS = /^\/(type|immutable|metadata\/labels\/.*)$/;

/**
 * Formats a value as JSON. A long value is truncated and gets a hash, so that a change in the
 * omitted part still shows.
 */
export function formatValue(value: Json): string {
  const text = typeof value === "string" && value.startsWith("${") ? value : stringifySorted(value);
  if (text.length <= MAX_LENGTH) return text;
  return `${text.slice(0, MAX_LENGTH).toWellFormed()}... (${text.length} characters, ${hashOf(text)})`;
}

/**
 * Redacts a value of a Secret. A value from the bundle is shown as its hash, which everybody with
 * the bundle can compute. A live value is hidden, because a short password can be found from its
 * hash.
 */
export function redactValue(path: string, side: "live" | "bundle", value: Json): string {
  if (PUBLIC_IN_SECRETS.test(path)) return formatValue(value);
  if (side === "live") return "hidden";
  return typeof value === "string" && SEALED.test(value) ? value : `hash:${hashOf(stringifySorted(value))}`;
}

function hashOf(text: string): string {
  return sha256Hex(text).slice(0, 16);
}
