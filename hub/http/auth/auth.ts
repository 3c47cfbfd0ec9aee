import type { Context } from "hono";
import type { MeView } from "../../../shared/contract/api/verb.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { type Credential, currentValue } from "../../../shared/files/follow-files.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { isPermitted, type Permission, type UserRole } from "../../../shared/user-roles.ts";
import { grantsOf } from "../../people/token-owner.ts";
import type { HubPort } from "../../views/snapshot.ts";
import type { SeenFleet } from "../fleet-access.ts";
import { problemResponse } from "../problem-response.ts";
import { bearerToken, hasToken } from "../request-guard.ts";

/** A caller is a person, anybody with the shared token from the configuration, or a stranger. */
export type Caller = SignedInCaller | { kind: "anonymous" };
export type SignedInCaller =
  | {
      kind: "person";
      name: string;
      /** Lists other names and email addresses that may belong to the person. */
      aliases: readonly string[];
      grants: readonly Grant[];
      /** This is left out if the person sent a token. `until` is in ms. */
      session?: { until: number; by: "session" | "login" };
    }
  | { kind: "shared" };

declare module "hono" {
  interface ContextVariableMap {
    caller: Caller;
    seen: SeenFleet;
    /** Long-lived answers call this, because the person may lose a role in the meantime. */
    maySeeStill(): Promise<boolean>;
  }
}

const CREATE_TOKEN_HINT =
  "create a personal token: `skerry-hub token create --config hub.yaml --name YOU --role operator`";
/** Marks a name that the request states without proof. */
const UNPROVEN_SUFFIX = " (by the hub's token)";

/** `authorization` is the request's header of that name. */
export async function authenticate(
  authorization: string | undefined,
  { token, hub }: { token?: Credential; hub: Pick<HubPort, "findPerson"> },
): Promise<Caller> {
  if (token !== undefined && hasToken(authorization, currentValue(token))) return { kind: "shared" };
  const personal = bearerToken(authorization);
  const owner = personal === undefined ? null : await hub.findPerson(sha256Hex(personal));
  return owner === null
    ? { kind: "anonymous" }
    : { kind: "person", name: owner.name, aliases: owner.emails, grants: grantsOf(owner) };
}

/** Returns the fleet as the caller may see and change it. Routes use no other access to the hub. */
export function seenBy(context: Context): SeenFleet {
  return context.get("seen");
}

/** Returns the sender of a command, or a refusal if the sender is not signed in. */
export function signedInCaller(context: Context): SignedInCaller | Response {
  const caller = context.get("caller");
  return caller.kind === "anonymous" ? unauthorized() : caller;
}

export function unauthorized(): Response {
  return problemResponse("unauthorized", "the request carries no token that this hub knows", {
    fix: `send \`Authorization: Bearer TOKEN\`; ${CREATE_TOKEN_HINT}`,
  });
}

export function meView(caller: SignedInCaller): MeView {
  const roles = [...rolesOf(caller)];
  if (caller.kind === "shared") return { name: null, roles, grants: [{ roles }], session: null };
  const { name, session } = caller;
  const grants = [...caller.grants];
  return { name, roles, grants, session: session ? { until: formatTimestamp(session.until) } : null };
}

/** Returns the caller's roles, ignoring what they are limited to. */
function rolesOf(caller: SignedInCaller): readonly UserRole[] {
  return caller.kind === "shared" ? ["admin"] : [...new Set(caller.grants.flatMap(({ roles }) => roles))];
}

/**
 * Returns the name to record, or a refusal. With the shared token the name is unproven, so that
 * token cannot approve.
 */
export function authorize(caller: SignedInCaller, verb: Permission, statedName: string | undefined): string | Response {
  if (caller.kind === "shared") {
    if (verb === "approve") {
      return problemResponse("forbidden", "an approval needs a personal token, and this is the hub's shared one", {
        fix: CREATE_TOKEN_HINT,
      });
    }
    if (statedName !== undefined) return `${statedName}${UNPROVEN_SUFFIX}`;
    return problemResponse("bad-request", "the hub's shared token does not say who you are", {
      fix: 'give `skerry` the option --who NAME, or send {"who": "your name"} to the API',
    });
  }
  const { name } = caller;
  if (statedName !== undefined && statedName.toLowerCase() !== name) {
    return problemResponse("forbidden", `this token belongs to ${name}, not to ${statedName}`, {
      fix: "leave `who` out",
    });
  }
  const roles = rolesOf(caller);
  if (isPermitted(roles, verb)) return name;
  return problemResponse(
    "forbidden",
    `${name} has the role ${roles.join(" and ")}, which does not allow ${verb === "join" ? "join files" : verb}`,
    {
      fix: "ask a person whose role allows it, or use a token with such a role",
    },
  );
}
