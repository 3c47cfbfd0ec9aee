import { parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import {
  ROLLOUT_AUTHORIZATION_MAX_BYTES,
  ROLLOUT_AUTHORIZATION_NAMESPACE,
  type RolloutAuthorization,
  rolloutAuthorization,
} from "../contract/documents/rollout-authorization.ts";
import { validate } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { roleSigners, type TrustedRoot } from "./root.ts";
import { requireThreshold } from "./threshold.ts";

/** The authorized content of a rollout file. */
export interface AuthorizedContent extends Pick<RolloutAuthorization, "number" | "sha256"> {
  /** The names of the signing keys. They are unknown for an authorisation that 0.1.0 stored. */
  signedBy?: readonly string[];
}

/** `sha256` is the hash of the rollout file. */
export function verifyRolloutAuthorization(
  document: SignedDocument,
  rollout: string,
  sha256: string,
  root: TrustedRoot,
): AuthorizedContent {
  const where = `rollouts/${rollout}.move.json`;
  const signedBy = requireThreshold(document, ROLLOUT_AUTHORIZATION_NAMESPACE, roleSigners(root, "move"), where);
  const authorization = validate(
    rolloutAuthorization,
    parseCanonicalJson(document.body, where, ROLLOUT_AUTHORIZATION_MAX_BYTES),
    where,
  );
  const { fleet } = root.document;
  if (authorization.fleet !== fleet) {
    const message = `the authorization is for fleet ${authorization.fleet}, not ${fleet}`;
    throw new AppError("fleet", message, { where: `${where} /fleet` });
  }
  if (authorization.name !== rollout) {
    const message = `the authorization is for rollout ${authorization.name}, not ${rollout}`;
    throw new AppError("digest", message, { where: `${where} /name` });
  }
  if (authorization.sha256 !== sha256) {
    throw new AppError("digest", `rollouts/${rollout}.yaml has changed since it was signed`, {
      where: `${where} /sha256`,
      fix: `sign it again: \`skerry rollout sign ${rollout} --key FILE\``,
    });
  }
  return { number: authorization.number, sha256, signedBy };
}

/**
 * Throws `rollback` if the number is lower than the accepted number, and `equivocation` if the
 * number is the same but the content differs.
 */
export function refuseOlderAuthorization(
  rollout: string,
  authorization: AuthorizedContent,
  accepted: AuthorizedContent | null,
): void {
  if (accepted === null || authorization.number > accepted.number) return;
  const where = `rollouts/${rollout}.move.json /number`;
  if (authorization.number < accepted.number) {
    const message = `authorization ${authorization.number} is older than the accepted ${accepted.number}`;
    throw new AppError("rollback", message, {
      where,
      fix: `to revert, sign the old content again: \`skerry rollout sign ${rollout} --key FILE\``,
    });
  }
  if (authorization.sha256 === accepted.sha256) return;
  throw new AppError("equivocation", `there are two authorizations ${authorization.number} with different content`, {
    where,
    fix: "find out who signed two contents with the same number",
  });
}
