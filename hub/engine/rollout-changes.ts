import { stringifySorted } from "../../shared/documents/canonical-json.ts";
import type { Rollout } from "../../shared/documents/rollout.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { hashValues } from "../../shared/render/values-hash.ts";
import { isVerbAllowed, VERBS } from "../../shared/run-verbs.ts";
import { type AuthorizedContent, refuseOlderAuthorization } from "../../shared/verify/rollout-authorization.ts";
import { withLocation } from "../common/repository/open-rollout-file.ts";
import { checkHubValues } from "../common/waves/hub-values.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { BundleVersion, RepositoryState, RolloutFile } from "../repository/repository-state.ts";
import { suspendedRun } from "../rollout/after-restore.ts";
import type { AnyRun } from "../rollout/archived-run.ts";
import { isLowerThan, type RunOrder } from "../rollout/next-run.ts";
import type { Run } from "../rollout/run.ts";
import { describePause } from "../rollout/run-status.ts";
import { completionOf, type VersionHistory, versionHistory } from "../rollout/version-history.ts";
import type { Person, SeenRollout } from "../store/store.ts";

/** What a rollout file that changed means for its runs. `seen` is what to remember of the file. */
export type RolloutChange =
  | {
      kind: "start";
      seen: SeenRollout;
      spec: Rollout;
      target: Target;
      isLower: RunOrder["isLower"];
      published: RunOrder["published"];
      startedBy: string | null;
      author?: string;
      /** Of the commit that starts it, as far as it is known. */
      commitTime?: Pick<Run, "committedAt">;
      /** Given by a person who starts a file that did not change. */
      reason?: string;
      /** File and line of a JSON pointer. */
      where(pointer: string): string;
    }
  /** The file was broken or deleted, and is again what its last run does. */
  | { kind: "restored"; seen: SeenRollout }
  /** The file is deleted or refused, so its runs pause. `code` is null for a deletion. */
  | { kind: "stopped"; seen: SeenRollout; words: string; code: AppError["code"] | null };

export interface ProcessedRollouts {
  seen: ReadonlyMap<string, SeenRollout>;
  runs: Iterable<Run>;
  archive: Iterable<AnyRun>;
  /** People with a token: a commit of theirs counts as started by them. */
  people: readonly Person[];
}

/**
 * The changes since the files were last processed. The same content starts nothing twice. A refused
 * file is tried again whenever the fleet repository changes, because the version that it names may
 * exist by then.
 */
export function rolloutChanges(
  { rollouts, bundles, mainCommits }: RepositoryState,
  past: ProcessedRollouts,
): RolloutChange[] {
  if (rollouts === null) return [];
  const runs = [...past.runs];
  const [latest, all] = [latestRuns(runs), [...past.archive, ...runs]];
  const deleted = [...past.seen.values()].filter(({ name, sha256 }) => sha256 !== null && !rollouts.has(name));
  const changes = deleted.map((seen): RolloutChange => {
    const words = `rollouts/${seen.name}.yaml was deleted`;
    return { kind: "stopped", seen: { ...seen, sha256: null, refused: null }, words, code: null };
  });
  for (const [name, file] of rollouts) {
    const seen = past.seen.get(name);
    if (isProcessed(file, seen) && (file.move === null || file.move.number === seen?.move?.number)) continue;
    const change = changeOf(name, file, {
      bundles,
      mainCommits,
      seen,
      last: latest.get(name),
      all,
      people: past.people,
    });
    const isRepeated =
      change.kind === "stopped" && seen?.sha256 === file.sha256 && seen.refused === change.seen.refused;
    if (!isRepeated) changes.push(change);
  }
  return changes;
}

/**
 * Starts the version of the rollout's file again because a person asks for it. Throws `usage` where
 * the last run has not ended or the file is refused, and what is wrong with the version.
 */
export function restartRollout(
  last: Run,
  { who, reason }: { who: string; reason: string },
  { rollouts, rolloutFiles, bundles }: RestartState,
): RolloutChange {
  const name = last.rollout;
  if (!isVerbAllowed("start", last.phase.kind)) {
    const phases = VERBS.start.join(" or ");
    throw new AppError("usage", `start is for runs that are ${phases}`, { where: last.id });
  }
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
  const { commit, sha256, spec, where } = file;
  const target = resolveTarget(spec, bundles, where);
  const order = { isLower: isLowerThan(last, target), published: publishedTargets(spec.bundle, bundles) };
  const next = { ...seen, commit, sha256, refused: null, version: spec.version };
  return { kind: "start", seen: next, spec, target, ...order, startedBy: who, reason, where };
}

interface RestartState {
  rollouts: ReadonlyMap<string, SeenRollout>;
  /** Null: not read since this hub started. */
  rolloutFiles: RepositoryState["rollouts"];
  bundles: RepositoryState["bundles"];
}

export function refusedChange(seen: SeenRollout, error: AppError): RolloutChange {
  const words = formatError(error);
  return { kind: "stopped", seen: { ...seen, refused: words }, words, code: error.code };
}

interface FileContext {
  bundles: RepositoryState["bundles"];
  mainCommits: RepositoryState["mainCommits"];
  seen: SeenRollout | undefined;
  last: Run | undefined;
  /** The runs of all rollouts. */
  all: readonly AnyRun[];
  people: readonly Person[];
}

function isProcessed({ sha256 }: RolloutFile, seen: SeenRollout | undefined): boolean {
  return seen?.sha256 === sha256 && seen.refused === null;
}

