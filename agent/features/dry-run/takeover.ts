import type { Diff, DiffEntry, FieldChange } from "../../../shared/contract/messages/diff.ts";

const MARK = /^\/metadata\/(?:labels|annotations)\/(.+)$/;
/** These labels and annotations only say which tool manages an object. `~1` stands for `/`. */
const OF_TOOLS =
  /^(?:(?:skerry\.dev|(?:kustomize|helm)\.toolkit\.fluxcd\.io|(?:meta\.)?helm\.sh|argocd\.argoproj\.io)~1.+|config\.kubernetes\.io~1origin|app\.kubernetes\.io~1(?:instance|managed-by))$/;
/** The API server sets this label again if an apply removes it. */
const NAME_OF_NAMESPACE = "/metadata/labels/kubernetes.io~1metadata.name";

/**
 * Returns true if a first version would change no value and restart no Pod. That is so if it only
 * replaces the marks of the old tool, or if the site has none of its objects. What a long diff
 * leaves out counts as a change.
 */
export function isHarmlessTakeover({ objects, unchanged, left }: Diff): boolean {
  if (left !== undefined) return false;
  const actions = new Set(objects.map(({ action }) => action));
  // Objects in a new namespace cannot be checked.
  actions.delete("not-checked");
  return (unchanged === 0 && actions.size === 1 && actions.has("create")) || objects.every(changesOnlyMarks);
}

function changesOnlyMarks({ action, fields = [], left }: DiffEntry): boolean {
  return action === "change" && left === undefined && fields.length > 0 && fields.every(isMark);
}

function isMark({ path }: FieldChange): boolean {
  return path === NAME_OF_NAMESPACE || OF_TOOLS.test(MARK.exec(path)?.[1] ?? "");
}
