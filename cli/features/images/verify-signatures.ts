/**
 * This file checks the signatures of images with the user's cosign, by the rules in bundle.yaml.
 */

import * as z from "zod/mini";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { readBundleSource } from "../../build/bundle-source.ts";
import { withBase } from "../../build/content/hotfix-base.ts";
import { findTool } from "../../build/content/run-tool.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import { type CosignRule, ruleFor } from "../../build/images/cosign-rules.ts";
import { splitImage } from "../../build/images/image-name.ts";
import { withinRateLimit } from "../../build/images/limited-tool.ts";
import type { CliContext } from "../../context.ts";
import { type BundleFolder, missingPath, type Repository, readCommittedText } from "../../git/repository.ts";
import { inOneLine, runProcess } from "../../run-process.ts";

const AT_ONCE = 4;
const TIMEOUT_MS = 180_000;
/** The key is passed in a variable, because it comes from a commit and there is no file to name. */
const KEY_VARIABLE = "SKERRY_COSIGN_KEY";
/** Cosign has no distinct exit code for each of these answers, so its message is matched. */
const NOT_SIGNED = /no signatures found|no matching (?:signatures|attestations)/;
const SIGN_FIX = "sign this digest with `cosign sign`, or use a signed image";
/** Matches the types of a signature in the format of cosign 3 and in the older format. */
const SIGNATURE_TYPE =
  /^(?:https:\/\/sigstore\.dev\/cosign\/sign\/v1|(?:cosign container image|atomic container) signature)$/;
const verifiedPayloads = z.array(z.object({ critical: z.object({ type: z.string() }) }));

interface Check {
  image: BundleManifest["images"][number];
  rule: CosignRule;
  /** This is the text of the public key, if the rule has one. */
  key: string | undefined;
  where: string;
}

/**
 * Does nothing for a bundle without `cosign`. Throws the errors of all images at once, with the
 * code `signature`, or `unreachable` if cosign could not decide. Returns a note for each image
 * that it has verified, and a warning for each other one.
 */
export async function verifyImageSignatures(
  context: CliContext,
  written: BundleFolder,
  { images }: Pick<BundleManifest, "images">,
): Promise<{ notes: string[]; warnings: string[] }> {
  const bundle = await withBase(written);
  const file = `${bundle.path}/bundle.yaml`;
  const text = (await readCommittedText(bundle, file)) ?? "";
  if (!/\bcosign\b/.test(text)) return { notes: [], warnings: [] };
  const { cosign: rules, where } = readBundleSource(text, file);
  if (rules.length === 0 || images.length === 0) return { notes: [], warnings: [] };
  const program = await findTool(["cosign"], context.env["PATH"] ?? "");
  if (program === null) {
    throw new AppError("config", "the bundle requires signed images, and cosign is not on the PATH", {
      where: where("/cosign"),
      fix: "install cosign: https://docs.sigstore.dev/cosign/system_config/installation/",
    });
  }
  const errors = new ErrorList();
  const checks: Check[] = [];
  for (const [index, rule] of rules.entries()) {
    const own = images.filter(({ ref }) => ruleFor(rules, ref) === rule);
    checks.push(...(await errors.attempt(() => checksOf(bundle, rule, own, where(`/cosign/${index}`)), [])));
  }
  const waiting = checks.values();
  const work = async (): Promise<void> => {
    for (const check of waiting) {
      const asked = { registry: `the registry of ${check.image.ref}, or Sigstore,`, where: check.where };
      const verify = () => requireSignature(context, program, check);
      await errors.attempt(() => withinRateLimit(asked, context.env, verify), undefined);
    }
  };
  await context.progress.during("verifying images", () => Promise.all(Array.from({ length: AT_ONCE }, work)));
  const faults = errors.sorted();
  if (faults.length > 0) throw combineErrors(faults);
  const others = images.filter(({ ref }) => ruleFor(rules, ref) === undefined);
  return {
    notes: checks.map(({ image, rule }) => `verified ${image.ref}@${image.digest}: signed by ${signerOf(rule)}`),
    warnings: others.map(({ ref }) => `${where("/cosign")}: no rule is for ${ref}, so its signature is not checked`),
  };
}

/**
 * Uses the rules in the version's source commit. A clone without that commit uses its last commit.
 */
export async function verifyImagesOfVersion(
  context: CliContext,
  { folder, commit }: Repository,
  manifest: BundleManifest,
): Promise<void> {
  const { path } = manifest.source;
  const source = { folder, path, treeish: manifest.source.commit };
  const hasSource = (await readCommittedText(source, `${path}/bundle.yaml`)) !== null;
  const bundle = hasSource ? source : { ...source, treeish: commit };
  const { notes, warnings } = await verifyImageSignatures(context, bundle, manifest);
  context.printNotes("warning", warnings);
  context.print(notes);
}

