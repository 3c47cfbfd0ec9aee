import type { Delegation, RootDocument } from "../../../shared/documents/root.ts";
import { AppError } from "../../../shared/errors.ts";
import type { NeededRights } from "./needed-rights.ts";

/** One error for all rights that a bundle lacks. */
export class MissingRights extends AppError {
  readonly needed: Delegation;
  readonly reasons: NeededRights["reasons"];
  readonly root: RootDocument;
  /** The needed threshold is above the number of keys. */
  readonly lacksKey: boolean;

  /** `where`: the folder of the bundle. */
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
