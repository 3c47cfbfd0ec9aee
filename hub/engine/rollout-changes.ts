import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { type Rollout, withEffectiveLane, withoutLane } from "../../shared/contract/documents/rollout.ts";
import { shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { runsPods } from "../../shared/kubernetes/runs-pods.ts";
import { ownValue } from "../../shared/own-value.ts";
import { hashValues } from "../../shared/render/values-hash.ts";
import { withLocation } from "../../shared/repository/open-rollout-file.ts";
import { type AuthorizedContent, refuseOlderAuthorization } from "../../shared/verify/rollout-authorization.ts";
import { compareVersions } from "../../shared/version-order.ts";
import { withPlannedPace } from "../../shared/waves/auto-waves.ts";
import { checkHubValues } from "../../shared/waves/hub-values.ts";
import type { Target } from "../../shared/waves/plan.ts";
import type { AcceptedVersion, BundleVersion, RepositoryState, RolloutFile } from "../repository/repository-state.ts";
import { comesAfter } from "../rollout/facts/lineage.ts";
import { keepsVersions } from "../rollout/model/purpose.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import { type RolloutChange, refusedChange } from "../rollout/requests/apply-file.ts";
import type { Person } from "../store/store.ts";

export interface ProcessedRollouts {
  seen: ReadonlyMap<string, SeenRollout>;
  runs: Iterable<Run>;
  /** These people have a token. A run from a commit of theirs counts as started by them. */
  people: readonly Person[];
}

/**
 * Returns the changes since the files were last processed. The same content never starts two runs.
 * A refused file is tried again whenever the fleet repository changes, because the version that it
 * names may exist by then.
 */
export function rolloutChanges(
  { rollouts, bundles, mainCommits }: RepositoryState,
  past: ProcessedRollouts,
): RolloutChange[] {
  if (rollouts === null) return [];
  const latest = new Map([...past.runs].filter((run) => !keepsVersions(run)).map((run) => [run.rollout, run]));
  const deleted = [...past.seen.values()].filter(({ name, sha256 }) => sha256 !== null && !rollouts.has(name));
  const changes = deleted.map((seen): RolloutChange => {
    const message = `rollouts/${seen.name}.yaml was deleted`;
    return { kind: "stopped", seen: { ...seen, sha256: null, refused: null }, message, code: null };
  });
  for (const [name, file] of rollouts) {
    const seen = past.seen.get(name);
    if (seen?.staysRefused && seen.refused !== null && seen.sha256 === file.sha256) continue;
    if (isProcessed(file, seen) && (file.move === null || file.move.number === seen?.move?.number)) continue;
    const last = latest.get(name);
    const isRenamedBack = [...latest.values()].some(
      (run) => !rollouts.has(run.rollout) && last && comesAfter(run, last.id),
    );
    changes.push(changeOf(name, file, { bundles, mainCommits, seen, last, isRenamedBack, people: past.people }));
  }
  return changes;
}

/**
 * Starts the version in the rollout's file again at a person's request. Throws `usage` if the file
 * is refused, and the version's own error if the version cannot be used.
 */
export function restartRollout(
  name: string,
  { who, reason }: { who: string; reason: string },
  { rollouts, rolloutFiles, bundles }: RestartState,
): RolloutChange {
  if (rolloutFiles === null) {
    throw new AppError("unreachable", "the hub has not read the fleet repository since it started", {
      fix: "try again in a moment",
    });
  }
  const seen = rollouts.get(name);
  const file = rolloutFiles.get(name);
  if (seen === undefined || file?.kind !== "read" || staleAuthorization(name, file.move, seen.move) !== null) {
    const cause = seen?.refused ?? `rollouts/${name}.yaml was deleted`;
    throw new AppError("usage", `the rollout's file cannot start a run: ${cause}`, { where: name });
  }
  const { commit, sha256, where } = file;
  const spec = settingsOf(file);
  const target = resolveTarget(spec, bundles, where);
  const next = { ...seen, commit, sha256, refused: null, version: spec.version };
  const order = { spec, startedBy: who, reason, ...checksOfRelease(target, bundles) };
  return { kind: "start", seen: next, target, order, wentUp: false, where };
}

interface RestartState {
  rollouts: ReadonlyMap<string, SeenRollout>;
  /** This is null until the files have been read after the hub's start. */
  rolloutFiles: RepositoryState["rollouts"];
  bundles: RepositoryState["bundles"];
}

interface FileContext {
  bundles: RepositoryState["bundles"];
  mainCommits: RepositoryState["mainCommits"];
  seen: SeenRollout | undefined;
  last: Run | undefined;
  /** Is true if another file had taken this file's place, and is deleted now. */
  isRenamedBack: boolean;
  people: readonly Person[];
}

/** A run has a lane only if the lane is meant for its version. */
function settingsOf({ spec, isLaneEarly }: Extract<RolloutFile, { kind: "read" }>): Rollout {
  return isLaneEarly ? withoutLane(spec) : withEffectiveLane(spec);
}

function isProcessed({ sha256 }: RolloutFile, seen: SeenRollout | undefined): boolean {
  return seen?.sha256 === sha256 && seen.refused === null;
}

/**
 * Returns true if the file says what it said when the run was planned. The seed of a plan is the
 * hash of its file, which still matches after a release of Skerry has changed a default.
 */
function isPlannedFrom({ spec: stored, plan }: Run, spec: Rollout, sha256: string): boolean {
  if (stringifySorted(stored) === stringifySorted(withPlannedPace(spec, plan))) return true;
  const isSameVersion =
    stored.version === spec.version && stringifySorted(stored.values) === stringifySorted(spec.values);
  return isSameVersion && plan.seed === sha256;
}

export function changeOf(name: string, file: RolloutFile, context: FileContext): RolloutChange {
  const { bundles, seen, last, people } = context;
  const { commit, sha256 } = file;
  const stale = staleAuthorization(name, file.move, seen?.move);
  const move = (stale === null ? file.move : null) ?? seen?.move;
  const next = { name, commit, sha256, refused: null, ...(move && { move }), version: seen?.version ?? null };
  if (stale !== null) return refusedChange(next, stale);
  if (file.kind === "refused") return refusedChange(next, file.error);
  const { where } = file;
  const spec = settingsOf(file);
  next.version = spec.version;
  // The same content was signed again with a higher number.
  if (isProcessed(file, seen)) return { kind: "restored", seen: next };
  const wasInterrupted = seen !== undefined && (seen.sha256 === null || seen.refused !== null);
  // A lane for another version says nothing about the present run, which goes on as it is.
  const isLaneIgnored = file.spec.lane !== spec.lane;
  const lane = isLaneIgnored ? last?.spec.lane : undefined;
  const isSame = last !== undefined && isPlannedFrom(last, lane === undefined ? spec : { ...spec, lane }, sha256);
  if ((wasInterrupted || isLaneIgnored) && isSame && !context.isRenamedBack && last.revert?.because.kind !== "file") {
    return { kind: "restored", seen: next };
  }
  try {
    const target = resolveTarget(spec, bundles, where);
    const startedBy = authorName(file.author, people);
    const committedAt = file.author?.at;
    const isNew = last?.target.bundle !== target.bundle || compareVersions(target, last.target) > 0;
    // An author without a token may be a pipeline, so the author of the version is recorded too.
    const author = isNew && !people.some((person) => person.name === startedBy) ? sourceAuthor(target, context) : null;
    const hasWaited = file.author?.isOfApply && file.waiting?.waited.includes(spec.version);
    const order = {
      spec,
      ...(startedBy !== null && { startedBy }),
      ...(author !== null && { author }),
      ...(committedAt !== undefined && { committedAt }),
      ...(file.author?.isOfApply && { isOfApply: true as const }),
      ...(hasWaited && { hasWaited }),
      ...checksOfRelease(target, bundles),
    };
    const version = seen?.version ?? "";
    const before = bundles.get(target.bundle)?.get(version);
    const wentUp = before?.kind === "accepted" && compareVersions(target, { version, pair: before.pair }) > 0;
    return { kind: "start", seen: next, target, order, wentUp, where };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const waitsFor = awaitedPart(spec, bundles);
    return refusedChange(waitsFor === null ? next : { ...next, waitsFor }, error);
  }
}

/** A release has refused the changes of the stops that it knew, unless a person accepted them. */
function checksOfRelease({ bundle, version }: Target, bundles: RepositoryState["bundles"]): Pick<Run, "stopChecks"> {
  const published = bundles.get(bundle)?.get(version);
  if (published?.kind !== "accepted" || published.checkedStops === undefined) return {};
  return { stopChecks: published.checkedStops.map((stopped) => ({ version: stopped, kept: [] })) };
}

/** Returns null if the hub has read all of the file's version, so that waiting would not help. */
function awaitedPart({ bundle, version }: Rollout, bundles: RepositoryState["bundles"]): "version" | "files" | null {
  const published = bundles.get(bundle)?.get(version);
  if (published === undefined) return "version";
  const isRead = published.kind === "refused" ? published.error.code !== "unreachable" : published.filesChecked;
  return isRead ? null : "files";
}

/** Returns null if the commit that the version was built from is not a known commit of `main`. */
function sourceAuthor({ bundle, version }: Target, { bundles, mainCommits, people }: FileContext): string | null {
  const published = bundles.get(bundle)?.get(version);
  if (published?.kind !== "accepted") return null;
  return authorName(mainCommits.find(({ id }) => id === published.publication.source.commit)?.author ?? null, people);
}

/**
 * Returns the name of the person with a token who matches the author's address or name. Otherwise
 * it returns the author as written in Git, which is unproven.
 */
function authorName(author: { name: string; email: string } | null, people: readonly Person[]): string | null {
  if (author === null) return null;
  const address = author.email.trim().toLowerCase();
  const label = author.name.trim().toLowerCase().replaceAll(/\s+/g, "-");
  const person = people.find(({ name, emails }) => emails.includes(address) || name === label);
  // A long name must not cut off the address, which is needed to refuse the author's own approval.
  return person?.name ?? `${author.name} <${author.email}>`.slice(-100);
}

function staleAuthorization(
  name: string,
  authorization: AuthorizedContent | null,
  accepted: AuthorizedContent | undefined,
): AppError | null {
  try {
    if (authorization !== null) refuseOlderAuthorization(name, authorization, accepted ?? null);
    return null;
  } catch (error) {
    if (error instanceof AppError) return error;
    throw error;
  }
}

function resolveTarget(spec: Rollout, bundles: RepositoryState["bundles"], where: (pointer: string) => string): Target {
  const { bundle, version } = spec;
  const versions = bundles.get(bundle);
  if (versions === undefined) {
    throw new AppError("not-found", `there is no bundle ${bundle}; the rollout waits for it`, {
      where: where("/bundle"),
      fix: "publish it with `skerry bundle publish`, or correct the name",
    });
  }
  const published = versions.get(version);
  if (published === undefined) {
    const newest = [...versions.keys()].slice(-5).join(", ");
    throw new AppError("not-found", `bundle ${bundle} has no version ${version} yet; the rollout waits for it`, {
      where: where("/version"),
      fix: `publish it with \`skerry bundle publish\`, or name one of: ${newest}`,
    });
  }
  if (published.kind === "refused") {
    const { error } = published;
    throw new AppError(error.code, `${bundle} ${version} is refused: ${formatError(error)}`, {
      where: where("/version"),
      cause: error,
    });
  }
  if (!published.filesChecked) {
    throw new AppError("unreachable", `the files of ${bundle} ${version} could not be read yet; the rollout waits`, {
      where: where("/version"),
    });
  }
  try {
    checkHubValues(spec, published.variables);
  } catch (error) {
    throw withLocation(error, where);
  }
  return {
    ...targetOf(bundle, version, published),
    ...podsOf(published, spec.values),
    given: spec.values,
    values: hashValues(spec.values),
  };
}

/** Maps short digests to all versions in the fleet repository. The targets have no values. */
export function publishedTargets(bundles: RepositoryState["bundles"]): Map<string, Target> {
  const targets = [...bundles].flatMap(([bundle, versions]) =>
    [...versions].flatMap(([version, each]) => (each.kind === "accepted" ? [targetOf(bundle, version, each)] : [])),
  );
  return new Map(targets.map((target) => [shortenDigest(target.digest), target]));
}

/** The returned target has no values. */
function targetOf(bundle: string, version: string, published: Extract<BundleVersion, { kind: "accepted" }>): Target {
  const { digest, pair, floor, from, noReturn, scope, requires, removes, publication } = published;
  const limits = {
    ...(from && { from }),
    ...(noReturn && { noReturn }),
    ...(removes && { removes }),
    ...(requires && { requires }),
    ...(scope?.every(({ sites }) => Object.keys(sites).length > 0) && { scope }),
    ...(scope?.some(({ after }) => after !== undefined) && { delays: { scope, createdAt: publication.createdAt } }),
  };
  return { bundle, version, digest, pair, floor, given: {}, values: "", ...limits, ...podsOf(published, {}) };
}

/** Until the hub has read the files of a version, only its images suggest that it has Pods. */
function podsOf(
  { replicas, images = [], variables }: AcceptedVersion,
  given: Target["given"],
): Pick<Target, "hasPods"> {
  if (replicas === undefined) return images.length > 0 ? { hasPods: true } : {};
  return { hasPods: runsPods(replicas, (name) => ownValue(given, name) ?? ownValue(variables, name)?.default) };
}
