import { dnsLabel, version } from "../shared/contract/documents/schema-types.ts";
import { AppError } from "../shared/errors.ts";

/** Parses `NAME@VERSION`. Throws `usage`. */
export function parseVersion(reference: string): [name: string, version: string] {
  const [bundle = "", wanted = "", more] = reference.split("@");
  if (more === undefined && dnsLabel.safeParse(bundle).success && version.safeParse(wanted).success) {
    return [bundle, wanted];
  }
  throw new AppError("usage", `${reference} is not a bundle version`, { fix: "write NAME@VERSION, as in pos@1.4.2" });
}

/** Parses `VERSION` or `NAME@VERSION`. Throws `usage`. */
export function parseBundleVersion(reference: string): { bundle?: string; version: string } {
  if (version.safeParse(reference).success) return { version: reference };
  const [bundle, wanted] = parseVersion(reference);
  return { bundle, version: wanted };
}
