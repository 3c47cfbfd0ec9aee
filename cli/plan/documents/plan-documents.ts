/**
 * Documents come before versions, so that no site gets a version before the root and the record
 * that allow it. This file plans that first phase, and is pure.
 */

import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { type AppError, formatError } from "../../../shared/errors.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { fieldChanges, formatChange, weighted } from "../../inspect/field-changes.ts";
import { objectsOfRecords } from "../describe/site-moves.ts";
import type { FleetFiles, RecordState } from "../fleet-state.ts";
import { type Action, type Plan, PlanWriter, type RecordEdit, touches } from "../plan.ts";
import { describeRecords } from "./describe-records.ts";
import { type Drafts, planDrafts } from "./site-drafts.ts";

export interface DocumentState extends FleetFiles {
  /** Says why the file of the next root does not count. */
  pendingRoot: AppError | undefined;
  isRootDraftEdited: boolean;
  /** This is null if the roots and the head are published. `before` is the last published root. */
  unpublishedRoot: { before: RootDocument | undefined } | null;
  /** These records of the checkout are published, by site. */
  published: ReadonlyMap<string, RecordState>;
  /** Key holders have signed these records, and have left it to a job to publish them. */
  signed: readonly RecordState[];
  /** This is null if the sealed values cannot be read. */
  drafts: Drafts | null;
}

export interface DocumentPlan extends Plan {
  /** These edits of drafts are merged, whether or not a step can sign them. */
  edits: readonly RecordEdit[];
}

export function planDocuments(state: DocumentState): DocumentPlan {
  const { published, signed, drafts } = state;
  const plan = new PlanWriter(state.heldKeys);
  planRoots(plan, state);
  const paths = signed.map(({ record }) => `sites/${record.id}.json`);
  if (signed.length > 0)
    plan.step({
      title: `publish the signed records of ${formatCount(signed.length, "site")}`,
      effects: [],
      changes: [...describeRecords(signed), ...objectsOfRecords(state, signed)],
      paths,
      action: { kind: "publish-documents", paths, sites: signed.map(({ record }) => record.id) },
    });
  const records = new Map([...published, ...signed.map((each) => [each.record.id, each] as const)]);
  const edits = drafts && plan.attempt(["sealed", "sites"], () => planDrafts(plan, state, drafts, records));
  return { steps: plan.steps, notices: plan.notices, edits: edits ?? [] };
}

function planRoots(plan: PlanWriter, state: DocumentState): void {
  const { root, changed, pendingRoot, isRootDraftEdited, unpublishedRoot } = state;
  if (pendingRoot !== undefined)
    plan.notice(pendingRoot.code === "threshold" ? "waiting" : "error", ["root"], formatError(pendingRoot));
  if (isRootDraftEdited && !touches(changed, ["root"])) {
    const commands = "`skerry root rotate --from root.yaml` and `skerry root sign`";
    const text = `the change of root.yaml has no effect until a holder of the root key runs ${commands}`;
    plan.notice("waiting", ["root.yaml"], text);
  }
  if (unpublishedRoot === null) return;
  const { before } = unpublishedRoot;
  const { number, createdAt } = root;
  const changes = before ? fieldChanges({ ...before, number, createdAt }, root).flatMap(formatChange) : [];
  plan.step({
    title:
      before?.number === number ? "publish the signed head, and new signatures of roots" : `publish root ${number}`,
    effects: ["all sites, at once"],
    changes: weighted("object", changes),
    paths: ["root", "head.json"],
    action: { kind: "publish-documents", paths: ["root"], sites: [] },
  });
}

/** Maps each action that has succeeded to the sites whose records it has published. */
export type PublishedSites = ReadonlyMap<Action, readonly string[]>;

/** Returns what the steps publish if all of them succeed. */
export function ifAllSucceed({ steps }: Plan): PublishedSites {
  const published = new Map<Action, readonly string[]>();
  for (const { action } of steps) {
    if (action?.kind === "publish-documents") published.set(action, action.sites);
    if (action?.kind === "sign-records")
      published.set(
        action,
        action.edits.map(({ record }) => record.id),
      );
  }
  return published;
}

/** Returns the sites as the versions find them. */
export function recordsAfter(state: DocumentState, plan: DocumentPlan, done: PublishedSites): Map<string, RecordState> {
  const sitesOf = (kind: Action["kind"]): Set<string> =>
    new Set([...done].flatMap(([action, sites]) => (action.kind === kind ? sites : [])));
  const [published, signed] = [sitesOf("publish-documents"), sitesOf("sign-records")];
  const records = new Map(state.published);
  for (const each of state.signed) if (published.has(each.record.id)) records.set(each.record.id, each);
  for (const edit of plan.edits) {
    const { id } = edit.record;
    const before = records.get(id)?.before ?? null;
    if (signed.has(id)) records.set(id, { ...edit, before });
    else if (records.has(id)) records.set(id, { before, record: edit.before, waiting: edit });
  }
  return records;
}
