import type { AuditEntry } from "../../shared/audit/entry.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { descriptionOf } from "../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";

/** Creates the audit log's entries for signed documents that the hub has accepted. */

type State = NonNullable<AuditEntry["after"]>;

export interface Signing {
  /** When the hub read the document. */
  at: string;
  /** The names that the root gives the signing keys. */
  signedBy: readonly string[];
}

export function recordEntry(before: SiteRecord | undefined, after: SiteRecord, signing: Signing): AuditEntry {
  return entryOf(
    recordChangeName(before, after),
    `site ${after.id}`,
    before && recordState(before),
    recordState(after),
    signing,
  );
}

export function rootEntry(before: RootDocument, after: RootDocument, signing: Signing): AuditEntry {
  return entryOf("change-root", `root ${after.number}`, rootState(before), rootState(after), signing);
}

function recordChangeName(before: SiteRecord | undefined, after: SiteRecord): string {
  if (after.retired === true && before?.retired !== true) return "retire";
  if (before === undefined) return "accept";
  if (after.reportKeys.some((key) => !before.reportKeys.includes(key))) return "replace";
  return equalJson(before.labels, after.labels) ? "change-site" : "relabel";
}

function recordState({ number, labels, bundles, groups, reportKeys, values, retired = false }: SiteRecord): State {
  return {
    record: number,
    ...descriptionOf(values),
    labels: Object.entries(labels).map(([name, value]) => `${name}=${value}`),
    bundles,
    groups: Object.keys(groups),
    reportKeys,
    retired,
  };
}

function rootState({
  number,
  keys,
  roles,
  bundles,
  hubs,
  fleet: _fleet,
  createdAt: _createdAt,
  ...settings
}: RootDocument): State {
  return {
    root: number,
    ...Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, JSON.stringify(value)])),
    ...Object.fromEntries(Object.entries(keys).map(([name, key]) => [`key ${name}`, key])),
    ...Object.fromEntries(Object.entries(roles).map(([name, role]) => [`role ${name}`, JSON.stringify(role)])),
    ...Object.fromEntries(bundles.map(({ pattern, ...rest }) => [`bundles ${pattern}`, JSON.stringify(rest)])),
    ...Object.fromEntries(hubs.map(({ url, ca }) => [`hub ${url}`, ca === "" ? "no pin" : `pins ${sha256Hex(ca)}`])),
  };
}

/** The entry's `before` and `after` contain only the fields that differ. */
function entryOf(
  action: string,
  target: string,
  before: State | undefined,
  after: State,
  signing: Signing,
): AuditEntry {
  const { at, signedBy } = signing;
  const differing = (state: State, other: State = {}) =>
    Object.fromEntries(Object.entries(state).filter(([name, value]) => !equalJson(value, other[name])));
  const removed = Object.keys(before ?? {}).filter((name) => !(name in after));
  return {
    at,
    who: signedBy.join(", "),
    // Released versions of `skerry` refuse an unknown kind of proof, so the entry says `commit`.
    // The real proof is in `signedBy`.
    by: "commit",
    address: null,
    claimedAddress: null,
    action,
    target,
    reason: null,
    before: before === undefined ? null : differing(before, after),
    after: { ...differing(after, before), ...(removed.length > 0 && { removed }), signedBy: [...signedBy] },
  };
}
