import * as z from "zod/mini";
import { grant } from "../../shared/grants/grant.ts";
import { webAddress } from "../../shared/http/credential-files.ts";
import { isPrivateHost } from "../tls/private-host.ts";

const text = z.string().check(z.minLength(1));

const provider = z.strictObject({
  issuer: webAddress.check(
    z.refine(
      (address) => address.startsWith("https:") || (URL.canParse(address) && isPrivateHost(new URL(address).hostname)),
      "must begin with https:// outside of private networks",
    ),
  ),
  clientId: text,
  /** Left out for a public client. */
  clientSecretFile: z.optional(text),
  /** The claim that lists the groups of a person. */
  groupsClaim: z._default(text, "groups"),
  /** Replaces the scopes that the hub would choose. */
  scopes: z.optional(z.array(text)),
  caFile: z.optional(text),
});

/** The section `login` in the hub's configuration. */
export const loginConfig = z
  .strictObject({
    /** If false, anyone who reaches the port without TLS can view the fleet. */
    required: z._default(z.boolean(), true),
    /** An OpenID provider. */
    provider: z.optional(provider),
    /** What the members of a group may do. */
    groups: z.optional(z.array(z.extend(grant, { group: text }))),
  })
  .check(
    z.refine(
      (login) => (login.provider === undefined) === ((login.groups ?? []).length === 0),
      "must have both provider and groups, or neither: only members of a group that has a role can sign in",
    ),
  );

export type LoginConfig = z.infer<typeof loginConfig>;
