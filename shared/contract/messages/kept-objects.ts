import * as z from "zod/mini";
import { dnsLabel } from "../documents/schema-types.ts";
import { WAITING_MAX_LENGTH } from "./blocked.ts";

export const MAX_KEPT_OBJECTS = 64;
export const KEPT_NAME_MAX_LENGTH = 400;

/** An object that a bundle no longer has, and that the site does not delete. */
export const keptObject = z.object({
  bundle: dnsLabel,
  /** A name such as `v1 PersistentVolumeClaim shop/data`. */
  object: z.string().check(z.maxLength(KEPT_NAME_MAX_LENGTH)),
  /** Says why the object stays. The text is meant to follow the name of the object. */
  message: z.string().check(z.maxLength(WAITING_MAX_LENGTH)),
});
export type KeptObject = z.infer<typeof keptObject>;

export function describeKept({ object, message }: Omit<KeptObject, "bundle">): string {
  return `${object} ${message}`;
}
