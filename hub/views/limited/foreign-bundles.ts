/** A customer whose role covers only their own sites must not learn what other customers run. */

import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import { coversBundle, coversLabels, type Grant } from "../../../shared/grants/grant.ts";
import { isOutOfScope } from "../../../shared/waves/eligibility.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { allRuns, type Snapshot } from "../snapshot.ts";

type Scoped = Pick<Target, "scope">;

/** Returns the bundles that no role covers, or only at sites that may not have them. */
export function foreignBundles(snapshot: Snapshot, grants: readonly Grant[]): Set<string> {
  const covered = grants.map((grant) => ({
    grant,
    members: snapshot.members.filter(({ labels }) => coversLabels(grant, labels)),
  }));
  const isOwn = (bundle: string, scopes: readonly Scoped[]): boolean =>
    covered.some(
      ({ grant, members }) =>
        coversBundle(grant, bundle) &&
        (grant.sites === undefined || members.some((member) => mayHave(member, bundle, scopes))),
    );
  return new Set([...scopesByBundle(snapshot)].flatMap(([bundle, scopes]) => (isOwn(bundle, scopes) ? [] : bundle)));
}

function mayHave(member: FleetMember, bundle: string, scopes: readonly Scoped[]): boolean {
  if (itemOf(member.site, bundle) !== undefined || Object.hasOwn(member.assigned, bundle)) return true;
  const isInScope = scopes.length === 0 || scopes.some((version) => !isOutOfScope(member, version));
  return isInScope && matchesAnyPattern(member.bundles, bundle);
}

/** Lists the different signed scopes of all bundles that the hub knows. */
function scopesByBundle(snapshot: Snapshot): Map<string, Scoped[]> {
  const found = new Map<string, Map<string, Scoped>>();
  const add = (bundle: string, { scope }: Scoped = {}): void => {
    const scopes = found.get(bundle) ?? new Map<string, Scoped>();
    found.set(bundle, scope === undefined ? scopes : scopes.set(JSON.stringify(scope), { scope }));
  };
  for (const [bundle, versions] of snapshot.bundles)
    for (const version of versions.values()) add(bundle, version.kind === "accepted" ? version : {});
  for (const { target } of allRuns(snapshot)) add(target.bundle, target);
  for (const file of snapshot.rolloutFiles?.values() ?? []) if (file.kind === "read") add(file.spec.bundle);
  return new Map(Array.from(found, ([bundle, scopes]) => [bundle, [...scopes.values()]]));
}

/** Returns the fleet as if nobody had published these bundles, or written rollouts for them. */
export function withoutBundles(snapshot: Snapshot, hidden: ReadonlySet<string>): Snapshot {
  if (hidden.size === 0) return snapshot;
  const isKept = ({ bundle }: { bundle: string }): boolean => !hidden.has(bundle);
  const files = [...(snapshot.rolloutFiles ?? [])];
  const rollouts = new Set([
    ...allRuns(snapshot).flatMap(({ rollout, target }) => (isKept(target) ? [] : rollout)),
    ...files.flatMap(([name, file]) => (file.kind === "read" && !isKept(file.spec) ? name : [])),
  ]);
  // One commit can change several bundles, and its subject may name them all.
  const censor = (subject: string): string =>
    subject.replace(/[a-z0-9][a-z0-9-]*/g, (word) => (hidden.has(word) || rollouts.has(word) ? "…" : word));
  return {
    ...snapshot,
    members: snapshot.members.map((member) => withoutRefusals(member, hidden)),
    bundles: new Map([...snapshot.bundles].filter(([bundle]) => !hidden.has(bundle))),
    runs: snapshot.runs.filter(({ run }) => isKept(run.target)),
    archive: snapshot.archive.filter(({ target }) => isKept(target)),
    rolloutFiles:
      snapshot.rolloutFiles && new Map(files.filter(([, file]) => file.kind !== "read" || isKept(file.spec))),
    crashes: snapshot.crashes?.filter(isKept) ?? [],
    lostHistory: snapshot.lostHistory?.filter(({ branch }) => !hidden.has(branch.replace("bundles/", ""))) ?? [],
    mainCommits: snapshot.mainCommits.map(({ version = "", links, ...commit }) => ({
      ...commit,
      version: censor(version),
      ...(links && { links: { ...links, title: links.title && censor(links.title) } }),
    })),
  };
}

/** A site checks all that its record allows. No view shows what it refuses only for its scope. */
function withoutRefusals(member: FleetMember, hidden: ReadonlySet<string>): FleetMember {
  const { report } = member.site;
  if (!report?.body.refused?.some(({ bundle, code }) => code !== "scope" && hidden.has(bundle))) return member;
  const refused = report.body.refused.filter(({ bundle }) => !hidden.has(bundle));
  return { ...member, site: { ...member.site, report: { ...report, body: { ...report.body, refused } } } };
}
