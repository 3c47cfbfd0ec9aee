import type { Delegation, RootDocument } from "../../../shared/contract/documents/root.ts";
import { AppError } from "../../../shared/errors.ts";
import type { NeededRights } from "./needed-rights.ts";

/** Reports all the rights that a bundle lacks in one error. */
export class MissingRights extends AppError {
  readonly needed: Delegation;
  readonly reasons: NeededRights["reasons"];
  readonly root: RootDocument;
  /** Is true if the required threshold is higher than the number of keys. */
  readonly lacksKey: boolean;

  /** `where` is the bundle's folder. */
  constructor({ delegation, reasons }: NeededRights, root: RootDocument, where: string) {
    super("privilege", `the root does not allow all that ${delegation.pattern} needs`, { where });
    this.needed = delegation;
    this.reasons = reasons;
    this.root = root;
    this.lacksKey = lacksKey(delegation, root);
  }
}

export function lacksKey({ keys, threshold }: Delegation, root: RootDocument): boolean {
  return new Set(keys.map((name) => root.keys[name])).size < threshold;
}