async function checksOf(
  bundle: BundleFolder,
  rule: CosignRule,
  images: BundleManifest["images"],
  where: string,
): Promise<Check[]> {
  // Otherwise a misspelt name would switch the check off.
  if (images.length === 0 && rule.images !== undefined) {
    throw new AppError("config", `the rule for ${rule.images} applies to no image of the bundle`, {
      where,
      fix: "correct or remove it; each image gets the first rule that matches",
    });
  }
  const key = rule.key === undefined ? undefined : await readKey(bundle, `${bundle.path}/${rule.key}`, where);
  return images.map((image) => ({ image, rule, key, where }));
}

async function readKey(bundle: BundleFolder, path: string, where: string): Promise<string> {
  const key = await readCommittedText(bundle, path);
  if (key === null) throw missingPath(path, where);
  if (key.includes("-----BEGIN PUBLIC KEY-----")) return key;
  throw new AppError("key", `${path} is not a public key`, {
    where,
    fix: "write it with `cosign public-key --key KEY`",
  });
}

/** Cosign also succeeds for an attestation, which may say anything, such as that a scan failed. */
async function requireSignature(context: CliContext, program: string, check: Check): Promise<void> {
  const isSignature = (type: string): boolean => SIGNATURE_TYPE.test(type);
  const types = await runCosign(context, program, check);
  if (types.some(isSignature)) return;
  // If there is an attestation in the new format, cosign does not look for a signature in the old
  // format.
  const older = await runCosign(context, program, check, "--new-bundle-format=false").catch((error: unknown) => {
    if (error instanceof AppError && error.code === "signature") return [];
    throw error;
  });
  if (older.some(isSignature)) return;
  const { image, rule, where } = check;
  const message = `${image.ref}@${image.digest} has no signature of ${signerOf(rule)}, only an attestation (${[...new Set(types)].join(", ")})`;
  throw new AppError("signature", message, { where, fix: SIGN_FIX });
}

/** Returns the type of each signature or attestation that cosign has verified. */
async function runCosign(
  { env, folder }: CliContext,
  program: string,
  { image, rule, key, where }: Check,
  ...moreFlags: string[]
): Promise<string[]> {
  const flags = Object.entries({
    key: key && `env://${KEY_VARIABLE}`,
    "certificate-identity": rule.identity,
    "certificate-identity-regexp": rule.identityPattern,
    "certificate-oidc-issuer": rule.issuer,
    "insecure-ignore-tlog": rule.transparencyLog === false,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}=${value}`]));
  // The image is named by its digest, because the tag may point to other content by now.
  const args = [
    "verify",
    "--output=json",
    ...flags,
    ...moreFlags,
    "--",
    `${splitImage(image.ref).name}@${image.digest}`,
  ];
  const options = { cwd: folder, env: { ...env, [KEY_VARIABLE]: key }, timeout: TIMEOUT_MS };
  const { error, stdout, stderr } = await runProcess(program, args, { ...options, killSignal: "SIGKILL" });
  if (error === null) return payloadTypes(stdout.toString(), where);
  const said = inOneLine(/^Error: ([^]*?)\n.*error during command execution/m.exec(stderr)?.[1] ?? stderr);
  const name = `${image.ref}@${image.digest}`;
  const needsLog = rule.key !== undefined && rule.transparencyLog !== false;
  const hint = needsLog ? "; if you sign without a transparency log, write `transparencyLog: false`" : "";
  if (!NOT_SIGNED.test(said)) {
    const reason = error.killed ? `it did not end within ${TIMEOUT_MS / 1000} s` : said || error.message;
    throw new AppError("unreachable", `cosign cannot verify ${name}: ${reason}`, {
      where,
      fix: `check the rule, and the access to the registry and to Sigstore${hint}`,
    });
  }
  throw new AppError("signature", `${name} has no valid signature of ${signerOf(rule)}: ${said}`, {
    where,
    fix: `${SIGN_FIX}${hint}`,
  });
}

function payloadTypes(output: string, where: string): string[] {
  try {
    return verifiedPayloads.parse(JSON.parse(output)).map(({ critical }) => critical.type);
  } catch (cause) {
    const message = "the output of cosign does not tell a signature from an attestation";
    throw new AppError("config", message, { where, fix: "install cosign 3.0.4 or later", cause });
  }
}

function signerOf({ key, identity, identityPattern, issuer }: CosignRule): string {
  return key === undefined ? `${identity ?? identityPattern} at ${issuer}` : `the key ${key}`;
}
