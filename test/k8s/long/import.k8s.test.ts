/** Follows docs/start/import.md with the built programs, from Flux's files to the takeover. */
import { execFile } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { chartYaml, DIGEST } from "../../cli/build/chart-fleet.ts";
import { startFakeRegistry } from "../../cli/build/fake-registry.ts";
import {
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_SOURCE,
  object,
  SOPS_AGE_KEY,
  useImportTools,
  writeFiles,
} from "../../cli/import/old-fleet.ts";
import { realClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { cloneOverSsh, joinSite, SLOWLY } from "../../lab/git/ssh-fleet.ts";
import { NEEDS_SSHD } from "../../lab/git/sshd.ts";
import { freePort } from "../../support/free-port.ts";
import { blockOf } from "../../support/page-blocks.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";
import { findBinaries } from "../binaries.ts";
import { writeAccess } from "../sites.ts";

useImportTools();

const TEMPLATES =
  object("Secret", "till", "data: { pin: {{ b64enc .Values.pin }} }", "") +
  object(
    "Deployment apps/v1",
    "till",
    `spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till }, annotations: { checksum/pin: "{{ sha256sum .Values.pin }}" } }
    spec:
      containers:
        - name: main
          image: {{ .Values.image }}
          env: [{ name: HOST, value: "{{ .Values.host }}" }]
          envFrom: [{ secretRef: { name: till } }, { secretRef: { name: db } }]`,
    "",
  );

const TAKEN_OVER = "deployment.apps/till\nsecret/db\nsecret/till\n";

/** Installs an application in each cluster as Flux would, imports it, and starts the takeover. */
async function startTakeover(sites: 1 | 2, liveTag = "1") {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const registry = await startFakeRegistry();
  undo.add(() => registry.stop());
  registry.tags.set("till:1", DIGEST);
  // The agent keeps its identity in the cluster, so it cannot share one with other tests.
  const clusters = await realClusters(sites, undo);
  const fleet = await cloneOverSsh(undo, join(import.meta.dirname, "../../../dist"));
  const home = fleet.sshd.folder;
  const accesses = await Promise.all(
    clusters.map((cluster, index) =>
      writeAccess(
        { ...cluster, caFile: cluster.caFile ?? "", name: `shop-${index + 1}`, agentToken: "", workloads: true },
        mkdtempSync(join(home, "access-")),
      ),
    ),
  );
  const env = {
    PATH: dirname((await findBinaries()).kubectl) + delimiter + process.env["PATH"],
    HOME: home,
  };
  const sh = async (script: string) =>
    (await promisify(execFile)("sh", ["-ec", script], { cwd: join(home, "gitops"), env })).stdout;
  const atEachSite = (script: string): Promise<string[]> =>
    Promise.all(accesses.map(({ kubeconfig }) => sh(`export KUBECONFIG=${kubeconfig}; ${script}`)));
  const values = `values:\n    image: ${registry.host}/till:1\n    host: till.\${DOMAIN}\n    pin: \${PIN}`;
  writeFiles(home, {
    ".config/sops/age/keys.txt": SOPS_AGE_KEY,
    "gitops/cluster/all.yaml":
      kustomization("flux-system", "cluster") +
      kustomization("pos", "pos", "postBuild: { substituteFrom: [{ kind: Secret, name: secrets }] }"),
    "gitops/cluster/secrets.yaml": object(
      "Secret",
      "secrets",
      "stringData: { DOMAIN: shops.example, PIN: Winter26 }",
      "namespace: flux-system",
    ),
    "gitops/pos/namespace.yaml": object("Namespace", "shop", "", ""),
    "gitops/pos/secret.yaml": object("Secret", "db", 'stringData: { password: "Summer27 #1" }'),
    "gitops/pos/release.yaml": helmRelease("till", `chart: { spec: { chart: chart, ${OWN_SOURCE} } }\n  ${values}`),
    "gitops/chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "gitops/chart/templates/all.yaml": TEMPLATES,
  });
  await atEachSite(`kubectl create namespace skerry-system
    kubectl apply --server-side --field-manager kustomize-controller -f pos/namespace.yaml -f pos/secret.yaml
    helm install till chart -n shop --set image=${registry.host}/till:${liveTag},host=till.shops.example,pin=Winter26
    kubectl rollout status deployment/till -n shop`);
  await sh(`${ENCRYPT_SECRET} cluster/secrets.yaml; ${ENCRYPT_SECRET} pos/secret.yaml`);
  const running = async () => {
    const lists = await atEachSite("kubectl get deployments,replicasets,pods,secrets -n shop -o json");
    const items = lists.flatMap((list): KubeObject[] => JSON.parse(list).items);
    return items.map(({ kind, metadata, spec, data }) => ({
      kind,
      uid: metadata["uid"],
      deleted: metadata["deletionTimestamp"],
      spec,
      data,
    }));
  };
  const before = await running();

  fleet.grant(await fleet.run(`skerry init --hub 127.0.0.1:${await freePort()}`));
  await sh(`sed -i 's/poll: 10s/poll: 2s/' ${fleet.config}`);
  await fleet.start("skerry-hub", fleet.config).line(({ msg }) => msg === "ready", PATIENCE_MS);
  for (const [index, cluster] of clusters.entries()) await joinSite(fleet, cluster, `shop-${index + 1}`);
  await expect(fleet.run("skerry import ../gitops")).rejects.toThrow(blockOf("start/import.md", "Values that need"));
  const output = await fleet.run("skerry import ../gitops --public DOMAIN");
  expect(output).toBe(blockOf("start/import.md", "Imported:"));
  for (const line of output.match(/(?<=^ {2})skerry .*/gm) ?? []) await fleet.run(line);
  const owned = () => atEachSite("kubectl get deployments,secrets -n shop -l skerry.dev/bundle=pos -o name");
  return { run: fleet.run, config: fleet.config, atEachSite, before, running, owned };
}

test("an imported application is taken over without a restart or a new UID", NEEDS_SSHD, async () => {
  const { run, before, running, owned } = await startTakeover(1);
  await waitFor(() => run("skerry rollout status pos"), SLOWLY);
  expect([await owned(), await running()]).toEqual([[TAKEN_OVER], before]);
});

test("a takeover that is paused and reverted half way deletes and restarts nothing", NEEDS_SSHD, async () => {
  const { run, before, running, owned } = await startTakeover(2);
  const expectHalfWay = async (status: RegExp): Promise<void> => {
    await waitFor(async () => expect(await run("skerry rollout status pos").catch(String)).toMatch(status), SLOWLY);
    // Nothing is meant to happen, so there is no event to wait for.
    await setTimeout(3000);
    expect([(await owned()).toSorted(), await running()]).toEqual([["", TAKEN_OVER], before]);
  };
  await expectHalfWay(/1 succeeded/);
  await run("skerry rollout pause pos --reason doubts");
  await expectHalfWay(/paused/i);
  // The site has no earlier version of the bundle to roll back to.
  await expect(run("skerry rollout revert pos --reason doubts")).rejects.toThrow("The revert is incomplete");
  await expectHalfWay(/reverted/i);
});

test("a site that runs another tag is taken over only after an approval", NEEDS_SSHD, async () => {
  const { run, config, atEachSite, before, running, owned } = await startTakeover(1, "hotfix");
  await waitFor(async () => {
    const status = await run("skerry rollout status pos").catch(String);
    expect(status).toMatch(/image: "\S+till:hotfix" -> "\S+till:1@sha256:/);
    expect(status).toContain("The takeover may change values or restart Pods at shop-1");
  }, SLOWLY);
  expect([await owned(), await running()]).toEqual([[""], before]);
  const created = await run(`skerry-hub token create --config ${config} --name bob --role approver`);
  await run("skerry rollout approve pos --site shop-1 --reason obsolete", {
    SKERRY_TOKEN: /^\S+$/m.exec(created)?.[0] ?? "",
  });
  await waitFor(() => run("skerry rollout status pos"), SLOWLY);
  const images = await atEachSite("kubectl get deployment till -n shop -o jsonpath={..image}");
  expect(images).toEqual([expect.stringContaining(`till:1@${DIGEST}`)]);
});
