/**
 * A site that does not meet the `from` of a version first commits versions in between. The run that
 * has completed such a step gives it to the site, under the rules of catching up.
 */
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { shortenDigest, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { type PathVersion, type UpgradePath, upgradePath } from "../../../shared/verify/upgrade-path.ts";
import type { NumberedVersion } from "../../../shared/version-order.ts";
import { ineligibleReason } from "../../../shared/waves/eligibility.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { commitsOf, versionKey } from "../../fleet/commits.ts";
import { type BundleFacts, factsOfBundle, type HubFacts, newestOfFile } from "../facts/bundle-facts.ts";
import { type SiteState, siteState } from "../facts/evidence.ts";
import { type History, selectorOf, stopsOf } from "../facts/history.ts";
import type { RolloutRecord } from "../facts/rollout-record.ts";
import type { AnyRun } from "../model/archived-run.ts";
import type { Wait } from "../model/wait.ts";

/** The run has completed the step, and its target has the values for it. */
interface Step extends PathVersion {
  run: AnyRun;
}

type Goal = Pick<AnyRun, "rollout" | "target">;

const DIRECT: UpgradePath<Step> = { kind: "steps", steps: [] };

/** Returns the steps that the rollout has for the site on its way to the target. */
export function pathTo({ rollout, target }: Goal, site: SiteState, facts: BundleFacts): UpgradePath<Step> {
  const from = fromOf(target, facts.hub);
  if (from === undefined || site.item?.digest === shortenDigest(target.digest)) return DIRECT;
  const versions = knownVersions(facts);
  const pathOver = (usable: readonly Step[]) =>
    upgradePath(committedVersion(site, versions), { ...target, from }, { usable, published: [...versions.values()] });
  // Most sites meet `from`, and need no search through the rollout's history.
  if (pathOver([]).kind === "steps") return DIRECT;
  const { member } = site;
  const usable = runsForSteps(rollout, facts.history).filter(
    (run) => matchesLabels(selectorOf(run) ?? {}, member.labels) && ineligibleReason(member, run.target) === null,
  );
  // Of several runs with the same content, the newest one has the values.
  const byContent = new Map(usable.map((run) => [run.target.digest, run]));
  return pathOver([...byContent.values()].map((run) => ({ ...run.target, from: fromOf(run.target, facts.hub), run })));
}

/** Returns the runs whose version the rollout may use as a step, the newest last. */
export function runsForSteps(rollout: string, history: History): AnyRun[] {
  const { proven = [] } = history.rollouts.get(rollout) ?? {};
  return proven.filter(({ target }) => !target.removes && stopsOf(history, versionKey(target), rollout).length === 0);
}

/** Returns null if the site may go to the target directly. */
export function waitForStep(goal: Goal, site: SiteState, facts: BundleFacts): Wait | null {
  const path = pathTo(goal, site, facts);
  if (path.kind === "missing") return { reason: "no-step", why: describeMissing(path, goal.rollout, facts.history) };
  const [first] = path.steps;
  if (first === undefined) return null;
  const names = path.steps.map(({ version }) => version).join(", then ");
  return { reason: "step", step: first.run.id, why: `it needs ${names} before ${goal.target.version}` };
}

function describeMissing(
  { missing, before }: Extract<UpgradePath<Step>, { kind: "missing" }>,
  rollout: string,
  history: History,
): string {
  if (missing === null) return `${before} needs an earlier version first, which the fleet repository does not have`;
  const isMissing = ({ target }: Pick<AnyRun, "target">) => target.version === missing;
  const isStopped = [...history.stops].some(([version]) => stopsOf(history, version, rollout).some(isMissing));
  const state = runsForSteps(rollout, history).some(isMissing)
    ? "has completed only for other labels, or which the site may not run"
    : isStopped
      ? "was reverted or aborted"
      : "has not completed in this rollout";
  return `${before} needs ${missing} first, which ${state}`;
}

/** Returns the versions to which the rollout takes sites: its candidate and its stable versions. */
function goalsOf(rollout: RolloutRecord, facts: BundleFacts): AnyRun[] {
  return [newestOfFile(rollout, facts), ...rollout.stables];
}

/** Returns a rollout in which some site may need the run's version as a step. */
export function rolloutWithStep({ id }: AnyRun, facts: BundleFacts): RolloutRecord | undefined {
  const mayNeed = (rollout: RolloutRecord) =>
    goalsOf(rollout, facts).some(({ target }) => fromOf(target, facts.hub) !== undefined) &&
    rollout.proven.some((run) => run.id === id);
  return facts.current.map(({ rollout }) => rollout).find(mayNeed);
}

/** Returns the runs with all steps that sites still have before them, however long they wait. */
export function stepsOfFleet(hub: HubFacts, now: number): Set<AnyRun> {
  const needed = new Set<AnyRun>();
  for (const bundle of new Set([...hub.runs.values()].map(({ target }) => target.bundle))) {
    const facts = factsOfBundle(bundle, hub, now);
    for (const goal of facts.current.flatMap(({ rollout }) => goalsOf(rollout, facts))) {
      for (const member of hub.members.values()) {
        if (member.retired === true || !matchesLabels(selectorOf(goal) ?? {}, member.labels)) continue;
        const path = pathTo(goal, siteState(member, bundle), facts);
        if (path.kind === "steps") for (const { run } of path.steps) needed.add(run);
      }
    }
  }
  return needed;
}

function fromOf({ from, digest }: Target, { published }: HubFacts): VersionOrder | undefined {
  return from ?? published.get(shortenDigest(digest))?.from;
}

/** The cluster of a machine that has lost its disk still has the data of its last commit. */
function committedVersion(
  { member, bundle, item }: SiteState,
  versions: ReadonlyMap<string, Target>,
): NumberedVersion | null {
  const commit = commitsOf(member.site, bundle).at(-1);
  const known = versions.get(commit?.digest ?? "");
  // Without a number, only the order of publication can decide.
  return known ?? (item?.marks === undefined ? null : { version: "", pair: item.marks[0] });
}

const KNOWN_VERSIONS = new WeakMap<BundleFacts, Map<string, Target>>();

/** Maps short digests to the bundle's versions that are published, or that a run has had. */
function knownVersions(facts: BundleFacts): Map<string, Target> {
  const cached = KNOWN_VERSIONS.get(facts);
  if (cached !== undefined) return cached;
  const ofRuns = [...facts.history.lastRuns.values()].map(({ target }) => target);
  const all = [...ofRuns, ...facts.hub.published.values()].filter(({ bundle }) => bundle === facts.bundle);
  const versions = new Map(all.map((target) => [shortenDigest(target.digest), target]));
  KNOWN_VERSIONS.set(facts, versions);
  return versions;
}
