/**
 * Kyverno ignores a policy whose `apiVersion` it does not know, without any message. So each run
 * has a probe for each type of policy, and a type counts as known only if its probe is reported.
 */
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import type { KyvernoDocument } from "./kyverno-policies.ts";
import { isNamespaced } from "./kyverno-policies.ts";

export const PROBE = "skerry-probe";

/** The kind is rare, so that the probes and the user's policies stay out of each other's way. */
export const PROBE_OBJECT = {
  apiVersion: "v1",
  kind: "LimitRange",
  metadata: { name: PROBE, namespace: PROBE, uid: PROBE },
};

const WITH_RULES = {
  rules: [
    { name: PROBE, match: { any: [{ resources: { kinds: ["LimitRange"] } }] }, validate: { pattern: { kind: "*" } } },
  ],
};
const WITH_CEL = {
  matchConstraints: {
    resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["limitranges"] }],
  },
  validations: [{ expression: "true" }],
};

export interface Probe {
  name: string;
  object: JsonObject;
  /** These policies have the type of the probe. */
  policies: KyvernoDocument[];
}

export function probesFor(all: readonly KyvernoDocument[]): Probe[] {
  const types = Map.groupBy(all, ({ object }) => `${object["apiVersion"]} ${object["kind"]}`);
  return [...types].map(([type, policies], index) => {
    const [apiVersion = "", kind = ""] = type.split(" ");
    const name = `${PROBE}-${index}`;
    const metadata = { name, ...(isNamespaced(kind) && { namespace: PROBE }) };
    return {
      name,
      policies,
      object: { apiVersion, kind, metadata, spec: kind.includes("Validating") ? WITH_CEL : WITH_RULES },
    };
  });
}
