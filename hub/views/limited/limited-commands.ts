import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { isActionRequest } from "../../../shared/contract/messages/site-operation.ts";
import { AppError } from "../../../shared/errors.ts";
import { covers, coversLabels, type Grant, grantsFor, isLimited, permits } from "../../../shared/grants/grant.ts";
import { SITE_VERBS, type SiteVerb } from "../../../shared/run-verbs.ts";
import type { FleetMember } from "../../fleet/site.ts";
import {
  type KnownCommand,
  type LogCommand,
  type OperationCommand,
  type RevertQuestion,
  type RunCommand,
  type SiteCommand,
  VERB_OF_OPERATION,
} from "../../people/commands.ts";
import { forbidden, whyNotDuringPause } from "../../people/limit-pause.ts";
import { whyNotAllowed } from "../../people/limit-run.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { hasEnded, isFinal, type Run } from "../../rollout/model/run.ts";
import { noRollout } from "../../rollout/requests/revert-bundle.ts";
import { type HubPort, lastRuns, type SitePreview, type Snapshot } from "../snapshot.ts";

/**
 * Throws `sender` if the command would change something that the person may not change. `hub` must
 * be the unfiltered hub, and the caller must have checked that the person may see the run.
 */
export function checkRunCommand(command: RunCommand, hub: HubPort, grants: readonly Grant[]): void {
  const { verb, site } = command;
  const snapshot = hub.read();
  const run = snapshot.runs.find((other) => other.run.id === command.run)?.run;
  if (run === undefined) return;
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const refusal = whyNotAllowed(verb, run, { grants, members });
  if (refusal !== null) throw forbidden(refusal);
  const allowing = grantsFor(grants, verb);
  const isAllowed = (member: FleetMember | undefined, bundle: string) =>
    allowing.some((grant) => covers(grant, { bundle, labels: member?.labels ?? null }));
  if (verb === "skip" && site !== undefined && !isAllowed(members.get(site), run.target.bundle))
    throw new AppError("not-found", `${run.id} has no site ${site}`);
  // A revert also reaches the sites that an earlier run of the version selected.
  const foreign = () => snapshot.members.filter((member) => !isAllowed(member, run.target.bundle)).map(({ id }) => id);
  const reached = verb === "revert" ? hub.previewRollback(run.id, new Set(foreign())) : null;
  if (reached !== null && reached.sites + reached.left.length > 0)
    throw forbidden("revert needs a role for all sites that have the version");
  // The file may select more sites than the last run had.
  const file = snapshot.rolloutFiles?.get(run.rollout);
  if (verb !== "start" || file?.kind !== "read") return;
  const { bundle, sites } = file.spec;
  const selected = snapshot.members.filter(({ labels }) => matchesLabels(sites, labels));
  if (!selected.every((member) => isAllowed(member, bundle)))
    throw forbidden("start needs a role for all sites of the rollout");
}

/**
 * Restricts the revert of a bundle to the rollouts that the person may change, and names the other
 * rollouts in `seen`. `hub` must be the unfiltered hub.
 */
export function limitRevert(question: RevertQuestion, hub: HubPort, seen: Snapshot, grants: readonly Grant[]) {
  const { bundle } = question;
  const [whole, allowing] = [hub.read(), grantsFor(grants, "revert")];
  const visible = presentRuns(bundle, seen).map(({ rollout }) => rollout);
  if (visible.length === 0) throw noRollout(bundle);
  const rollouts = rolloutsToRevert(bundle, whole, grants).filter((name) => visible.includes(name));
  if (rollouts.length === 0) throw forbidden(`revert needs a role for all sites of a rollout of ${bundle}`);
  const sites = new Set(
    whole.members.flatMap(({ id, labels }) => (allowing.some((grant) => covers(grant, { bundle, labels })) ? id : [])),
  );
  // A revert also reaches the sites that an earlier run of the version selected.
  const foreign = hub.previewRevert({ ...question, rollouts, sites: { has: (id) => !sites.has(id) } });
  if (foreign.runs.length > 0 && (foreign.left.length > 0 || foreign.groups.some(({ from, to }) => from !== to)))
    throw forbidden("revert needs a role for all sites that have the version");
  const otherRollouts = visible.filter((name) => !rollouts.includes(name));
  return {
    limits: { rollouts, sites, lacksSites: !coversAllSites(bundle, whole, allowing) },
    others: otherRollouts.length === 0 ? {} : { otherRollouts },
  };
}

/** Names the rollouts of the bundle that the person may revert. The snapshot must be unfiltered. */
export function rolloutsToRevert(bundle: string, whole: Snapshot, grants: readonly Grant[]): string[] {
  const members = new Map(whole.members.map((member) => [member.id, member]));
  return presentRuns(bundle, whole)
    .filter((run) => whyNotAllowed("revert", run, { grants, members }) === null)
    .map(({ rollout }) => rollout);
}

function presentRuns(bundle: string, snapshot: Snapshot): Run[] {
  return [...lastRuns(snapshot).values()].filter((run) => run.target.bundle === bundle && !hasEnded(run));
}

