import { describeSuspensions } from "../../shared/contract/messages/suspension.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import { SITE_VERBS } from "../../shared/run-verbs.ts";
import { isRepeated } from "../fleet/requests.ts";
import type { FleetMember, Hold, Pin, Site } from "../fleet/site.ts";
import type { SiteCommand } from "../people/commands.ts";
import { factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import { queuedOrder, siteState } from "../rollout/facts/evidence.ts";
import { rolloutOf } from "../rollout/model/run-id.ts";
import { outdatedError } from "../rollout/requests/seen-state.ts";
import { askAgain, revertSite } from "../rollout/requests/site-requests.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import type { PreviewFacts, SitePreview } from "../views/snapshot.ts";
import { auditEntries } from "./audit-entries.ts";
import type { EngineState } from "./engine-state.ts";

interface Changed {
  site: Site;
  message: string;
}

interface Moment {
  state: EngineState;
  now: number;
  facts: PreviewFacts;
}

/**
 * Computes a site's facts after a command. They are stored before the next decision, which then
 * uses them. Throws `not-found` for an unknown site, and `usage` with the reason if the command is
 * not possible at the moment.
 */
export function planSiteCommand(
  command: SiteCommand,
  state: EngineState,
  now: number,
): { batch: Batch; message: string } {
  const { site: id, verb, who, reason, origin, bundles } = command;
  const member = state.members.get(id);
  if (member === undefined) throw new AppError("not-found", `there is no site ${id}`);
  // After a newer site record or a newer run, an identical command asks for something different.
  const runs = Object.values(member.assigned).map(
    ({ run }) => [...state.runs.values()].findLast((each) => each.rollout === rolloutOf(run))?.id,
  );
  const request = { who, what: JSON.stringify([verb, reason, bundles, member.record, runs, state.meta.term]), at: now };
  const isHoldVerb = verb === "hold" || verb === "release";
  const isRepeatable = verb === "sync" || verb === "hold" || member.site.cloned !== undefined;
  if (!isRepeatable && isRepeated(member.site.requests?.slice(-1), request)) {
    return { batch: {}, message: `${id}: this ${verb} was done before; to do it once more, give another reason` };
  }
  const { site, message } = changeSite(command, member, { state, now, facts: new Map() });
  // The reason comes last, because long events are cut at the end.
  const news = `${id}: ${verb} by ${who}: ${isHoldVerb ? reason : `${message}; reason: ${reason}`}`;
  const audited = { action: verb, target: `site ${id}`, who, reason, origin, result: message };
  return {
    batch: {
      sites: verb === "sync" ? afterCommandBy(who, site) : [{ ...site, requests: [request] }],
      notices: [notice(now, "run", news, { who })],
      audit: auditEntries({ command: audited, changes: [], decided: [], known: new Map(), now }),
    },
    message: `${id}: ${message}`,
  };
}

/** The preview runs the code of the commands and discards the result, so it cannot differ. */
export function previewSiteCommands(id: string, bundles: readonly string[], moment: Moment): SitePreview {
  const member = moment.state.members.get(id);
  if (member === undefined) return { verbs: [], revertsTo: new Map() };
  const attempt = (verb: SiteCommand["verb"], concerned: readonly string[]): Site | null => {
    try {
      return changeSite({ site: id, verb, who: "", reason: "", bundles: concerned }, member, moment).site;
    } catch (error) {
      if (error instanceof AppError) return null;
      throw error;
    }
  };
  const revertsTo = bundles.flatMap((bundle): [string, string][] => {
    const pin = ownValue(attempt("revert", [bundle])?.asked ?? {}, bundle)?.pin;
    return pin === undefined ? [] : [[bundle, pin.target.version]];
  });
  // The hub also accepts a second hold, and a retry of what is queued, but these add nothing.
  const isNew = (verb: SiteCommand["verb"]): boolean => verb !== "hold" || member.site.hold === undefined;
  const notQueued = bundles.filter((bundle) => {
    const order = queuedOrder(member, bundle);
    return order === undefined || order.verb === "revert";
  });
  return {
    verbs: SITE_VERBS.filter((verb) => isNew(verb) && attempt(verb, notQueued) !== null),
    revertsTo: new Map(revertsTo),
  };
}

function changeSite(command: SiteCommand, member: FleetMember, moment: Moment): Changed {
  const isHoldVerb = command.verb === "hold" || command.verb === "release";
  return isHoldVerb ? changeHold(command, member.site, moment.now) : changeBundles(command, member, moment);
}

/**
 * Returns the rows to store for a command that leaves no request at the site, such as a repair.
 * After it, the next request of anybody else is new.
 */
export function afterCommandBy(who: string, site: Site): Site[] {
  return site.requests?.some((request) => request.who !== who) ? [{ ...site, requests: [] }] : [];
}

function changeHold(command: SiteCommand, site: Site, now: number): Changed {
  const { verb, who, reason, seenAt } = command;
  const { hold, laterHolds = [], cloned, ...released } = site;
  const holds = hold === undefined ? [] : [hold, ...laterHolds];
  if (verb === "hold") {
    const message = "begins no update until it is released; an update that has begun goes on";
    return { site: { ...site, ...withHold(holds, { who, reason, at: now }) }, message };
  }
  // The API has times in whole seconds.
  const unseen = holds.find(({ at }) => seenAt !== undefined && at >= seenAt + 1000);
  if (unseen !== undefined) throw outdatedError(`${unseen.who} has held ${site.id}`, `The reason is: ${unseen.reason}`);
  const ended = holds.map((each) => `; this has ended the hold by ${each.who}: ${each.reason}`).join("");
  if (hold !== undefined || cloned !== undefined) return { site: released, message: `may begin updates again${ended}` };
  const held = site.report?.body.held;
  const suspension = describeSuspensions(site.report?.body.suspended);
  const resume = suspension === null ? "" : `; ${suspension}; see \`skerry site resume\``;
  const cause = held === undefined ? resume : `; people at the site hold it: ${held}`;
  throw new AppError("usage", `${site.id} is not held from the hub${cause}`);
}

/** A person's second hold only changes the reason of their first one. */
function withHold(holds: readonly Hold[], added: Hold): Pick<Site, "hold" | "laterHolds"> {
  const isKnown = holds.some(({ who }) => who === added.who);
  const [hold = added, ...laterHolds] = isKnown
    ? holds.map((each) => (each.who === added.who ? { ...each, reason: added.reason } : each))
    : [...holds, added];
  return { hold, ...(laterHolds.length > 0 && { laterHolds }) };
}

function refuseOtherVersion({ to }: SiteCommand, pin: Pin | undefined): void {
  if (to === undefined || pin === undefined || pin.target.version === to) return;
  throw outdatedError("the site's versions have changed", `It would now roll back to ${pin.target.version}`);
}

/** The engine then sends the question `sync`, which ends the agent's pause. */
function waitsForDiskSpace({ report }: Site, bundle: string): boolean {
  return report?.body.images?.some((images) => images.bundle === bundle && images.needsDiskSpace) === true;
}

function changeBundles(command: SiteCommand, member: FleetMember, moment: Moment): Changed {
  const { state, now } = moment;
  const { verb, bundles, who, reason } = command;
  const { id, site, record } = member;
  if (verb === "sync") {
    if (site.presence !== "offline" && site.heardAt !== 0) return { site, message: "checks its sources now" };
    throw new AppError("usage", `${id} is not connected: it checks its sources when it connects`);
  }
  const assigned = Object.keys(member.assigned).filter((bundle) => bundles?.includes(bundle) ?? true);
  const concerned = verb === "revert" ? [bundles?.[0] ?? ""] : assigned;
  if (concerned.length === 0) throw new AppError("usage", `nothing is assigned to ${id}`);
  const [asked, orders] = [{ ...site.asked }, { ...site.orders }];
  const set = [state.meta.term, (state.assignments.get(id)?.set.number ?? 0) + 1] as const;
  const [done, refused] = [[] as string[], new Set<string>()];
  if (verb === "retry" && concerned.some((bundle) => waitsForDiskSpace(site, bundle))) {
    if (site.presence === "offline") refused.add(`${id} waits for disk space, but is not connected`);
    else done.push("tries its download again as soon as the disk has space");
  }
  for (const bundle of concerned) {
    const ofBundle = siteState(member, bundle);
    const facts = moment.facts.getOrInsertComputed(bundle, () => factsOfBundle(bundle, state.hubFacts(), now));
    const answer =
      verb === "revert"
        ? revertSite(ofBundle, facts, state.versionObjects())
        : askAgain(verb === "retry" ? verb : "redeploy", ofBundle, facts);
    if (answer === null) continue;
    if ("asked" in answer) refuseOtherVersion(command, answer.asked.pin);
    if ("refusal" in answer) refused.add(answer.refusal);
    else {
      asked[bundle] = answer.asked;
      orders[bundle] = { verb: verb === "revert" || verb === "retry" ? verb : "redeploy", who, reason, set };
      done.push(answer.message);
    }
  }
  if (done.length > 0) return { site: { ...site, asked, orders }, message: [...done, ...refused].join("; ") };
  const why =
    verb === "retry" ? "no assigned version failed" : `all bundles run as assigned, with site record ${record}`;
  throw new AppError("usage", refused.size > 0 ? [...refused].join("; ") : `nothing to ${verb} at ${id}: ${why}`);
}
