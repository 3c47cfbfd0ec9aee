import type { CommonTraitView } from "../../../shared/contract/api/crashes.ts";
import type { NodeFacts } from "../../../shared/contract/messages/facts.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Run } from "../../rollout/model/run.ts";
import type { SiteProgress } from "../../rollout/model/site-progress.ts";
import { fullDisks, troubledNodes } from "../sites/site-facts.ts";
import { type CommonTrait, commonTraits, type SiteResult, type Trait } from "./common-traits.ts";

/**
 * Node facts are compared only if at least this share of the sites reports them. Otherwise, the
 * labels and agent versions of all sites say more.
 */
const MOSTLY_KNOWN = 0.8;

/** Compares the sites of a run that failed with those that succeeded. */
export function failureTraits({ sites }: Run, members: ReadonlyMap<string, FleetMember>): CommonTraitView[] {
  const all = [...sites];
  if (all.filter(([, progress]) => hasFailed(progress)).length < 2) return [];
  const ended = all.flatMap(([id, progress]) => {
    const member = members.get(id);
    const hasEnded = hasFailed(progress) || progress.outcome === "succeeded";
    return member !== undefined && hasEnded ? [{ member, hasFailed: hasFailed(progress) }] : [];
  });
  return traitsInCommon(ended, "failed");
}

/** `adjective` describes the sites that have failed, as in "all 3 crashing sites". */
export function traitsInCommon(
  ended: readonly { member: FleetMember; hasFailed: boolean }[],
  adjective: "failed" | "crashing",
): CommonTraitView[] {
  // A site that reports no nodes may have any kernel, so it cannot be compared by facts.
  const known = ended.filter(({ member }) => (member.site.report?.body.facts?.nodes.length ?? 0) > 0);
  const usesFacts = known.length >= MOSTLY_KNOWN * ended.length;
  const results = (usesFacts ? known : ended).map(
    (site): SiteResult => ({ hasFailed: site.hasFailed, traits: traitsOf(site.member, usesFacts) }),
  );
  const failed = results.filter((site) => site.hasFailed).length;
  const among = results.length < ended.length ? "among the sites that report their nodes, " : "";
  return commonTraits(results).map((trait) => findingOf(trait, failed, results.length - failed, { among, adjective }));
}

/** A site that a person has rolled back has no error code, and does not count as failed. */
function hasFailed({ outcome, code }: SiteProgress): boolean {
  return outcome === "failed" || outcome === "timedOut" || (outcome === "reverted" && code !== null);
}

function traitsOf({ labels, site }: FleetMember, usesFacts: boolean): Trait[] {
  const traits = Object.entries(labels).map(([key, value]): Trait => [`the label ${key}=`, value]);
  if (site.agent !== null) traits.push(["agent ", site.agent]);
  const facts = site.report?.body.facts;
  if (!usesFacts || facts === undefined) return traits;
  for (const [kind, valuesOf] of NODE_VALUES)
    for (const value of new Set(facts.nodes.flatMap(valuesOf))) if (value !== "") traits.push([kind, value]);
  if (troubledNodes(facts).length > 0) traits.push(["a node that is not ready or under pressure", ""]);
  if (fullDisks(facts).length > 0) traits.push(["a nearly full disk", ""]);
  return traits;
}

const NODE_VALUES: readonly (readonly [kind: string, (node: NodeFacts) => string[]])[] = [
  ["kernel ", ({ kernel }) => [minorOf(kernel), kernel]],
  ["Kubernetes ", ({ kubernetes }) => [minorOf(kubernetes), kubernetes]],
  ["the OS ", ({ os }) => [minorOf(os), os]],
  ["the architecture ", ({ architecture }) => [architecture]],
];

/** Returns `5.15` for `5.15.0-91-generic`, and `Ubuntu 24.04` for `Ubuntu 24.04.3 LTS`. */
function minorOf(version: string): string {
  return /^\D*\d+\.\d+/.exec(version)?.[0] ?? version;
}

function findingOf(
  { kind, value, failed, others }: CommonTrait,
  allFailed: number,
  allOthers: number,
  { among, adjective }: { among: string; adjective: string },
): CommonTraitView {
  const trait = kind + value;
  const ofFailed = failed === allFailed ? `all ${failed}` : `${failed} of the ${allFailed}`;
  const ofOthers = `${others === 0 ? "none" : others} of the ${allOthers} others ${others > 1 ? "have" : "has"}`;
  return {
    trait,
    failed,
    allFailed,
    others,
    allOthers,
    words: `${among}${ofFailed} ${adjective} sites have ${trait}; ${ofOthers}`,
  };
}
