/** A plan is plain data. `skerry plan` prints it, and `skerry apply` and `release` execute it. */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import { AppError, allErrorsIn } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { BuiltBundle } from "../build/build-bundle.ts";
import { ErrorList } from "../build/error-list.ts";
import type { Draft } from "../checkout/draft.ts";
import { explainError } from "../error-details.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { ChangeLine } from "../inspect/field-changes.ts";
import type { EntryIds, FolderBuild, RecordState } from "./fleet-state.ts";
import type { NeededKey } from "./needed-keys.ts";

export interface Plan {
  steps: readonly Step[];
  notices: readonly Notice[];
}

/** Describes something that changes at the sites, and what `skerry apply` does for it. */
export interface Step {
  title: string;
  /** This is set if the step changes what the sites run of one bundle. */
  bundle?: string;
  /** The steps of one folder build on each other, so a failure ends all that follow. */
  folder?: string | undefined;
  /** Says which sites are concerned, and when. These lines are never left out. */
  effects: readonly string[];
  changes?: readonly ChangeLine[];
  /** The step comes from these files and folders, and writes no others. */
  paths: readonly string[];
  /** With `partly`, some sites do not get the version of a rollback at once. */
  rollsBack?: "wholly" | "partly" | undefined;
  /** This sentence is set if the step leaves a bundle without any Pod. */
  stops?: string | undefined;
  keys?: readonly NeededKey[];
  /** Is set if the step starts a version that has waited, which the scheduled job does unasked. */
  isScheduled?: true;
  /** This is left out if the merge alone is enough, because the hub reads the file. */
  action?: Action | undefined;
}

export type Action =
  | { kind: "publish-documents"; paths: readonly string[]; sites: readonly string[] }
  | { kind: "sign-records"; edits: readonly RecordEdit[] }
  | ReleaseAction
  | CommitAction
  | { kind: "deliver-records"; run: RunView; sites: readonly string[] };

export interface RecordEdit extends RecordState {
  before: RecordState["record"];
  entries: EntryIds;
}

/** Commits a folder's sources, publishes their version if it is new, and writes rollout files. */
export interface ReleaseAction {
  kind: "release";
  build: FolderBuild;
  version: string;
  /** Holds the version's content. The number and the source commit of a new one are not final. */
  built: BuiltBundle;
  isPublished: boolean;
  /** People see the difference from this version. */
  before: BundleVersion | null;
  verb: "Release" | "Remove" | "Restore";
  /** Is true if bundle.yaml is to name the version. */
  writesVersion: boolean;
  /** The version was compared with these stopped versions, so the hub need not do that again. */
  checkedStops: readonly string[];
  rollouts: readonly RolloutEdit[];
  /** The commit of the rollout files also makes these edits. */
  laterEdits: Draft["edits"];
  /** The commit of the rollout files ends with these lines. */
  trailers: readonly string[];
}

/** Pushes one commit with these edits, and signs the orders of these rollouts. */
export interface CommitAction {
  kind: "commit";
  subject: string;
  edits: Draft["edits"];
  rollouts: readonly RolloutEdit[];
  trailers: readonly string[];
  /** After a revert, the lock needs the images again that the reverted change had replaced. */
  lock?: Pick<FolderBuild, "name" | "draft"> | undefined;
}

export interface RolloutEdit {
  name: string;
  file: string;
  /** This is the whole text that the file gets. */
  text: string;
}

/**
 * `waiting` means that `main` differs from what runs until a person acts, and `later` that a
 * version will start by itself. `no rollback` means that a revert goes forward as a new version. A
 * `reminder` is a warning that applied before the change too. Only a release shows a `note`.
 */
export interface Notice {
  kind:
    | "error"
    | "review"
    | "no rollback"
    | "waiting"
    | "later"
    | "warning"
    | "reminder"
    | "not locked"
    | "not checked"
    | "note";
  /** A change of these files and folders can cause the notice. */
  paths: readonly string[];
  text: string;
  /** This error has kept a step out of the plan. */
  error?: AppError;
  /** Is set if a version waits until `count` of these keys have signed it. */
  signers?: { keys: readonly string[]; count: number };
}

/** Whoever signs last publishes the version, and a protected `main` does not take their push. */
export const HOW_TO_SIGN = "`skerry apply`, with --branch NAME if main is protected";

/** Collects the steps and the notices of a plan. */
export class PlanWriter implements Plan {
  readonly steps: Step[] = [];
  readonly notices: Notice[] = [];
  readonly #heldKeys: ReadonlySet<string> | null;

  constructor(heldKeys: ReadonlySet<string> | null = null) {
    this.#heldKeys = heldKeys;
  }

  notice(kind: Notice["kind"], paths: readonly string[], text: string): void {
    this.notices.push({ kind, paths, text });
  }

  refuse(paths: readonly string[], errors: readonly AppError[]): void {
    const list = new ErrorList();
    list.add(errors);
    for (const error of list.sorted()) this.notices.push({ kind: "error", paths, text: explainError(error), error });
  }

  /** Returns false if the step waits for a key, so that no later step relies on it. */
  step(step: Step): boolean {
    const lacking = (step.keys ?? []).filter(({ name }) => this.#heldKeys?.has(name) === false);
    if (lacking.length === 0) {
      this.steps.push(step);
      return true;
    }
    const { title, paths, keys = [], action } = step;
    const needs = `${title}, which needs ${lacking.map(({ name }) => name).join(" and ")}`;
    const signers = lacking.find(({ inTurn }) => inTurn)?.inTurn;
    if (signers !== undefined) {
      const text = `${needs}; each of their holders runs ${HOW_TO_SIGN}`;
      this.notices.push({ kind: "waiting", paths, text, signers: { keys: signers.keys, count: signers.threshold } });
      return false;
    }
    // A signer may lack the key for rollout files, and must still be able to sign the version.
    if (action?.kind === "release" && keys.some(({ inTurn }) => inTurn)) {
      const onlySigning = { ...action, rollouts: [], laterEdits: new Map(), trailers: [] };
      this.steps.push({ ...step, effects: [], action: onlySigning });
    }
    const advice = lacking.some(({ isShared }) => isShared)
      ? "their holders sign in turn, with `skerry release`, `skerry site sign` or `skerry rollout sign`"
      : "a key holder runs `skerry apply`";
    this.notice("waiting", paths, `${needs}; ${advice}`);
    return false;
  }

  /** Notes the errors of `work` and returns null, so that one broken file holds up nothing else. */
  attempt<T>(paths: readonly string[], work: () => T): T | null {
    try {
      return work();
    } catch (error) {
      const errors = allErrorsIn(error);
      if (!errors.every((each) => each instanceof AppError)) throw error;
      this.refuse(paths, errors);
      return null;
    }
  }
}

export function touches(changed: ReadonlySet<string>, paths: readonly string[]): boolean {
  const folders = paths.filter((path) => !/\.(?:yaml|json)$/.test(path));
  return (
    paths.some((path) => changed.has(path)) ||
    folders.some((folder) => [...changed].some((file) => file.startsWith(`${folder}/`)))
  );
}

/** A message names this many sites, and counts the others. */
export const NAMED = 5;

/** Returns a text such as `s-1, s-2 and 798 more`. */
export function someOf(names: readonly string[]): string {
  return listFirst(names, NAMED);
}
