/**
 * This file finds out what this person can sign. It signs nothing, so it asks for no passphrase.
 */

import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey, parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { bad, type Finding, note, ok } from "../../shared/finding.ts";
import { signsFirstBundle } from "../checkout/extend-root.ts";
import { publicKeyOf } from "../checkout/own-keys.ts";
import type { CliContext } from "../context.ts";
import { fleetFolder } from "../private-folder.ts";
import { runProcess } from "../run-process.ts";
import { localKeys } from "../sign/local-keys.ts";
import { AGENT_FIX } from "../sign/sign-file.ts";
import { readText } from "../sign/signed-files.ts";

const CHECK = "signing";

/** `named` are the files of `--key`. A person without a key can still watch and steer rollouts. */
export async function checkKeys(context: CliContext, root: RootDocument, named: readonly string[]): Promise<Finding[]> {
  const files = named.length > 0 ? named.map(context.path) : await localKeys(context.env, root.fleet, root.keys);
  if (files.length > 0) {
    const unreadable = (file: string) => (error: unknown) =>
      bad(CHECK, `${file} is no usable key: ${messageOf(error)}`, "restore the file, or name another key with --key");
    return Promise.all(files.map((file) => checkKey(file, root).catch(unreadable(file))));
  }
  const folder = fleetFolder(context.env, root.fleet) ?? "your home folder";
  const fix = "to sign, name your key with --key, or ask a person with the root key to add a key for you";
  return [note(CHECK, `you cannot sign without --key, because ${folder} has no key that the root names`, fix)];
}

async function checkKey(file: string, root: RootDocument): Promise<Finding> {
  const [text, key] = [await readText(file), await publicKeyOf(file)];
  if (key === null) {
    const fix = "to check it, put its public key next to it, with the ending .pub";
    return note(CHECK, `${file} is locked, so it is not known what it may sign`, fix);
  }
  const name = Object.keys(root.keys).find((each) => parsePublicKey(root.keys[each] ?? "").spki === key.spki);
  const signs = name === undefined ? [] : documentsOf(name, root);
  if (signsFirstBundle(root, name)) signs.push("new bundles, from their first release");
  if (signs.length === 0) {
    const fix = "run `git pull`, or ask a person with the root key to add it";
    return bad(CHECK, `root ${root.number} lets ${file} sign nothing`, fix);
  }
  const can = `the key ${name} signs ${signs.join(", ")}`;
  if (text.startsWith("-----BEGIN ")) return ok(CHECK, isLocked(text) ? `${can}; ssh-keygen asks to unlock it` : can);
  const { stdout } = await runProcess("ssh-add", ["-L"]);
  if (stdout.includes(formatPublicKey(key))) return ok(CHECK, `${can}; it is in ssh-agent`);
  return bad(CHECK, `${file} is a public key, and no ssh-agent has the private key ${name}`, AGENT_FIX);
}

function documentsOf(name: string, { roles, bundles }: RootDocument): string[] {
  const kinds = [
    ["roots", roles.root],
    ["site records", roles.site],
    ["rollout files", roles.move],
    ["the head", roles.head],
    ...bundles.map((delegation) => [`versions of ${delegation.pattern}`, delegation] as const),
  ] as const;
  return kinds.flatMap(([what, role]) => {
    if (role?.keys.includes(name) !== true) return [];
    return role.threshold > 1 ? `${what} (1 of ${role.threshold} signatures)` : what;
  });
}

function isLocked(text: string): boolean {
  try {
    parsePrivateKey(text);
    return false;
  } catch (error) {
    if (error instanceof AppError) return true;
    throw error;
  }
}
