import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import type { Assigned, FleetMember } from "../fleet/site.ts";
import { type SetContent, withDesired } from "../rollout/set-items.ts";
import type { Step } from "../rollout/step.ts";
import type { SiteAssignment } from "../store/store.ts";

export interface AssignmentInput {
  /** Holds the stored sets, by site. */
  current: ReadonlyMap<string, Pick<SiteAssignment, "set" | "assigned">>;
  /** There is one step for each bundle. */
  steps: readonly Pick<Step, "desired" | "facts">[];
  /** Names further sites whose sets may be outdated. By default, the whole fleet is checked. */
  alsoCheck?: Iterable<string>;
  fleet: ReadonlyMap<string, FleetMember>;
  fleetName: string;
  term: number;
  rootNumber: number;
  now: number;
  /** Says how long a set is valid. A set is renewed after half of this time. */
  lifetimeMs: number;
}

/** Holds an assignment set before it is signed. */
export interface ChangedSet {
  site: string;
  set: AssignmentSet;
  assigned: Readonly<Record<string, Assigned>>;
}

/** Returns the sets that must be replaced, because their items changed or they are outdated. */
export function changedSets(input: AssignmentInput): ChangedSet[] {
  const { steps, alsoCheck, fleet } = input;
  const sites = new Set(alsoCheck ?? fleet.keys());
  for (const { desired } of steps) for (const site of desired.keys()) sites.add(site);
  const renewBefore = formatTimestamp(Math.ceil((input.now + input.lifetimeMs / 2) / 1000) * 1000);
  return [...sites].map((site) => changedSet(site, input, renewBefore)).filter((set) => set !== null);
}

/** A set is renewed if it expires before the timestamp `renewBefore`. */
function changedSet(site: string, input: AssignmentInput, renewBefore: string): ChangedSet | null {
  const member = input.fleet.get(site);
  const stored = input.current.get(site);
  if (member === undefined) return null;
  const { term, now } = input;
  const number = (stored?.set.number ?? 0) + 1;
  const before: SetContent = { items: stored?.set.items ?? [], assigned: stored?.assigned ?? {} };
  let after = before;
  for (const { desired, facts } of input.steps) {
    const ofSite = desired.get(site);
    if (ofSite !== undefined) after = withDesired(after, ofSite, member, facts, [term, number]);
  }
  const boot = bootToEcho(member);
  const isDue = stored !== undefined && (stored.set.expires < renewBefore || isOutdated(stored.set, boot, input));
  if (after === before && !isDue) return null;
  const set: AssignmentSet = {
    fleet: input.fleetName,
    site,
    term,
    number,
    root: input.rootNumber,
    ...(boot !== null && { boot }),
    expires: formatTimestamp(now + input.lifetimeMs),
    items: [...after.items],
  };
  return { site, set, assigned: after.assigned };
}

function isOutdated(set: AssignmentSet, boot: string | null, input: AssignmentInput): boolean {
  return set.term < input.term || set.root < input.rootNumber || (boot !== null && set.boot !== boot);
}

/**
 * A site whose clock may be wrong cannot check `expires`. Its boot nonce proves instead that the
 * set is new.
 */
function bootToEcho({ site }: FleetMember): string | null {
  return site.report?.body.synced === true ? null : site.boot;
}