/** Asks about the sites that run the bundle or are to get it. The snapshot must be unfiltered. */
export function coversAllSites(bundle: string, { members, runs }: Snapshot, grants: readonly Grant[]): boolean {
  const open = runs.filter(
    ({ run }) => run.target.bundle === bundle && !isFinal(run) && run.stage.kind !== "completed",
  );
  return members
    .filter(({ id, site }) => itemOf(site, bundle) !== undefined || open.some(({ run }) => run.sites.has(id)))
    .every(({ labels }) => grants.some((grant) => covers(grant, { bundle, labels })));
}

/**
 * Restricts the command to the bundles that the person may change. `snapshot` must already be
 * limited to what the person may see.
 */
export function limitSiteCommand(
  command: SiteCommand,
  snapshot: Pick<Snapshot, "members">,
  grants: readonly Grant[],
): SiteCommand {
  const { site, verb } = command;
  const member = snapshot.members.find(({ id }) => id === site);
  if (member === undefined) throw new AppError("not-found", `there is no site ${site}`);
  const { labels, assigned } = member;
  const here = grantsFor(grants, verb).filter((grant) => coversLabels(grant, labels));
  if (here.length === 0) throw forbidden(`${verb} needs a role for ${site}`);
  if (here.some(({ bundles }) => bundles === undefined)) return command;
  if (verb === "hold" || verb === "release") throw forbidden(`${verb} needs a role for all bundles of ${site}`);
  const bundles = Object.keys(assigned).filter((bundle) => here.some((grant) => covers(grant, { bundle, labels })));
  if (verb !== "revert") return { ...command, bundles };
  if (command.bundles?.every((bundle) => bundles.includes(bundle)) === true) return command;
  throw forbidden(`revert needs a role for this bundle at ${site}`);
}

/** Tries each command as `limitSiteCommand` restricts it. `preview` asks the unfiltered hub. */
export function limitSitePreview(
  { site, bundles }: { site: string; bundles: readonly string[] },
  whole: Snapshot,
  grants: readonly Grant[],
  preview: (bundles: readonly string[]) => SitePreview,
): SitePreview {
  const members = whole.members.filter(({ id }) => id === site);
  const allowedBundles = (verb: SiteVerb | "revert", asked: readonly string[]): readonly string[] | null => {
    if (grantsFor(grants, verb).every(isLimited) && whyNotDuringPause(verb, whole) !== null) return null;
    try {
      return (
        limitSiteCommand({ site, verb, who: "", reason: "", bundles: asked }, { members }, grants).bundles ?? asked
      );
    } catch (error) {
      if (error instanceof AppError) return null;
      throw error;
    }
  };
  const previews = new Map<string, SitePreview>();
  const previewOf = (some: readonly string[]) => previews.getOrInsertComputed(some.join(), () => preview(some));
  return {
    verbs: SITE_VERBS.filter((verb) => {
      const allowed = allowedBundles(verb, bundles);
      return allowed !== null && previewOf(allowed).verbs.includes(verb);
    }),
    revertsTo: new Map([...previewOf(bundles).revertsTo].filter(([bundle]) => allowedBundles("revert", [bundle]))),
  };
}

/**
 * Trouble without a bundle concerns the whole site, so it needs the role that may hold the site.
 */
export function checkMarks({ marks }: KnownCommand, { members }: Snapshot, grants: readonly Grant[]): void {
  const labels = new Map(members.map((member) => [member.id, member.labels]));
  for (const { site, cause, bundle = null } of marks) {
    if (!permits(grants, "mark-known", { bundle, labels: labels.get(site) ?? null }))
      throw forbidden(`a mark of the cause ${cause} needs a role for ${bundle ?? "all bundles"} at ${site}`);
  }
}

/** Restricts the request to the bundles whose logs the person may read. */
export function limitLogCommand(command: LogCommand, snapshot: Snapshot, grants: readonly Grant[]): LogCommand {
  const { site, query } = command;
  const member = snapshot.members.find(({ id }) => id === site);
  const asked = query.bundles ?? member?.site.report?.body.items.map(({ bundle }) => bundle) ?? [];
  const labels = member?.labels ?? null;
  const bundles = asked.filter((bundle) => permits(grants, "logs", { bundle, labels }));
  if (bundles.length === 0) throw forbidden(`logs need a role for their bundle at ${site}`);
  return { ...command, query: { ...query, bundles } };
}

/** Restricts the request to the bundles that the person may change. */
export function limitOperationCommand(
  command: OperationCommand,
  snapshot: Snapshot,
  grants: readonly Grant[],
): OperationCommand {
  const { site, request } = command;
  const member = snapshot.members.find(({ id }) => id === site);
  if (member === undefined) throw new AppError("not-found", `there is no site ${site}`);
  const { labels } = member;
  const verb = VERB_OF_OPERATION[request.do];
  if (permits(grants, verb, { bundle: null, labels })) return command;
  const named = isActionRequest(request) ? [request.bundle] : request.bundles;
  const asked = named ?? member.site.report?.body.items.map(({ bundle }) => bundle) ?? [];
  const bundles = asked.filter((bundle) => permits(grants, verb, { bundle, labels }));
  if (bundles.length === 0) throw forbidden(`${request.do} needs a role for the bundle at ${site}`);
  return isActionRequest(request) ? command : { ...command, request: { ...request, bundles } };
}
