/**
 * `skerry init --new-hub` creates the folder of a hub that replaces a lost hub, and a root for it.
 */
import { rename } from "node:fs/promises";
import { join } from "node:path";
import { isMap } from "yaml";
import { canonicalJson, equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { ROOT_NAMESPACE, type RootDocument, webAddressOf } from "../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { parseRoot } from "../../shared/verify/root.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import { missingSigners, waitsForSigner } from "../checkout/own-keys.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { sharesHub } from "../inspect/root-effects.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readSignedDocument, readTextOrEmpty, writeJournaled, writeUnsigned } from "../sign/signed-files.ts";
import { type FleetSetup, fleetSetup, hubUrl, type SetupOptions } from "./fleet-setup.ts";
import { accessIn, printAccess } from "./ssh-settings.ts";
import { type HubIdentity, keepHubIdentity, writeHubConfig } from "./write-fleet.ts";

const CERTIFICATE = "keys/hub.crt";

/**
 * `secrets` is the fleet's private folder. The new files stay in `hub.new` until the root is
 * signed, so an interrupted call continues with the same key. Returns false after a dry run.
 */
export async function makeNewHub(
  signing: SigningContext,
  secrets: string,
  options: SetupOptions,
  gitToken: string | null,
): Promise<boolean> {
  const { context, checkout, keys } = signing;
  const { folder } = checkout.repository;
  const { chain, newest } = await readRootChain(folder);
  const current = newest.document;
  const [hub, staged] = [join(secrets, "hub"), join(secrets, "hub.new")];
  const former = accessIn(await readTextOrEmpty(join(hub, "hub.yaml")));
  const address = options.hub ?? current.hubs.map(webAddressOf).find((url) => url !== null);
  const chosen = { ...options, fleet: current.fleet, ...(address && { hub: address }) };
  const setup = await fleetSetup(chosen, checkout.repository, former);
  const rule = { root: current, role: current.roles.root, namespace: ROOT_NAMESPACE };
  printEffects(signing, current, setup);
  if (former?.hostKeys !== undefined) context.print("At the Git server, remove the deploy key of the old hub.");
  if (signing.dryRun) return false;
  await keys.require(rule, "the next root");

  const identity = await keepHubIdentity(context, staged, setup);
  const isSigned = Object.values(current.keys).includes(identity.assignKey);
  const root = isSigned ? current : withHub(current, setup, identity, context.now);
  const [name = ""] = root.roles.assign.keys;
  const file = join(folder, `root/${root.number}.json`);
  if (!isSigned) await writeNextRoot(signing, file, current, root);
  const missing = missingSigners(await keys.sign(file, rule), rule);
  await checkout.commit(["root", "root.yaml", keyFile(name), CERTIFICATE], `Name a new hub in root ${root.number}`);
  await checkout.push();
  if (missing !== null) {
    const sign = ["skerry root sign", "git add root", "git commit -m 'Sign the root'", "git push"];
    const error = waitsForSigner(`root ${root.number}`, missing, [...checkout.pullCommands, ...sign]);
    throw new AppError(error.code, error.message, { fix: `${error.fix}; then pull, and run this command again` });
  }
  await publishToGit(checkout.repository, await readRootChain(folder), null, context.journal);
  context.print(`published root ${root.number}`);
  // The old token is reused only for the Git server that it was given for.
  const oldToken = setup.git === former?.git ? await readTextOrEmpty(join(hub, "git-token")) : "";
  await writeHubConfig(context, staged, setup, (chain[0] ?? newest).digest, gitToken ?? (oldToken || null));
  const replaced = `${hub}.before-root-${root.number}`;
  context.journal("build.write", "before");
  await rename(hub, replaced).then(
    () => context.print(`the old files of the hub are in ${replaced}: copy your own settings from its hub.yaml`),
    (error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? undefined : Promise.reject(error)),
  );
  await rename(staged, hub);
  context.journal("build.write", "after");
  return true;
}

function printEffects({ context }: SigningContext, current: RootDocument, setup: FleetSetup): void {
  const { hub, git } = setup;
  const url = hubUrl(hub);
  context.print(`a new hub at ${url}, with a new assign key and certificate; it reads ${git}`);
  printAccess(context, setup);
  const isMoved = !sharesHub(current, { ...current, hubs: [{ url, ca: "" }] });
  context.printNotes("warning", [
    "sites then refuse every other hub, also one that is restored from a backup",
    "the new hub has no tokens of people, join files, holds, pauses, events or images",
    ...(isMoved
      ? ["no site knows this address: a site without Git needs `skerry-agent install --join` with a new join file"]
      : []),
  ]);
}

/**
 * The next root is derived from the signed root, because anyone who can push can change root.yaml.
 */
function withHub(current: RootDocument, { hub }: FleetSetup, identity: HubIdentity, now: number): RootDocument {
  const { assign, ...others } = current.roles;
  const inUse = new Set([...Object.values(others), ...current.bundles].flatMap((role) => role?.keys ?? []));
  const kept = Object.entries(current.keys).filter(([name]) => inUse.has(name) || !assign.keys.includes(name));
  const number = current.number + 1;
  const name = kept.some(([other]) => other === "hub") ? `hub-${number}` : "hub";
  return {
    ...current,
    number,
    createdAt: formatTimestamp(now),
    keys: { ...Object.fromEntries(kept), [name]: identity.assignKey },
    roles: { ...current.roles, assign: { keys: [name], threshold: 1 } },
    hubs: [{ url: hubUrl(hub), ca: identity.certificate }],
  };
}

/** Also updates root.yaml, or the next `skerry root rotate` would name the old hub again. */
async function writeNextRoot(
  { context: { journal }, checkout }: SigningContext,
  file: string,
  current: RootDocument,
  root: RootDocument,
): Promise<void> {
  const pending = await readSignedDocument(file);
  if (pending !== null && !equalJson(parseRoot(pending).document, root, ["createdAt"])) {
    throw new AppError("busy", `root ${root.number} has other changes, and waits for signatures`, {
      where: file,
      fix: "sign it first with `skerry root sign`, or delete it",
    });
  }
  const at = (path: string) => join(checkout.repository.folder, path);
  const [name = ""] = root.roles.assign.keys;
  await writeJournaled(at(keyFile(name)), `${root.keys[name]} ${name}\n`, journal);
  await writeJournaled(at(CERTIFICATE), root.hubs[0]?.ca ?? "", journal);
  const draft = await readTextOrEmpty(at("root.yaml"));
  if (draft !== "") await writeJournaled(at("root.yaml"), draftWithHub(draft, current, root), journal);
  if (pending === null) await writeUnsigned(file, canonicalJson(root), journal);
}

function draftWithHub(draft: string, current: RootDocument, { keys, roles, hubs }: RootDocument): string {
  return editYaml(draft, (document) => {
    if (!isMap(document.get("keys")) || !isMap(document.get("roles"))) return;
    for (const name of current.roles.assign.keys) if (!Object.hasOwn(keys, name)) document.deleteIn(["keys", name]);
    for (const name of roles.assign.keys) document.setIn(["keys", name], keyFile(name));
    document.setIn(["roles", "assign"], document.createNode(roles.assign, { flow: true }));
    document.set(
      "hubs",
      document.createNode(hubs.map(({ url }) => document.createNode({ url, ca: CERTIFICATE }, { flow: true }))),
    );
  });
}

function keyFile(name: string): string {
  return `keys/${name}.pub`;
}
