import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { dryRunBundle } from "../../agent/features/dry-run/dry-run-bundle.ts";
import { connect } from "../../agent/kube/connect.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatRef, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { ignoredFieldsOf } from "../../shared/render/ignored-fields.ts";
import { sendTo } from "../agent/drift/lab.ts";
import { driftSite, placed } from "../agent/drift/site.ts";
import { until } from "../lab/demo/stage.ts";
import { rendered } from "../shared/render/sample.ts";
import { findBinaries } from "./binaries.ts";
import type { SiteAccess } from "./sites.ts";

const container = (name: string) => `
  selector: { matchLabels: { app: "{{ .Release.Name }}-${name}" } }
  template:
    metadata: { labels: { app: "{{ .Release.Name }}-${name}" } }
    spec:
      containers:
        - name: main
          image: registry.example/till:1
          ports: [{ containerPort: 8080 }]
          volumeMounts: [{ name: data, mountPath: /data }]
          env:
            - { name: MODE, value: live }
            {{- if .Values.testPayments }}
            - { name: TEST_PAYMENTS, value: "1" }
            {{- end }}`;
const CLAIM = "{ accessModes: [ReadWriteOnce], storageClassName: kept, resources: { requests: { storage: 1Gi } } }";

/** A chart with two workloads. Each has a volume, and names its image only by a tag. */
export const TEMPLATES: string = `apiVersion: apps/v1
kind: Deployment
metadata: { name: "{{ .Release.Name }}-till" }
spec:${container("till")}
      volumes: [{ name: data, persistentVolumeClaim: { claimName: "{{ .Release.Name }}-till" } }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: "{{ .Release.Name }}-db" }
spec:${container("db")}
  serviceName: db
  volumeClaimTemplates: [{ metadata: { name: data }, spec: ${CLAIM} }]
---
apiVersion: v1
kind: Service
metadata: { name: "{{ .Release.Name }}-till" }
spec: { selector: { app: "{{ .Release.Name }}-till" }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: "{{ .Release.Name }}-till" }
spec: ${CLAIM}
`;

export type ExistingCluster = Awaited<ReturnType<typeof existingCluster>>;

/** A namespace with volumes for the release `board` of this chart, a shell there, and a site. */
export async function existingCluster(access: SiteAccess, helm: string) {
  const namespace = `before-${randomBytes(4).toString("hex")}`;
  const folder = await mkdtemp(join(tmpdir(), "skerry-migrate-"));
  const PATH = [dirname(helm), dirname((await findBinaries()).kubectl), process.env["PATH"]].join(delimiter);
  const env = { PATH, HOME: folder, KUBECONFIG: access.kubeconfig };
  /** `--namespace shop` stands for this namespace. */
  const sh = async (script: string) => {
    const here = script.replaceAll("--namespace shop", `--namespace ${namespace}`);
    return (await promisify(execFile)("sh", ["-ec", here], { cwd: folder, env })).stdout;
  };
  const send = sendTo({ ...access, agentTokenFile: "" });
  const create = (path: string, object: object) =>
    send("tester", "POST", `/api/v1/${path}`, object, "application/json");
  await create("namespaces", { metadata: { name: namespace } });
  const claims = ["board-till", "data-board-db-0"];
  for (const name of claims) {
    const size = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"] };
    const spec = { ...size, storageClassName: "kept", hostPath: { path: "/none" }, claimRef: { namespace, name } };
    await create("persistentvolumes", { metadata: { name: `${namespace}-${name}` }, spec });
  }
  const kube = await connect({ kubeconfig: access.agentKubeconfig });
  const site = driftSite({ kube, send, namespace });
  const list = async (path: string) => (await send("tester", "GET", path))["items"] as KubeObject[];

  return {
    site,
    sh,
    write: async (files: Record<string, string>) => {
      for (const [path, text] of Object.entries(files)) {
        await mkdir(dirname(join(folder, path)), { recursive: true });
        await writeFile(join(folder, path), text);
      }
    },
    /** Waits until both Pods run. */
    running: () =>
      until("both Pods run", 60_000, async () => {
        const pods = await list(`/api/v1/namespaces/${namespace}/pods`);
        if (pods.length !== 2 || pods.some((pod) => objectAt(pod, "status")["phase"] !== "Running")) return undefined;
        const apps = (plural: string) => list(`/apis/apps/v1/namespaces/${namespace}/${plural}`);
        const workloads = [...(await apps("deployments")), ...(await apps("statefulsets"))];
        const bound = await list(`/api/v1/namespaces/${namespace}/persistentvolumeclaims`);
        return {
          pods: pods.map(({ metadata }) => metadata["uid"]),
          specs: workloads.map(({ spec }) => spec),
          revisions: [...(await apps("replicasets")), ...(await apps("controllerrevisions"))].length,
          claims: bound.map(({ metadata, spec }) => [metadata["uid"], metadata["deletionTimestamp"], spec]),
        };
      }),
    /** The paths of the fields that a dry run shows as changed, and objects with another result. */
    dryRun: async (objects: readonly KubeObject[], { drift }: Pick<BundleManifest, "drift">) => {
      const bundle = rendered(
        objects.map((object) => placed(object, namespace)),
        { kinds: ["*"], namespaces: [namespace] },
      );
      const overlooked = new Map(
        bundle.objects.map(({ object, ref }) => [formatRef(ref), ignoredFieldsOf(object, ref, drift.ignore)]),
      );
      const { changes } = await dryRunBundle({
        manifest: { prune: { share: "50%" } } as BundleManifest,
        desired: { ...bundle, overlooked },
        running: null,
        committed: null,
        live: { objects: new Map(), unseen: new Map() },
        inventory: [],
        jobs: { run: true, records: [] },
        others: new Map(),
        kube,
        isCancelled: () => false,
      });
      if (changes.length !== objects.length) throw new Error(`the dry run has only ${changes.length} objects`);
      return changes.flatMap(({ action, object, fields }) =>
        ["change", "unchanged"].includes(action) ? fields.map(({ path }) => path) : `${action} ${object}`,
      );
    },
    remove: async () => {
      site.close();
      kube.close();
      await send("tester", "DELETE", `/api/v1/namespaces/${namespace}`);
      for (const name of claims) await send("tester", "DELETE", `/api/v1/persistentvolumes/${namespace}-${name}`);
      await rm(folder, { recursive: true });
    },
  };
}
