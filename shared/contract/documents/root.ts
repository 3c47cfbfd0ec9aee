import * as z from "zod/mini";
import {
  bundlePattern,
  dnsLabel,
  duration,
  durationMs,
  matchesPattern,
  positiveInteger,
  textPattern,
  timestamp,
} from "./schema-types.ts";
import { uniqueBy } from "./unique.ts";

/**
 * `skerry-root@v1` holds the keys and permissions of a fleet. A root must meet both the signature
 * threshold of the previous root and its own.
 */

export const ROOT_NAMESPACE = "skerry-root@v1";
export const ROOT_MAX_BYTES = 256 * 1024;

const signingRole = z.strictObject({ keys: z.array(dnsLabel).check(z.minLength(1)), threshold: positiveInteger });

/** Matches `ConfigMap`, `Deployment.apps`, `*.apps` or `*`. Kinds in the core group have no dot. */
const kindPattern = textPattern(
  "must be a kind such as ConfigMap or Deployment.apps, all kinds of a group such as `*.apps`, or `*`",
  /^(?:\*|[A-Z][A-Za-z0-9]{0,62})(?:\.[a-z0-9.-]{1,253})?$/,
);
const namespacePattern = textPattern(
  "must be a namespace, a prefix with `*` such as shop-*, or `*`",
  /^(?:[a-z0-9][a-z0-9-]{0,62}\*?|\*)$/,
);

export const POD_SECURITY_LEVELS = ["privileged", "baseline", "restricted"] as const;
export type PodSecurityLevel = (typeof POD_SECURITY_LEVELS)[number];

/** With `follow`, agents grant themselves the RBAC rights that a new root asks for. */
export const AGENT_RIGHTS = ["fixed", "follow"] as const;
export type AgentRights = (typeof AGENT_RIGHTS)[number];

const delegation = z.strictObject({
  pattern: bundlePattern,
  keys: z.array(dnsLabel).check(z.minLength(1)),
  threshold: positiveInteger,
  epoch: positiveInteger,
  namespaces: z.array(namespacePattern),
  kinds: z.array(kindPattern),
  podSecurity: z.optional(z.enum(POD_SECURITY_LEVELS)),
});

/** A wildcard never includes the agent's own namespace. */
export const AGENT_NAMESPACE = "skerry-system";

/**
 * These kinds give power over the cluster, and so over the agent. A wildcard never includes them.
 */
export const PRIVILEGED_KIND =
  /\.(?:rbac\.authorization\.k8s\.io|admissionregistration\.k8s\.io|apiregistration\.k8s\.io|certificates\.k8s\.io)$/;

const rootShape = z.strictObject({
  fleet: dnsLabel,
  number: positiveInteger,
  createdAt: timestamp,
  /** OpenSSH public keys, one line each, by name. */
  keys: z.record(dnsLabel, z.string().check(z.maxLength(1024))),
  roles: z.strictObject({
    root: signingRole,
    site: signingRole,
    assign: signingRole,
    head: z.optional(signingRole),
    move: z.optional(signingRole),
  }),
  /** If the newest fleet head is older than this, the sources may be withholding updates. */
  head: z.optional(
    z.strictObject({
      freshFor: duration.check(z.refine((text) => durationMs(text) > 0, "must be longer than zero")),
    }),
  ),
  hubs: z
    .array(
      z.strictObject({
        url: textPattern("must be the address of a hub such as mqtt://hub.example.com:1883", /^mqtts?:\/\/[^\s/]+$/),
        ca: z.string(),
      }),
    )
    .check(uniqueBy<{ url: string }>("hub", (hub) => hub.url)),
  /** The mode that the installer chooses for a new agent. */
  rights: z.optional(z.enum(AGENT_RIGHTS)),
  bundles: z.array(delegation).check(uniqueBy<{ pattern: string }>("delegation for", (entry) => entry.pattern)),
});

export const rootDocument = rootShape.check(
  z.check(({ value, issues }) => {
    if ((value.roles.head === undefined) === (value.head === undefined)) return;
    const message = "the role head and the setting head.freshFor need each other";
    issues.push({ code: "custom", input: value, path: ["head"], message });
  }),
);

export type RootDocument = z.infer<typeof rootDocument>;
export type SigningRole = z.infer<typeof signingRole>;
export type Delegation = z.infer<typeof delegation>;
export type SigningRoleName = keyof RootDocument["roles"];

/**
 * Returns the hub's HTTPS address, which has the same host and port as its MQTT address. Returns
 * null for a hub without TLS.
 */
export function webAddressOf({ url }: { url: string }): string | null {
  return url.startsWith("mqtts:") ? new URL(`https://${new URL(url).host}`).origin : null;
}

/** Returns the delegation with the longest pattern that matches the bundle. */
export function delegationFor(root: RootDocument, bundle: string): Delegation | undefined {
  return root.bundles
    .filter((entry) => matchesPattern(entry.pattern, bundle))
    .toSorted((a, b) => specificity(b.pattern) - specificity(a.pattern))[0];
}

function specificity(pattern: string): number {
  return pattern.endsWith("*") ? pattern.length - 1 : pattern.length + 1;
}

/**
 * With rights in the agent's namespace or over privileged kinds, a signer could take over the
 * agent. One signature is not enough for that.
 */
export function requiresTwoSignatures({ namespaces, kinds }: Delegation): boolean {
  return (
    namespaces.includes(AGENT_NAMESPACE) || kinds.some((kind) => !kind.startsWith("*") && PRIVILEGED_KIND.test(kind))
  );
}
