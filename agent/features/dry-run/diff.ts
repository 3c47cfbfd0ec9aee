import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import {
  type ChangeKind,
  DIFF_MAX_BYTES,
  type Diff,
  type DiffEntry,
  type FieldChange,
} from "../../../shared/contract/messages/diff.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";

export interface ObjectChange {
  /** The name of the object, as `formatRef` writes it. */
  object: string;
  action: ChangeKind | "unchanged";
  fields: readonly FieldChange[];
  message?: string;
  warnings: readonly string[];
}

const MAX_FIELDS = 60;
const MAX_WARNINGS = 5;
/** These bytes are reserved for the brackets and for the count of omitted entries. */
const OVERHEAD_BYTES = 300;
/** Refusals and deletions come first, so that they survive when a long diff is truncated. */
const ORDER: readonly ChangeKind[] = ["refused", "recreate", "delete", "not-checked", "create", "change"];

/** The diff does not depend on the order of `changes`, and is at most `DIFF_MAX_BYTES` long. */
export function buildDiff(changes: readonly ObjectChange[]): Diff {
  const entries = changes.flatMap(({ action, ...rest }) => (action === "unchanged" ? [] : [entryOf(action, rest)]));
  const ordered = entries.toSorted(
    (a, b) => ORDER.indexOf(a.action) - ORDER.indexOf(b.action) || (a.object < b.object ? -1 : 1),
  );
  let remainingBytes = DIFF_MAX_BYTES - OVERHEAD_BYTES;
  const firstTooMany = ordered.findIndex((entry) => {
    remainingBytes -= Buffer.byteLength(stringifySorted(entry)) + 1;
    return remainingBytes < 0;
  });
  const { kept, left } = cut(ordered, firstTooMany === -1 ? ordered.length : firstTooMany);
  return { objects: kept, unchanged: changes.length - entries.length, ...(left !== null && { left }) };
}

function entryOf(
  action: ChangeKind,
  { object, fields, message, warnings }: Pick<ObjectChange, "object" | "fields" | "message" | "warnings">,
): DiffEntry {
  const { kept, left } = cut(fields.map(withShortPath), MAX_FIELDS);
  return {
    object: object.slice(0, 800).toWellFormed(),
    action,
    ...(kept.length > 0 && { fields: kept }),
    ...(left !== null && { left }),
    ...(message !== undefined && { words: message.slice(0, 400).toWellFormed() }),
    ...(warnings.length > 0 && {
      warnings: warnings.slice(0, MAX_WARNINGS).map((text) => text.slice(0, 300).toWellFormed()),
    }),
  };
}

/** Shortens a long path, because the key of a map can be as long as the whole object. */
function withShortPath(field: FieldChange): FieldChange {
  if (field.path.length <= 1_000) return field;
  return { ...field, path: `${field.path.slice(0, 900).toWellFormed()}... (${sha256Hex(field.path).slice(0, 16)})` };
}

function cut<T>(list: readonly T[], most: number): { kept: T[]; left: { count: number; sha256: string } | null } {
  const rest = list.slice(most);
  if (rest.length === 0) return { kept: [...list], left: null };
  return { kept: list.slice(0, most), left: { count: rest.length, sha256: sha256Hex(stringifySorted(rest)) } };
}
