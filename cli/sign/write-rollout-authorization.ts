import { join } from "node:path";
import { canonicalJson, parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { rolloutFile } from "../../shared/contract/documents/rollout.ts";
import {
  ROLLOUT_AUTHORIZATION_MAX_BYTES,
  ROLLOUT_AUTHORIZATION_NAMESPACE,
  type RolloutAuthorization,
  rolloutAuthorization,
} from "../../shared/contract/documents/rollout-authorization.ts";
import { dnsLabel as nameSchema } from "../../shared/contract/documents/schema-types.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import type { Journal } from "../../shared/ports.ts";
import { roleSigners, type TrustedRoot } from "../../shared/verify/root.ts";
import { requireThreshold } from "../../shared/verify/threshold.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { CHECKOUT_AND_MAIN, highestNumber } from "./newer-in-history.ts";
import { readBytes, readBytesOrNull, writeUnsigned } from "./signed-files.ts";

/**
 * Writes `rollouts/<name>.move.json`, which authorizes the rollout file's current content, and
 * returns the path. An authorization of the same content is left unchanged, so that a second signer
 * signs the same bytes. A hub refuses a number below the last one that it accepted, so the new
 * number is above all numbers in the history, even after `git revert`.
 */
export async function writeRolloutAuthorization(
  repository: string,
  name: string,
  trusted: TrustedRoot,
  journal: Journal,
): Promise<string> {
  const { file, content } = await draftAuthorization(repository, name, trusted);
  if (content !== null) await writeUnsigned(file, content, journal);
  return file;
}

/** `content` is null if the present authorization is for the rollout file as it is now. */
export async function draftAuthorization(
  repository: string,
  name: string,
  trusted: TrustedRoot,
): Promise<{ file: string; content: string | null }> {
  const root = trusted.document;
  if (!nameSchema.safeParse(name).success) {
    throw new AppError("usage", `${name} is not the name of a rollout`, { fix: "write NAME for rollouts/NAME.yaml" });
  }
  if (root.roles.move === undefined) {
    throw new AppError("undelegated", "the root has no role move, so rollout files need no signature", {
      where: `root/${root.number}.json /roles`,
    });
  }
  const path = `rollouts/${name}.yaml`;
  const bytes = await readBytes(join(repository, path));
  readYaml(decodeText(bytes, path), path, rolloutFile);
  const sha256 = sha256Hex(bytes);
  const where = `rollouts/${name}.move.json`;
  const file = join(repository, where);
  const present = await readAuthorization(file, where);
  const highest = await highestNumber(repository, trusted, present?.number ?? 0, {
    prefix: where,
    branches: [CHECKOUT_AND_MAIN],
    verify: (document) =>
      requireThreshold(document, ROLLOUT_AUTHORIZATION_NAMESPACE, roleSigners(trusted, "move"), where),
  });
  if (present?.sha256 === sha256 && present.number === highest) return { file, content: null };
  const next: RolloutAuthorization = { fleet: root.fleet, name, number: highest + 1, sha256 };
  return { file, content: canonicalJson(next) };
}

async function readAuthorization(file: string, where: string): Promise<RolloutAuthorization | null> {
  const body = await readBytesOrNull(file);
  if (body === null) return null;
  try {
    const value = parseCanonicalJson(body, where, ROLLOUT_AUTHORIZATION_MAX_BYTES);
    return validate(rolloutAuthorization, value, where);
  } catch (cause) {
    throw new AppError("schema", "cannot read the number of the present authorization", {
      where,
      cause,
      fix: "restore the file with `git checkout`",
    });
  }
}