function changeOf(name: string, file: RolloutFile, context: FileContext): RolloutChange {
  const { bundles, seen, last, people } = context;
  const { commit, sha256 } = file;
  const stale = staleAuthorization(name, file.move, seen?.move);
  const move = (stale === null ? file.move : null) ?? seen?.move;
  const next = { name, commit, sha256, refused: null, ...(move && { move }), version: seen?.version ?? null };
  if (stale !== null) return refusedChange(next, stale);
  if (file.kind === "refused") return refusedChange(next, file.error);
  const { spec, where } = file;
  next.version = spec.version;
  // The same content was signed again with a higher number.
  if (isProcessed(file, seen)) return { kind: "restored", seen: next };
  const wasInterrupted = seen !== undefined && (seen.sha256 === null || seen.refused !== null);
  if (wasInterrupted && last !== undefined && stringifySorted(last.spec) === stringifySorted(spec)) {
    return { kind: "restored", seen: next };
  }
  try {
    const target = resolveTarget(spec, bundles, where);
    const history = versionHistory(context.all, name, target.bundle);
    const words = last && (whyNotRestarted(target, last, history) ?? whyNoReturn(target, last, history));
    if (words != null) return { kind: "stopped", seen: { ...next, refused: words }, words, code: null };
    const startedBy = authorName(file.author, people);
    const committedAt = file.author?.at;
    const isLower = isLowerThan(last, target);
    const isNew = !isLower && last?.target.digest !== target.digest;
    // An author without a token may be a pipeline.
    const author = isNew && !people.some((person) => person.name === startedBy) ? sourceAuthor(target, context) : null;
    const start = {
      kind: "start",
      seen: next,
      spec,
      target,
      isLower,
      published: publishedTargets(spec.bundle, bundles),
      startedBy,
      ...(author !== null && { author }),
      where,
    } as const;
    return { ...start, ...(committedAt !== undefined && { commitTime: { committedAt } }) };
  } catch (error) {
    if (error instanceof AppError) return refusedChange(next, error);
    throw error;
  }
}

/** An edit of another line must not restart a version that was aborted or reverted. */
function whyNotRestarted(next: Target, last: Run, { completed }: VersionHistory): string | null {
  const { bundle, version } = next;
  // A restored hub pauses runs that had ended: what counts is how they ended.
  const { id, rollout, target, phase } = suspendedRun(last)?.original ?? last;
  if (target.bundle !== bundle || target.version !== version) return null;
  // The file has the values again that it had before the stopped change.
  if (next.values !== target.values && completed.has(versionKey(next))) return null;
  if (phase.kind !== "aborted" && phase.kind !== "reverting" && phase.kind !== "reverted") return null;
  const end =
    phase.kind === "aborted"
      ? `was aborted by ${phase.who}: ${phase.reason}`
      : `was reverted: ${describePause(phase.because)}`;
  const fix = `name another version, or start it again: \`skerry rollout start ${rollout}\``;
  return `${id} of ${bundle} ${version} ${end}; an edit of another line does not start it again; ${fix}`;
}

/** `git revert` of a fix names the version that the fix replaced. That is no request to run it. */
function whyNoReturn(next: Target, last: Run, history: VersionHistory): string | null {
  if (!isLowerThan(last, next) || completionOf(history, next.digest) !== undefined) return null;
  const stopped = [...history.stopped.values()].find(({ target }) => target.digest === next.digest);
  if (stopped === undefined) return null;
  const how = stopped.phase.kind === "aborted" ? "aborted" : "reverted";
  const fix = `name another version, or end ${last.id} and run \`skerry rollout start ${last.rollout}\``;
  return `${stopped.id} of ${next.bundle} ${next.version} was ${how}, so a rollback does not start that version; ${fix}`;
}

/** Null where the commit that the version was built from is not among the known ones of `main`. */
function sourceAuthor({ bundle, version }: Target, { bundles, mainCommits, people }: FileContext): string | null {
  const published = bundles.get(bundle)?.get(version);
  if (published?.kind !== "accepted") return null;
  return authorName(mainCommits.find(({ id }) => id === published.publication.source.commit)?.author ?? null, people);
}

/**
 * A person with a token, found by address or name; else the author as in Git, which is unproven.
 */
function authorName(author: { name: string; email: string } | null, people: readonly Person[]): string | null {
  if (author === null) return null;
  const address = author.email.trim().toLowerCase();
  const label = author.name.trim().toLowerCase().replaceAll(/\s+/g, "-");
  const person = people.find(({ name, emails }) => emails.includes(address) || name === label);
  // A long name must not push out the address, by which an approval is refused.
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
  return { ...targetOf(bundle, version, published), given: spec.values, values: hashValues(spec.values) };
}

function publishedTargets(bundle: string, bundles: RepositoryState["bundles"]): Target[] {
  return [...(bundles.get(bundle) ?? [])].flatMap(([version, published]) =>
    published.kind === "accepted" ? [targetOf(bundle, version, published)] : [],
  );
}

/** Without values. */
function targetOf(bundle: string, version: string, published: Extract<BundleVersion, { kind: "accepted" }>): Target {
  const { digest, pair, floor, noReturn, scope } = published;
  const limits = {
    ...(noReturn && { noReturn }),
    ...(scope?.every(({ sites }) => Object.keys(sites).length > 0) && { scope }),
  };
  return { bundle, version, digest, pair, floor, given: {}, values: "", ...limits };
}

/** `runs`: oldest first. */
function latestRuns(runs: Iterable<Run>): ReadonlyMap<string, Run> {
  return new Map([...runs].map((run) => [run.rollout, run]));
}
