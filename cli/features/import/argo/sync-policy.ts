/** This file names what Argo CD leaves to a person, and a site does by itself. */
import type { AppError } from "../../../../shared/errors.ts";
import { isJsonObject, objectAt } from "../../../../shared/kubernetes/kube-object.ts";
import type { OldObject } from "../application.ts";
import { finding, pruneNote } from "../findings.ts";

export function notesOnSyncPolicy(from: OldObject): AppError[] {
  const { automated } = objectAt(objectAt(from.object, "spec"), "syncPolicy");
  const isSkipped = objectAt(from.object.metadata, "annotations")["argocd.argoproj.io/skip-reconcile"] === "true";
  if (!isJsonObject(automated) || automated["enabled"] === false || isSkipped) {
    const message =
      "Argo CD leaves each sync of this Application to a person, but a site applies, repairs and prunes by itself";
    const fix = "read the dry run, because clusters may be behind the checkout, and write waves with `approve`";
    return [finding(from, message, fix)];
  }
  const ofDrift = "Argo CD does not revert manual changes here, but a site does";
  return [
    ...(automated["prune"] === true ? [] : [pruneNote(from, "Argo CD")]),
    ...(automated["selfHeal"] === true ? [] : [finding(from, ofDrift, "to keep them, set `drift.mode` to `report`")]),
  ];
}
