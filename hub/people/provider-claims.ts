import { AppError } from "../../shared/errors.ts";

/** The claims in an ID token or in the provider's userinfo response. */
export interface Claims {
  sub: string;
  [claim: string]: unknown;
}

/** A person as the identity provider describes them. */
export interface ProviderUser {
  subject: string;
  /** The name contains an `@`, so it never collides with the name of a token's owner. */
  name: string;
  /** The addresses are in lower case. */
  emails: readonly string[];
  /**
   * Names and addresses that may belong to the person, in lower case, including unverified ones.
   * They grant no rights, and only prevent approvals.
   */
  aliases?: readonly string[];
  groups: readonly string[];
  /** This is null if the provider issues none. The person must then sign in again after an hour. */
  refreshToken: string | null;
}

export function userOf(
  claims: Claims,
  { issuer, groupsClaim }: { issuer: string; groupsClaim: string },
): Omit<ProviderUser, "refreshToken"> {
  const { sub: subject, email, email_verified: isVerified, preferred_username: username } = claims;
  // Some providers let people enter any address, so an address marked as unverified is ignored.
  const address = typeof email === "string" && isVerified !== false ? email.trim().toLowerCase() : null;
  const own = typeof username === "string" && /^[\w.-]{1,60}$/.test(username) ? username : subject;
  const groups = claimAt(claims, groupsClaim);
  // If there are too many groups, Entra ID sends a link instead of them.
  if (groups === undefined && claimAt(claims["_claim_names"], groupsClaim) !== undefined) {
    throw new AppError("sender", "the identity provider leaves out your groups, because they are too many", {
      fix: "ask an administrator to let it send only the groups that are assigned to this application",
    });
  }
  const accountName = `${own}@${new URL(issuer).hostname}`.slice(0, 100);
  // Entra ID sends no `email` for an account without a mailbox, and Okta an unverified one for an
  // account from a directory. Both send a sign-in name in the form of an address.
  // Nobody has verified it as an address, so it must not look like one in the audit log.
  const signIn =
    address === null && typeof username === "string" && /^[\w.'#+-]+@[\w.-]+$/.test(username) ? username : null;
  return {
    subject,
    name:
      address?.slice(0, 100) ??
      (signIn === null ? accountName : `${signIn.toLowerCase().slice(0, 80)} (by sign-in name)`),
    emails: address === null ? [] : [address],
    // Earlier runs and approvals have the name of the account, which also outlasts a renaming.
    aliases: [email, username, claims["upn"], claims["name"], signIn && accountName].flatMap((alias) =>
      typeof alias === "string" ? [alias.trim().toLowerCase()] : [],
    ),
    groups: [groups].flat().filter((group) => typeof group === "string"),
  };
}

/**
 * Returns the claims of an access token if it is a JWT about this person, and otherwise null. The
 * signature needs no check, because the hub got the token directly from the provider, like the ID
 * token.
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

/**
 * `name` may be a single claim that contains dots, as a URL does, or a path such as
 * `realm_access.roles`.
 */
export function claimAt(claims: unknown, name: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const entries = new Map<string, unknown>(Object.entries(claims));
  const [first = "", ...rest] = name.split(".");
  return entries.has(name) ? entries.get(name) : claimAt(entries.get(first), rest.join("."));
}
