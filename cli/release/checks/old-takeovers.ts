import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import { SAFE_TAKEOVER } from "../../../shared/features.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { isAtLeast } from "../../../shared/semver.ts";
import { isInScope } from "../../../shared/verify/bundle.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { siteAgents } from "../../agents/site-agents.ts";
import type { Harm } from "../../build/harms.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { readSiteRecords } from "../../sign/write-site-records.ts";
import type { ReleasePlan } from "../plan-release.ts";

const NAMED_SITES = 10;

/**
 * Returns a harm if a new rollout gives a bundle to sites whose agents could damage the objects
 * that they take over. Only a site knows whether it has these objects already.
 */
export async function oldTakeovers(
  { context, checkout }: SigningContext,
  { name, built, outdated }: ReleasePlan,
): Promise<Harm[]> {
  const added = outdated.filter(({ deployed }) => deployed === null);
  if (added.length === 0 || name === "agent" || built.manifest.remove === true) return [];
  const known = (await askHub(context, (hub) => siteAgents(hub, name))) || [];
  const old = known.filter(({ agent, committed }) => committed === null && agent && !isAtLeast(agent, SAFE_TAKEOVER));
  if (old.length === 0) return [];
  const ids = new Set(old.map(({ id }) => id));
  const selected = (await readSiteRecords(checkout.repository.folder))
    .filter((record) => ids.has(record.id) && matchesAnyPattern(record.bundles, name))
    .filter((record) => isInScope(built.manifest, record))
    .filter(({ labels }) => added.some(({ sites }) => matchesLabels(sites, labels)))
    .map(({ id }) => id);
  if (selected.length === 0) return [];
  return [
    {
      kind: "takeover",
      subject: name,
      message: `these sites have an agent before ${SAFE_TAKEOVER}: ${listFirst(selected, NAMED_SITES)}. If objects of ${name} exist there already, such an agent deletes their other keys, and cannot restore them after a failure`,
      fix: "upgrade these agents first, unless the application is new at these sites",
    },
  ];
}
