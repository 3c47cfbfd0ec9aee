import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { rbacYaml } from "../../../agent/cli/rbac.ts";
import { rbacFor } from "../../../agent/rights/rbac-rules.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import { isJsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlDocuments } from "../../../shared/yaml/yaml-documents.ts";
import { rootDocument, signedRoot } from "../../support/fleet.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const DEPLOY = join(import.meta.dirname, "../../../deploy/agent-rbac.yaml");

const of = (changes: Partial<Delegation>): Delegation => ({
  pattern: "pos",
  keys: ["pos"],
  threshold: 1,
  epoch: 1,
  namespaces: ["shop"],
  kinds: ["ConfigMap"],
  ...changes,
});

/** Each rule as `namespace group/resource[names] verbs`. */
function rights(...delegations: readonly Delegation[]): string[] {
  return rbacFor(delegations, ["Fleet.example.com"]).objects.flatMap(({ kind, metadata, rules }) =>
    (Array.isArray(rules) ? rules : [])
      .filter(isJsonObject)
      .flatMap(({ apiGroups, resources, resourceNames, verbs }) => {
        const where = kind === "ClusterRole" ? "cluster" : String(metadata["namespace"]);
        const names = resourceNames === undefined ? "" : `[${String(resourceNames)}]`;
        return (resources as string[]).map((each) => `${where} ${String(apiGroups)}/${each}${names} ${String(verbs)}`);
      }),
  );
}

const MANAGE = "get,list,watch,create,patch,delete";
const NODES = ["cluster /nodes get,list,watch", "cluster /nodes/stats get"];
const OWN = [
  ...NODES,
  "skerry-system /secrets[skerry-site] get,list,watch,create,patch",
  "skerry-system coordination.k8s.io/leases[skerry-hold] get,list,watch",
  "skerry-system coordination.k8s.io/leases[skerry-agent] get,create,patch",
  "skerry-system coordination.k8s.io/leases list,watch",
  "skerry-system coordination.k8s.io/leases[skerry-trials] get,create,patch",
];

describe("the rights of an agent", () => {
  it("without a delegation cover its backup, its hold, trials and reading nodes", () => {
    expect(rights()).toEqual(OWN);
  });

  it("include reading Jobs, their Pods, claims and releases where k3s charts are delegated", () => {
    expect(rights(of({ kinds: ["HelmChart.helm.cattle.io"] }))).toEqual([
      ...NODES,
      "cluster /services get",
      "cluster /secrets list,watch",
      "cluster /persistentvolumeclaims list",
      "cluster /persistentvolumeclaims patch",
      `shop helm.cattle.io/helmcharts ${MANAGE}`,
      "shop batch/jobs get,list,watch",
      "shop /pods get,list,watch",
      "shop /pods/log get",
      "shop /events list",
      ...OWN.slice(NODES.length),
    ]);
  });

  it("cover the delegated kinds in the delegated namespaces", () => {
    expect(
      rights(
        of({ kinds: ["ConfigMap", "NetworkPolicy.networking.k8s.io"] }),
        of({ pattern: "base", kinds: ["Till.example.com"] }),
      ),
    ).toEqual([
      ...NODES,
      `shop /configmaps ${MANAGE}`,
      `shop networking.k8s.io/networkpolicies ${MANAGE}`,
      `shop example.com/tills ${MANAGE}`,
      ...OWN.slice(NODES.length),
    ]);
  });

  it("cover only harmless built-in kinds where all kinds are delegated", () => {
    const found = rights(of({ kinds: ["*"] }));
    expect(found.filter((right) => right.includes("*"))).toEqual([]);
    expect(found).toContain(`shop apps/deployments ${MANAGE}`);
    expect(found.join("\n")).not.toMatch(/rbac|admission|certificates|apiregistration|\/pods\/(?!log get$)/m);
    expect(rights(of({ kinds: ["*.rbac.authorization.k8s.io"] }))).toEqual(OWN);
    expect(rights(of({ kinds: ["*.example.com"] }))).toContain(`shop example.com/* ${MANAGE}`);
  });

  it("cover Pods, their logs and events where workloads are delegated, but an upgrade does not require that", () => {
    const workloads = of({ kinds: ["Deployment.apps"] });
    expect(rights(workloads).filter((right) => !OWN.includes(right))).toEqual([
      `shop apps/deployments ${MANAGE}`,
      `shop /pods ${MANAGE}`,
      "shop /configmaps create,patch",
      "shop /pods/log get",
      "shop /events list",
      "shop /resourcequotas list",
      "skerry-system apps/deployments get",
    ]);
    expect(JSON.stringify(rbacFor([workloads], [], "required").objects)).not.toMatch(
      /pods|configmaps|events|quotas|stats/,
    );
  });

  it("let it create and delete only the named namespaces", () => {
    expect(rights(of({ kinds: ["Namespace"], namespaces: ["shop", "bar"] }))).toEqual([
      ...NODES,
      "cluster /namespaces list,watch",
      "cluster /namespaces[shop,bar] get,create,patch,delete",
      ...OWN.slice(NODES.length),
    ]);
  });

  it("are cluster-wide for cluster-scoped kinds, and where the root has a pattern of namespaces", () => {
    const wide = of({
      kinds: ["PriorityClass.scheduling.k8s.io", "Fleet.example.com", "Secret"],
      namespaces: ["shop-*"],
    });
    expect(rights(wide)).toEqual([
      ...NODES,
      `cluster scheduling.k8s.io/priorityclasses ${MANAGE}`,
      `cluster example.com/fleets ${MANAGE}`,
      `cluster /secrets ${MANAGE}`,
      ...OWN.slice(NODES.length),
    ]);
    expect(rbacFor([wide], []).notes.join()).toContain("apply in all namespaces");
  });

  it("come with a note about escalation where RBAC objects are delegated", () => {
    const { notes } = rbacFor([of({ kinds: ["Role.rbac.authorization.k8s.io"] })], []);
    expect(notes.join()).toContain("escalate and bind");
  });
});

describe("skerry-agent rbac", () => {
  const root = signedRoot({
    bundles: [
      of({ kinds: ["Namespace", "ConfigMap", "Secret", "Service", "ServiceAccount", "Deployment.apps", "Job.batch"] }),
      of({ pattern: "base*", namespaces: ["monitoring"], kinds: ["ConfigMap", "DaemonSet.apps"] }),
    ],
  });

  it("prints deploy/agent-rbac.yaml", () => {
    const file = temporaryFile("1.json");
    writeFileSync(file, root.body);
    const program = join(import.meta.dirname, "../../../dist/skerry-agent.js");
    const out = execFileSync(process.execPath, [program, "rbac", "--root", file, "--bundles", "pos"]).toString();
    if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(DEPLOY, out);
    expect(out).toBe(readFileSync(DEPLOY, "utf8"));
    const objects = readYamlDocuments(out, "rbac").map(({ value }) => value);
    const delegations = JSON.parse(Buffer.from(root.body).toString()).bundles as Delegation[];
    expect(objects).toEqual(rbacFor(delegations.slice(0, 1), []).objects);
  });

  it("quotes names that YAML would not read as text", () => {
    const odd = rbacFor([of({ namespaces: ["1", "true"], kinds: ["*.example.com"] })], []);
    expect(readYamlDocuments(rbacYaml(odd, `root ${rootDocument().number}`), "rbac").map(({ value }) => value)).toEqual(
      odd.objects,
    );
  });
});
