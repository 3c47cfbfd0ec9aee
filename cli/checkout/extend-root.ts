/**
 * This file creates the next root for a bundle that needs a delegation, or more rights in its
 * delegation.
 */
import { join } from "node:path";
import { isMap, isSeq } from "yaml";
import { canonicalJson, equalJson } from "../../shared/contract/documents/canonical-json.ts";
import {
  AGENT_NAMESPACE,
  type Delegation,
  delegationFor,
  ROOT_NAMESPACE,
  type RootDocument,
  requiresTwoSignatures,
} from "../../shared/contract/documents/root.ts";
import { formatTimestamp, matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { groupKindOf, refOf } from "../../shared/kubernetes/kube-object.ts";
import { INSTALLER_KINDS } from "../../shared/render/installer-kinds.ts";
import { parseRoot } from "../../shared/verify/root.ts";
import { readBundle } from "../build/build-bundle.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import type { ObjectFile } from "../build/content/manifests.ts";
import { ErrorList } from "../build/error-list.ts";
import type { CliContext } from "../context.ts";
import { type BundleFolder, readCommittedText } from "../git/repository.ts";
import { withChange } from "../sign/keep-edits.ts";
import { rightsNotes } from "../sign/new-rights.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { readSignedDocument, readTextOrEmpty, writeJournaled, writeUnsigned } from "../sign/signed-files.ts";
import { editYaml } from "./edit-yaml.ts";
import { missingSigners, waitsForSigner } from "./own-keys.ts";
import { keyPath } from "./second-key.ts";
import type { SigningContext } from "./signing-context.ts";

/** `skerry init` makes a key with this name for signing bundles. */
const RELEASE_KEY = "release";
export const AGENT_BUNDLE = "agent";
export const ROOT_PATHS = ["root", "root.yaml"];

/** Returns the files that change when the next root gets this delegation. */
export function rootPaths(delegation: Delegation | undefined): string[] {
  return [...ROOT_PATHS, ...(delegation?.keys.map(keyPath) ?? [])];
}

export function namespacesOf(files: readonly ObjectFile[]): string[] {
  const names = files.map(({ object }) =>
    groupKindOf(object) === "Namespace" ? refOf(object).name : refOf(object).namespace,
  );
  return [...new Set(names)].filter((name) => name !== "").toSorted();
}

/**
 * Returns the delegation that allows a bundle these namespaces, or null if the root already allows
 * them. It never adds more kinds than `*`, which excludes the kinds that give power over the
 * cluster.
 */
export function delegationToAdd(
  root: RootDocument,
  bundle: string,
  namespaces: readonly string[],
  like?: string,
): Delegation | null {
  const present = delegationFor(root, bundle);
  const missing = namespaces.filter((name) => !matchesAnyPattern(present?.namespaces ?? [], name));
  if (present !== undefined && missing.length === 0) return null;
  if (missing.includes(AGENT_NAMESPACE)) {
    throw new AppError("privilege", `the namespace ${AGENT_NAMESPACE} gives power over the agent`, {
      fix:
        bundle === AGENT_BUNDLE && present === undefined
          ? "run `skerry release agent --delegate --second-key FILE`, with the .pub file of a second person"
          : "write this delegation into root.yaml yourself, with a threshold of 2, and run `skerry root rotate`",
    });
  }
  if (present !== undefined) return { ...present, pattern: bundle, namespaces: [...present.namespaces, ...missing] };
  const { keys, threshold } = signersFor(root, like);
  const isRestricted = root.bundles.length > 0 && root.bundles.every(({ podSecurity }) => podSecurity === "restricted");
  const delegation = { pattern: bundle, keys, threshold, epoch: 1, namespaces: missing, kinds: ["*"] };
  return { ...delegation, ...(isRestricted && { podSecurity: "restricted" }) };
}

/**
 * Without `--delegate`, a new bundle gets its own namespaces, but none that belong to Kubernetes.
 */
export function firstDelegation(root: RootDocument, bundle: string, namespaces: readonly string[]): Delegation | null {
  return delegationToAdd(
    root,
    bundle,
    namespaces.filter((namespace) => !namespace.startsWith("kube-")),
  );
}

/**
 * Returns the root as a new bundle's first release would leave it, so that the bundle can be
 * checked.
 */
export async function rootForCheck(root: RootDocument, folder: BundleFolder, now: number): Promise<RootDocument> {
  const file = `${folder.path}/bundle.yaml`;
  const find = async (): Promise<Delegation | null> => {
    const { name } = readBundleSource((await readCommittedText(folder, file)) ?? "", file);
    if (delegationFor(root, name) !== undefined) return null;
    return firstDelegation(root, name, namespacesOf((await readBundle(folder)).files));
  };
  // The check itself reports what is wrong with the bundle.
  const delegation = await new ErrorList().attempt(find, null);
  return delegation === null ? root : withDelegation(root, delegation, now);
}

/**
 * Unlike other delegations, the agent's is not derived from objects, which anyone may have pushed.
 */
export function agentDelegation(root: RootDocument): Delegation {
  const keys = RELEASE_KEY in root.keys ? [RELEASE_KEY] : signersFor(root, undefined).keys;
  const rights = { namespaces: [AGENT_NAMESPACE], kinds: ["Deployment.apps"] };
  return { pattern: AGENT_BUNDLE, keys, threshold: 2, epoch: 1, ...rights };
}

/** Returns true if the first release of a new bundle would let this key sign it. */
export function signsFirstBundle(root: RootDocument, key: string | undefined): boolean {
  return key === RELEASE_KEY && root.bundles.every(requiresTwoSignatures);
}

function signersFor(root: RootDocument, like: string | undefined): Pick<Delegation, "keys" | "threshold"> {
  if (like !== undefined) {
    const model = delegationFor(root, like);
    if (model !== undefined) return model;
    throw new AppError("undelegated", `--like ${like}: the root has no delegation for this bundle`);
  }
  const unprivileged = root.bundles.filter((delegation) => !requiresTwoSignatures(delegation));
  // A kind such as HelmChart forces a second signer on its bundle, which says nothing about others.
  const unforced = unprivileged.filter(({ kinds }) => !kinds.some((kind) => INSTALLER_KINDS.has(kind)));
  const ordinary = unforced.length > 0 ? unforced : unprivileged;
  const [first] = ordinary;
  if (first === undefined && RELEASE_KEY in root.keys) return { keys: [RELEASE_KEY], threshold: 1 };
  const signers = ({ keys, threshold }: Delegation) => `${threshold} ${keys.toSorted().join()}`;
  if (first !== undefined && ordinary.every((other) => signers(other) === signers(first))) return first;
  throw new AppError("usage", "the root does not tell who should sign a new bundle", {
    fix: "run `skerry bundle add NAME --like OTHER`, where OTHER is a bundle with the same signers",
  });
}

export function withDelegation(root: RootDocument, delegation: Delegation, now: number): RootDocument {
  const isPresent = root.bundles.some(({ pattern }) => pattern === delegation.pattern);
  const bundles = isPresent
    ? root.bundles.map((other) => (other.pattern === delegation.pattern ? delegation : other))
    : [...root.bundles, delegation];
  return { ...root, number: root.number + 1, createdAt: formatTimestamp(now), bundles };
}

export async function printNextRoot(
  { context, checkout }: SigningContext,
  { chain, newest }: RootChain,
  next: RootDocument,
  { pattern, keys, threshold, namespaces, kinds, podSecurity }: Delegation,
): Promise<void> {
  const level = podSecurity === undefined ? "" : `; Pod Security ${podSecurity}`;
  const rights = `namespaces ${namespaces.join(", ") || "none"}; kinds ${kinds.join(", ")}${level}`;
  context.print(`sign root ${next.number}: ${pattern} is signed by ${threshold} of ${keys.join(", ")}; ${rights}`);
  context.print(newKeys(newest.document, next).map(([name, line]) => `  new key ${name}: ${line}`));
  context.print((await rightsNotes(checkout.repository.folder, chain, next)).map((note) => `  ${note}`));
}

function newKeys(current: RootDocument, next: RootDocument): [name: string, line: string][] {
  return Object.entries(next.keys).filter(([name]) => !Object.hasOwn(current.keys, name));
}

/**
 * Writes, signs and commits the next root. If other people must sign it too, it pushes and throws
 * `threshold`, which tells them to run `command`. `secondKey` names a key that the delegation
 * gains.
 */
export async function signNextRoot(
  { context, checkout, keys }: SigningContext,
  root: RootDocument,
  delegation: Delegation,
  command: string,
  secondKey?: string,
): Promise<void> {
  const { folder } = checkout.repository;
  const path = `root/${root.number}.json`;
  const file = join(folder, path);
  const content = canonicalJson(root);
  parseRoot({ body: Buffer.from(content), signatures: new Map() });
  const pending = await readSignedDocument(file);
  if (pending !== null && !equalJson(parseRoot(pending).document, root, ["createdAt"])) {
    throw new AppError("busy", `root ${root.number} has other changes, and waits for signatures`, {
      where: path,
      fix: "sign it first with `skerry root sign`, or delete it",
    });
  }
  const current = (await readRootChain(folder)).newest.document;
  // The next signer of the root names this file in the command.
  if (secondKey !== undefined && (await readTextOrEmpty(join(folder, keyPath(secondKey)))) === "") {
    await writeJournaled(join(folder, keyPath(secondKey)), `${root.keys[secondKey]} ${secondKey}\n`, context.journal);
  }
  const before = current.bundles.find(({ pattern }) => pattern === delegation.pattern);
  const keyNames = newKeys(current, root).map(([name]) => name);
  await updateRootDraft(join(folder, "root.yaml"), { delegation, before, keyNames }, context);
  if (pending === null) await writeUnsigned(file, content, context.journal);
  const rule = { root, role: root.roles.root, namespace: ROOT_NAMESPACE };
  const missing = missingSigners(await keys.sign(file, rule), rule);
  await checkout.commit(rootPaths(delegation), `Delegate ${delegation.pattern} in root ${root.number}`);
  if (missing === null) return;
  await checkout.push();
  throw waitsForSigner(`root ${root.number}`, missing, checkout.continuation(command));
}

/**
 * Updates root.yaml, or the next `skerry root rotate` would drop the delegation. Other edits of the
 * file are kept.
 */
async function updateRootDraft(
  file: string,
  { delegation, before, keyNames }: { delegation: Delegation; before: Delegation | undefined; keyNames: string[] },
  context: CliContext,
): Promise<void> {
  const text = await readTextOrEmpty(file);
  if (text === "") {
    return context.printNotes("warning", ["there is no root.yaml here: add the delegation to your draft of the root"]);
  }
  const changed = editYaml(text, (document) => {
    for (const name of keyNames) if (isMap(document.get("keys"))) document.setIn(["keys", name], keyPath(name));
    const list = document.get("bundles", true);
    if (!isSeq(list)) return;
    const written = list.toJS(document) as Partial<Delegation>[];
    const present = written.findIndex((each) => each.pattern === delegation.pattern);
    if (list.items.length === 0) list.flow = false;
    if (present === -1) return list.add(document.createNode(delegation, { flow: true }));
    for (const key of Object.keys(delegation) as (keyof Delegation)[]) {
      const value = withChange(written[present]?.[key] ?? before?.[key], before?.[key], delegation[key]);
      if (!equalJson(delegation[key], before?.[key]))
        list.setIn([present, key], document.createNode(value, { flow: true }));
    }
  });
  await writeJournaled(file, changed, context.journal);
}
