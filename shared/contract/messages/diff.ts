import * as z from "zod/mini";
import { count, sha256 } from "../documents/schema-types.ts";

/**
 * A diff describes what a version would change in a cluster. It leaves out what always differs
 * between sites (uids, server defaults, values from the site record), so that sites with the same
 * changes have the same diff. For Secrets, it contains only hashes.
 */

/** The size limit for a diff as canonical JSON, chosen so that a diff always fits into a packet. */
export const DIFF_MAX_BYTES = 160 * 1024;

export const CHANGE_KINDS = [
  "create",
  "change",
  "recreate", // deleted and created again, to change an immutable field
  "delete",
  "not-checked", // needs something that the same bundle creates, so there was no dry run
  "refused", // the cluster refuses the object
] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

const text = (most: number) => z.string().check(z.maxLength(most));
/**
 * Summarises entries that were left out. The hash tells apart diffs that differ only in those
 * entries.
 */
const omitted = z.strictObject({ count, sha256 });

const fieldChange = z.strictObject({
  /** A path such as `/spec/template/spec/containers[name=till]/image`. */
  path: text(1_000),
  /**
   * The value as JSON, as `sealed:<hash>`, or as `${NAME}` if it comes from the site record. It is
   * absent if the field has no value.
   */
  from: z.optional(text(400)),
  to: z.optional(text(400)),
});

const diffEntry = z.strictObject({
  /** The object's name, such as `apps/v1 Deployment shop/till`. */
  object: text(800),
  action: z.enum(CHANGE_KINDS),
  fields: z.optional(z.array(fieldChange)),
  /** The changed fields that were left out. */
  left: z.optional(omitted),
  /** Why the object is refused or was not checked. */
  words: z.optional(text(400)),
  /** Warnings from the API server. */
  warnings: z.optional(z.array(text(300))),
});

/** A diff is read strictly, because it must have the hash that a report names. */
export const diff = z.strictObject({
  objects: z.array(diffEntry),
  unchanged: count,
  /** The changed objects that were left out. */
  left: z.optional(omitted),
});

export type Diff = z.infer<typeof diff>;
export type DiffEntry = z.infer<typeof diffEntry>;
export type FieldChange = z.infer<typeof fieldChange>;

/** Formats a diff for a terminal, indented to stand below a title. */
export function diffLines({ objects, unchanged, left }: Diff): string[] {
  return [
    ...objects.flatMap(({ object, action, fields = [], left: more, words, warnings = [] }) => [
      `  ${action} ${object}${words === undefined ? "" : `: ${words}`}`,
      ...fields.map(({ path, from, to }) => `    ${path}: ${from ?? "-"} -> ${to ?? "-"}`),
      ...(more === undefined ? [] : [`    and ${more.count} more fields`]),
      ...warnings.map((warning) => `    warning: ${warning}`),
    ]),
    ...(left === undefined ? [] : [`  and ${left.count} more objects`]),
    ...(unchanged === 0 ? [] : [`  unchanged objects: ${unchanged}`]),
  ];
}
