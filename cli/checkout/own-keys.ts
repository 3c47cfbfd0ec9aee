import type { RootDocument, SigningRole } from "../../shared/contract/documents/root.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { type PublicKey, parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { parsePublicKeyFile } from "../../shared/crypto/ssh-public-key-file.ts";
import { AppError, type ErrorCode } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { CliContext } from "../context.ts";
import { localKeys } from "../sign/local-keys.ts";
import { roleKeys, signFiles } from "../sign/sign-file.ts";
import { readSignedDocument, readText, readTextOrEmpty } from "../sign/signed-files.ts";
import { validSigners } from "../sign/signers.ts";

/** Describes a kind of document, and who must sign it. */
export interface SigningRule {
  root: RootDocument;
  role: SigningRole;
  namespace: string;
}

/**
 * One command can sign several kinds of documents. This class picks the user's keys that may sign
 * each kind.
 */
export class OwnKeys {
  readonly #context: CliContext;
  readonly #named: readonly string[];
  readonly #second: readonly string[];

  /**
   * `named` are the files of `--key`. Without any, the keys of `skerry init` are used. `second`
   * signs in addition, unless it is a public key, which belongs to another person.
   */
  constructor(context: CliContext, named: readonly string[] = [], second?: string) {
    this.#context = context;
    this.#named = named.map(context.path);
    this.#second = second === undefined || second.endsWith(".pub") ? [] : [context.path(second)];
  }

  async filesFor({ root, role }: Omit<SigningRule, "namespace">): Promise<string[]> {
    const keys = roleKeys(root, role);
    const local = this.#named.length === 0 ? await localKeys(this.#context.env, root.fleet, keys) : [];
    const named = [...this.#named, ...this.#second];
    const allowed = new Set(Object.values(keys).map((line) => parsePublicKey(line).spki));
    const known = await Promise.all(named.map(publicKeyOf));
    const fitting = named.filter((_, index) => known[index] == null || allowed.has(known[index].spki));
    return [...new Set([...local, ...fitting])];
  }

  /** Returns the names that the user's keys have in the role. */
  async namesFor(rule: Omit<SigningRule, "namespace">): Promise<string[]> {
    const own = await Promise.all((await this.filesFor(rule)).map(publicKeyOf));
    const isOwn = (line: string): boolean => own.some((key) => key?.spki === parsePublicKey(line).spki);
    return Object.entries(roleKeys(rule.root, rule.role)).flatMap(([name, line]) => (isOwn(line) ? [name] : []));
  }

  /**
   * Throws `code` if the user has no key of the role. `what` names the document that needs the
   * signature.
   */
  async require(rule: Omit<SigningRule, "namespace">, what: string, code: ErrorCode = "usage"): Promise<void> {
    if ((await this.filesFor(rule)).length > 0) return;
    throw new AppError(code, `${what} must be signed by ${rule.role.keys.join(" or ")}`, {
      fix: "name the file of such a key with --key; the option can be repeated",
    });
  }

  /** Signs a document unless it has enough signatures, and returns it with all its signatures. */
  async sign(file: string, rule: SigningRule): Promise<SignedDocument> {
    const read = async () => (await readSignedDocument(file)) ?? { body: new Uint8Array(), signatures: new Map() };
    const before = await read();
    if (missingSigners(before, rule) === null) return before;
    const request = { files: [file], namespace: rule.namespace, keys: roleKeys(rule.root, rule.role) };
    for (const keyFile of await this.filesFor(rule)) await signFiles({ ...request, keyFile }, this.#context.journal);
    return read();
  }
}

/**
 * Returns null for a key with a passphrase and no `.pub` file. Such a key is checked when it signs.
 */
export async function publicKeyOf(file: string): Promise<PublicKey | null> {
  const text = await readText(file);
  if (!text.startsWith("-----BEGIN ")) return parsePublicKeyFile(text);
  try {
    return parsePrivateKey(text).public;
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "key") throw error;
    const line = await readTextOrEmpty(`${file}.pub`);
    return line === "" ? null : parsePublicKeyFile(line);
  }
}

export function signersOf(document: SignedDocument, { root, role, namespace }: SigningRule): string[] {
  const keys = Object.entries(roleKeys(root, role)).map(([name, line]) => [name, parsePublicKey(line)] as const);
  return validSigners(document, namespace, keys);
}

export interface MissingSigners {
  has: number;
  needs: number;
  /** Names the keys that have not signed yet. */
  others: string[];
}

/** Returns null if the document has enough signatures. */
export function missingSigners(document: SignedDocument, rule: SigningRule): MissingSigners | null {
  const signers = signersOf(document, rule);
  const { keys, threshold } = rule.role;
  if (signers.length >= threshold) return null;
  return { has: signers.length, needs: threshold, others: keys.filter((name) => !signers.includes(name)) };
}

/** A document is signed as far as this command can, and other people must go on. */
export class AwaitedSigner extends AppError {
  readonly missing: MissingSigners;

  constructor(what: string, missing: MissingSigners, fix: string) {
    super("threshold", `${what} has ${missing.has} of ${missing.needs} required signatures`, { fix });
    this.missing = missing;
  }
}

/** The next signer must run `commands`. They are not joined by `&&`, which PowerShell 5 lacks. */
export function waitsForSigner(what: string, missing: MissingSigners, commands: readonly string[]): AppError {
  const steps = commands.map((command) => `\`${command}\``).join(", then ");
  return new AwaitedSigner(what, missing, `${missing.others.join(" or ")} runs ${steps}`);
}
