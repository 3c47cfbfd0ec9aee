/** Sites refuse a bundle with an object that another bundle has, so each object needs one owner. */

import { stringifySorted } from "../../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import type { Application, OldObject } from "../application.ts";
import { finding } from "../findings.ts";
import { nameOf } from "./installed.ts";

/** Maps each object to its bundle, and to a hash of its content without the metadata. */
export type Owners = Map<string, { bundle: string; hash: string }>;

/** Applications may share a Namespace, a CRD or equal settings, which then stay with the first. */
export function takeObject(owners: Owners, { name, problems, notes }: Application, each: OldObject): boolean {
  const { object } = each;
  const hash = sha256Hex(stringifySorted({ ...object, metadata: null }));
  const owner = owners.get(nameOf(object));
  if (owner === undefined || owner.bundle === name) {
    owners.set(nameOf(object), { bundle: name, hash });
    return true;
  }
  const isEqual = podTemplatesOf(object).length === 0 && hash === owner.hash;
  if (isEqual || /^(?:Namespace|CustomResourceDefinition)$/.test(object.kind)) {
    const message = `each ${object.kind} that ${owner.bundle} also has is left out, because an object can be in only one bundle`;
    notes.push(finding(each, message, `give the sites of ${name} the bundle ${owner.bundle}, too`));
  } else {
    const message = `${owner.bundle} also has ${nameOf(object)}, and an object can be in only one bundle`;
    problems.push(finding(each, message, "remove it from one of them, or name only the applications of one cluster"));
  }
  return false;
}
