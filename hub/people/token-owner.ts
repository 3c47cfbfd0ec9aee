import type { LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import type { UserRole } from "../../shared/user-roles.ts";

/** A person with a token of their own. */
export interface TokenOwner {
  name: string;
  roles: readonly UserRole[];
  bundles?: readonly string[];
  sites?: LabelSelector;
  /** The addresses are in lower case. */
  emails: readonly string[];
}

export function grantsOf({ roles, bundles, sites }: Omit<TokenOwner, "name" | "emails">): Grant[] {
  return [{ roles: [...roles], ...(bundles && { bundles: [...bundles] }), ...(sites && { sites }) }];
}
