import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Effect, Run } from "../run.ts";
import { rolloutOf } from "../run-id.ts";
import { holdOfBundle, itemOf } from "./evidence.ts";
import { BY_PERSON, returnOf, returnTargets } from "./site-return.ts";

/** A person sends one site back. No run changes its phase. */

export interface SiteRevert {
  effect: Extract<Effect, { kind: "assign" }>;
  words: string;
}

/** `runs`: oldest first. Throws `usage` with the reason why the site cannot go back. */
export function revertSite(member: FleetMember, bundle: string, runs: readonly Run[]): SiteRevert {
  const { id: site } = member;
  const refuse = (why: string) => new AppError("usage", `${site} cannot go back with ${bundle}: ${why}`);
  const [item, assigned] = [itemOf(member.site, bundle), ownValue(member.assigned, bundle)];
  if (item === undefined) throw refuse("it does not run this bundle");
  if (assigned?.keptFrom !== undefined) throw refuse("it was sent back already");
  if (assigned === undefined || versionKey(assigned) !== versionKey(item)) {
    throw refuse("it does not run the version that it is assigned");
  }
  const held = holdOfBundle(member.site, bundle);
  if (held !== null) throw refuse(`it is held: ${held}`);
  const last = runs.findLast(({ rollout, sites }) => rollout === rolloutOf(assigned.run) && sites.has(site));
  const targets = last === undefined ? [] : returnTargets(last);
  const from = targets.find((target) => versionKey(target) === versionKey(item));
  if (last === undefined || from === undefined) throw refuse("no rollout selects it any more");
  // The site goes where a revert of a run with its version would send it.
  const { repeats, ...rest } = last;
  const isOwn = from === last.target;
  const takenBack = [...(last.takenBack ?? []), ...(last.takesBack === true ? [versionKey(last.target)] : [])];
  const run = { ...rest, ...(isOwn && repeats && { repeats }), known: targets, target: from, back: false, takenBack };
  const found =
    returnOf(run, BY_PERSON, { wave: 0 }, member) ??
    returnOf({ ...run, repeats: "sites" }, BY_PERSON, { wave: 0 }, member);
  if (found?.kind !== "back") throw refuse(found?.why ?? "it has nothing to go back to");
  const target = targets[found.returnTo] ?? from;
  const warning = found.isMigrated ? "; warning: old programs now run on data that noReturn has migrated" : "";
  const keptFrom = versionKey(from);
  return {
    effect: { kind: "assign", run: last.id, site, bundle, target, back: true, returnsWith: found.record, keptFrom },
    words: `${bundle} goes back from ${from.version} to ${target.version} with site record ${found.record}${warning}`,
  };
}

/** A person has sent the site back from the target of this run. */
export function isKeptFrom({ target }: Run, { assigned }: FleetMember): boolean {
  return ownValue(assigned, target.bundle)?.keptFrom === versionKey(target);
}
