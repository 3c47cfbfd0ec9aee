import { requiresTwoSignatures, type SigningRole } from "../../../shared/contract/documents/root.ts";
import { RIGHTS_EXPLAINED } from "../../init/fleet-setup.ts";
import type { RootView } from "../../inspect/root-view.ts";
import { formatTable } from "../../output/table.ts";

/** The digest that sites pin comes last, so that it is easy to copy. */
export function rootLines({ document, digest, pinned, keys, signedBy, waiting }: RootView): string[] {
  const { fleet, number, createdAt, roles, head, hubs, rights, bundles } = document;
  const roleRows = Object.entries(roles).flatMap(([name, role]) => {
    const validity = name === "head" && head !== undefined ? `a head is valid for ${head.freshFor}` : "";
    return role === undefined ? [] : [[name, formatThreshold(role), validity]];
  });
  const bundleRows = bundles.flatMap((entry) => [
    [entry.pattern, formatThreshold(entry), `epoch ${entry.epoch}, pod security ${entry.podSecurity ?? "baseline"}`],
    ["", "", `namespaces ${entry.namespaces.join(", ") || "none"}; kinds ${entry.kinds.join(", ") || "none"}`],
    ...(requiresTwoSignatures(entry) ? [["", "", "can control the agent"]] : []),
  ]);
  const keyRows = Object.entries(keys).map(([name, key]) => [name, key.fingerprint, key.type]);
  const hubRows = hubs.map(({ url, ca }) => [url, ca === "" ? "system CAs" : "own CA"]);
  return [
    `root ${number} of fleet ${fleet}, created ${createdAt}, sha256:${digest}`,
    `signed by ${signedBy.join(", ") || "no known key"}`,
    ...section("keys", keyRows),
    ...section("roles", roleRows),
    ...section("bundles", bundleRows),
    ...section("hubs", hubRows),
    ...section(
      "rights",
      rights === undefined ? [] : RIGHTS_EXPLAINED[rights].map((line, at) => [at === 0 ? rights : "", line]),
    ),
    ...(waiting === null ? [] : pendingLines(waiting)),
    "",
    `root 1 sha256:${pinned}`,
  ];
}

function pendingLines({ number, why, signedBy }: NonNullable<RootView["waiting"]>): string[] {
  return ["", `root ${number} is not valid yet: ${why}`, `  signed so far by ${signedBy.join(", ") || "no key"}`];
}

function section(title: string, rows: readonly (readonly string[])[]): string[] {
  return rows.length === 0 ? [] : ["", title, ...formatTable(rows).map((line) => `  ${line}`)];
}

function formatThreshold({ keys, threshold }: SigningRole): string {
  return `${threshold} of ${keys.join(", ")}`;
}
