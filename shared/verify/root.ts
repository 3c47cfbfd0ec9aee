import { parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import {
  type Delegation,
  ROOT_MAX_BYTES,
  ROOT_NAMESPACE,
  type RootDocument,
  requiresTwoSignatures,
  rootDocument,
  type SigningRole,
  type SigningRoleName,
} from "../contract/documents/root.ts";
import { validate } from "../contract/documents/validate.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { type PublicKey, parsePublicKey } from "../crypto/ssh-public-key.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { requireThreshold, type Signers } from "./threshold.ts";

declare const trusted: unique symbol;

/** A root that is pinned, or that follows from the pinned root. Only this module creates one. */
export interface TrustedRoot {
  readonly document: RootDocument;
  /** The SHA-256 of the document's exact bytes. */
  readonly digest: string;
  readonly keys: ReadonlyMap<string, PublicKey>;
  readonly [trusted]: true;
}

/** The pinned root has the digest from the configuration. */
export function verifyPinnedRoot(document: SignedDocument, digest: string): TrustedRoot {
  if (sha256Hex(document.body) !== digest) {
    throw new AppError("root-chain", "this root does not have the pinned digest", {
      where: "root",
      fix: "compare `root.digest` of the configuration with `skerry root show`",
    });
  }
  const candidate = parseRoot(document);
  requireThreshold(document, ROOT_NAMESPACE, rootSigners(candidate), rootPath(candidate.document.number));
  return candidate;
}

/** The next root must have the next number, and must meet the thresholds of both roots. */
export function verifyNextRoot(current: TrustedRoot, document: SignedDocument): TrustedRoot {
  const where = rootPath(current.document.number + 1);
  requireThreshold(document, ROOT_NAMESPACE, rootSigners(current), where);
  const candidate = parseRoot(document);
  requireThreshold(document, ROOT_NAMESPACE, rootSigners(candidate), where);
  if (candidate.document.fleet !== current.document.fleet) {
    const message = `the root is of fleet ${candidate.document.fleet}, not ${current.document.fleet}`;
    throw new AppError("fleet", message, { where });
  }
  if (candidate.document.number !== current.document.number + 1) {
    const message = `root ${candidate.document.number} does not follow root ${current.document.number}`;
    throw new AppError("root-chain", message, { where });
  }
  return candidate;
}

/** A new root must meet two thresholds, so the title names the root whose threshold is not met. */
function rootSigners(root: TrustedRoot): Signers {
  return { ...roleSigners(root, "root"), title: `role root of root ${root.document.number}` };
}

export function roleSigners(root: TrustedRoot, role: SigningRoleName): Signers {
  const entry = root.document.roles[role];
  if (entry === undefined)
    throw new AppError("undelegated", `the root has no role ${role}`, { where: rootPath(root.document.number) });
  return signersNamed(root, entry, `role ${role}`);
}

export function delegationSigners(root: TrustedRoot, delegation: Delegation): Signers {
  return signersNamed(root, delegation, `bundles ${delegation.pattern}`);
}

function signersNamed(root: TrustedRoot, entry: SigningRole, title: string): Signers {
  const keys = entry.keys.flatMap((name) => root.keys.get(name) ?? []);
  return { title, threshold: entry.threshold, keys, names: entry.keys };
}

/** Checks the content of a root, but not its signatures and its place in the chain. */
export function parseRoot(document: SignedDocument): TrustedRoot {
  const parsed = validate(rootDocument, parseCanonicalJson(document.body, "root", ROOT_MAX_BYTES), "root");
  const where = rootPath(parsed.number);
  const keys = new Map(Object.entries(parsed.keys).map(([name, line]) => [name, parsePublicKey(line)]));
  const named: [string, SigningRole][] = [
    ...Object.entries(parsed.roles).flatMap(([name, role]): [string, SigningRole][] =>
      role === undefined ? [] : [[`/roles/${name}`, role]],
    ),
    ...parsed.bundles.map((entry, index): [string, SigningRole] => [`/bundles/${index}`, entry]),
  ];
  for (const [path, role] of named) {
    const distinct = new Set<string>();
    for (const name of role.keys) {
      const key = keys.get(name);
      if (key === undefined)
        throw new AppError("schema", `there is no key ${name} in /keys`, { where: `${where} ${path}` });
      distinct.add(key.spki);
    }
    if (distinct.size < role.threshold) {
      const message = `a threshold of ${role.threshold} is impossible with ${distinct.size} distinct keys`;
      throw new AppError("threshold", message, { where: `${where} ${path}` });
    }
  }
  const underProtected = parsed.bundles.findIndex((entry) => requiresTwoSignatures(entry) && entry.threshold < 2);
  if (underProtected !== -1) {
    throw new AppError("threshold", "these rights allow taking over the agent, so they need a threshold of 2", {
      where: `${where} /bundles/${underProtected}/threshold`,
      fix: "raise the threshold, or remove the agent's namespace and the kinds of RBAC, admission, API services and certificates",
    });
  }
  return { document: parsed, digest: sha256Hex(document.body), keys } as unknown as TrustedRoot;
}

export function rootPath(number: number): string {
  return `root/${number}.json`;
}
