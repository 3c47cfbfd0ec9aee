import * as z from "zod/mini";
import { count, sha256 } from "../documents/schema-types.ts";

/**
 * What a version would change in a cluster. It leaves out what always differs between sites (uids,
 * server defaults, values of the site record), so that sites with the same changes have the same
 * diff. For Secrets it only has hashes.
 */

/** As canonical JSON. Always fits into a packet. */
export const DIFF_MAX_BYTES = 160 * 1024;

export const CHANGE_KINDS = [
  "create",
  "change",
  "recreate", // deleted and created again, to change an immutable field
  "delete",
  "not-checked", // needs something that the same bundle creates, so there was no dry run
  "refused", // the cluster refuses it
] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

const text = (most: number) => z.string().check(z.maxLength(most));
/** The hash makes diffs differ that only differ in what was left out. */
const omitted = z.strictObject({ count, sha256 });

const fieldChange = z.strictObject({
  /** `/spec/template/spec/containers[name=till]/image`. */
  path: text(1_000),
  /**
   * JSON, `sealed:<hash>`, or `${NAME}` for a value of the site record. Absent where there is no
   * value.
   */
  from: z.optional(text(400)),
  to: z.optional(text(400)),
});

const diffEntry = z.strictObject({
  /** `apps/v1 Deployment shop/till`. */
  object: text(800),
  action: z.enum(CHANGE_KINDS),
  fields: z.optional(z.array(fieldChange)),
  /** Further fields. */
  left: z.optional(omitted),
  /** Why it is refused or not checked. */
  words: z.optional(text(400)),
  /** Warnings of the API server. */
  warnings: z.optional(z.array(text(300))),
});

export const diff = z.strictObject({
  objects: z.array(diffEntry),
  unchanged: count,
  /** Further objects. */
  left: z.optional(omitted),
});

export type Diff = z.infer<typeof diff>;
export type DiffEntry = z.infer<typeof diffEntry>;
export type FieldChange = z.infer<typeof fieldChange>;

/** For a terminal, indented below a title. */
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
