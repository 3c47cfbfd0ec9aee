import { AppError } from "../../shared/errors.ts";

/** Of an ID token, and of the provider's answer about the user. */
export interface Claims {
  sub: string;
  [claim: string]: unknown;
}

/** A person as the identity provider describes them. */
export interface ProviderUser {
  subject: string;
  /** Contains an `@`, so it is never the name of a token's owner. */
  name: string;
  /** In lower case. */
  emails: readonly string[];
  /**
   * Names and addresses that may be theirs, also unproven ones, in lower case. They give no right,
   * and only prevent approvals. Left out in sessions of 0.2.0.
   */
  aliases?: readonly string[];
  groups: readonly string[];
  /** Null where the provider gives none: the person then signs in again after an hour. */
  refreshToken: string | null;
}

export function userOf(
  claims: Claims,
  { issuer, groupsClaim }: { issuer: string; groupsClaim: string },
): Omit<ProviderUser, "refreshToken"> {
  const { sub: subject, email, email_verified: isVerified, preferred_username: username } = claims;
  // People can write any address into some providers, until they have to prove it.
  const address = typeof email === "string" && isVerified !== false ? email.trim().toLowerCase() : null;
  const own = typeof username === "string" && /^[\w.-]{1,60}$/.test(username) ? username : subject;
  const groups = claimAt(claims, groupsClaim);
  // Entra ID sends a link in their place.
  if (groups === undefined && claimAt(claims["_claim_names"], groupsClaim) !== undefined) {
    throw new AppError("sender", "the identity provider leaves out your groups, because they are too many", {
      fix: "ask an administrator to let it send only the groups that are assigned to this application",
    });
  }
  return {
    subject,
    name: (address ?? `${own}@${new URL(issuer).hostname}`).slice(0, 100),
    emails: address === null ? [] : [address],
    aliases: [email, username, claims["upn"], claims["name"]].flatMap((alias) =>
      typeof alias === "string" ? [alias.trim().toLowerCase()] : [],
    ),
    groups: [groups].flat().filter((group) => typeof group === "string"),
  };
}

/**
 * The claims of an access token that is a JWT about this person; null for any other. The hub got
 * the token from the provider itself, like the ID token, so it needs no check of the signature.
 */
export function accessClaims(token: string, subject: string): unknown {
  const [, payload = ""] = token.split(".");
  try {
    const claims: unknown = JSON.parse(Buffer.from(payload, "base64url").toString());
    return claimAt(claims, "sub") === subject ? claims : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** `name` may have dots itself, as an address has, or be a path such as `realm_access.roles`. */
export function claimAt(claims: unknown, name: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const entries = new Map<string, unknown>(Object.entries(claims));
  const [first = "", ...rest] = name.split(".");
  return entries.has(name) ? entries.get(name) : claimAt(entries.get(first), rest.join("."));
}
