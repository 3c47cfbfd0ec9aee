import type { AuditList } from "../contract/api/people.ts";
import { shortenDigestsIn } from "../contract/documents/short-digests.ts";
import { isJsonObject } from "../kubernetes/kube-object.ts";

type Entry = AuditList["entries"][number];

const PROOF: Readonly<Record<Entry["by"], string>> = {
  token: "own token",
  session: "signed in",
  login: "signed in with skerry login",
  "shared-token": "name not proved: the hub's token",
  command: "at the machine of the hub",
  commit: "author of a commit",
  none: "not signed in",
};

/** Says how the hub knows who it was, and from where. For example: `own token, from 10.0.0.7`. */
export function auditProof(entry: Pick<Entry, "by" | "action" | "address" | "claimedAddress">): string {
  const { by, action, address, claimedAddress } = entry;
  const proof = by === "commit" && action !== "start" ? "signature" : PROOF[by];
  const from = [address, claimedAddress === null ? null : `for ${claimedAddress}`].filter((part) => part !== null);
  return from.length === 0 ? proof : `${proof}, from ${from.join(" ")}`;
}

/** Returns one line for each field that has changed, such as `phase: rolling → paused`. */
export function auditChanges({ before, after }: Pick<Entry, "before" | "after">): string[] {
  return Object.entries(after ?? {}).flatMap(([name, value]) => {
    const [old, now] = [textOf(before?.[name]), textOf(value)];
    if (old === now) return [];
    return old === "" ? `${label(name)}: ${now}` : `${label(name)}: ${old} → ${now || "none"}`;
  });
}

/**
 * The audit log stores the parts of a root as JSON strings, so these are parsed and formatted too.
 */
function textOf(value: unknown): string {
  if (Array.isArray(value))
    return value.map((item) => (isJsonObject(item) ? `(${textOf(item)})` : textOf(item))).join(", ");
  if (isJsonObject(value)) return Object.entries(value).map(fieldText).join("; ");
  if (typeof value === "boolean") return value ? "yes" : "no";
  const parsed = typeof value === "string" ? parseJson(value) : undefined;
  return parsed === undefined ? shortenDigestsIn(String(value ?? "")) : textOf(parsed);
}

function fieldText([name, value]: [string, unknown]): string {
  const text = textOf(value);
  return `${label(name)} ${text === "" ? "none" : isJsonObject(value) ? `(${text})` : text}`;
}

function parseJson(text: string): unknown {
  try {
    return /^["[{]/.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/** Turns a camel-case name such as `signedBy` into `signed by`. Any other name is unchanged. */
function label(name: string): string {
  return /^[a-z]+(?:[A-Z][a-z]+)+$/.test(name)
    ? name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
    : name;
}
