/** These changes leave all Pods ready, so only the losses that a site reports can stop them. */
import { type JsonObject, type KubeObject, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { configMap } from "../../support/fleet.ts";
import { clusterWide, inShop, pos, runs, till, workload } from "./objects.ts";
import type { RealSite, Version, Versions } from "./real-fleet.ts";
import type { RealDrill } from "./run-drill.ts";

const REVERTED = { reached: "first wave", back: "by a revert", isNamed: true } as const;
/** By this time, the site has committed the version and has pruned. */
const AFTER_COMMIT_SECONDS = 90;
const PODS = "/api/v1/namespaces/shop/pods";

const platform = (...objects: KubeObject[]): Versions => ({ platform: { objects } });

function web(app: string, targetPort = 8080): KubeObject[] {
  const service = inShop("v1 Service", "till", { spec: { selector: { app }, ports: [{ port: 80, targetPort }] } });
  return [till(runs("works", { ports: [{ containerPort: 8080 }] })), service];
}

function behindIngress(targetPort: number, backend: string): Version {
  const spec = { defaultBackend: { service: { name: backend, port: { number: 80 } } } };
  // No controller here gives an Ingress its address.
  const rules = [{ apiVersion: "networking.k8s.io/v1", kind: "Ingress", cel: "true" }];
  return {
    objects: [...web("till", targetPort), inShop("networking.k8s.io/v1 Ingress", "till", { spec })],
    health: { holdFor: "40s", deadline: "2m", rules },
  };
}

async function leadsToTill({ node }: RealSite): Promise<boolean> {
  return (await node.list("discovery.k8s.io/v1 EndpointSlice")).some(
    (slice) => objectsAt(slice, "endpoints").length > 0 && objectsAt(slice, "ports")[0]?.["port"] === 8080,
  );
}

function scanner(os: string): KubeObject {
  return workload("DaemonSet", "scanner", { ...runs("works"), nodeSelector: { "kubernetes.io/os": os } });
}

const READS_TAX = till(
  runs("works", { env: [{ name: "TAX", valueFrom: { configMapKeyRef: { name: "prices", key: "tax" } } }] }),
);
const LOSES_ITS_POD: Pick<RealDrill, "afterwards" | "afterSeconds"> = {
  afterwards: ({ cluster }) => ask(cluster, "DELETE", PODS),
  afterSeconds: AFTER_COMMIT_SECONDS,
};

/** A controller retries a refused Pod by the real clock, so the drill asks the API server. */
async function admitsPodOf({ cluster, node }: RealSite, type: string): Promise<boolean> {
  const [object] = await node.list(type);
  const pod = { spec: object && podTemplatesOf(object)[0]?.spec, metadata: { name: "next" } };
  return (await ask(cluster, "POST", `${PODS}?dryRun=All`, pod, "application/json")).status === 201;
}

const admitsTill = (site: RealSite): Promise<boolean> => admitsPodOf(site, "apps/v1 Deployment");

function report(pod: JsonObject): KubeObject {
  const template = { spec: { ...runs("works"), restartPolicy: "Never", ...pod } };
  return inShop("batch/v1 CronJob", "report", { spec: { schedule: "0 0 1 * *", jobTemplate: { spec: { template } } } });
}

function shop(labels: JsonObject): KubeObject {
  return { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop", labels } };
}

/** The Service of this webhook does not exist. */
function webhook(failurePolicy: string): KubeObject {
  const guard = {
    name: "guard.example.com",
    failurePolicy,
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    clientConfig: { service: { namespace: "shop", name: "guard" } },
    rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
  };
  return clusterWide("admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", "guard", { webhooks: [guard] });
}

function withClaim(claimName: string): Versions {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const pod = runs("works", { volumeMounts: [{ name: "data", mountPath: "/data" }] });
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName } }];
  return pos(inShop("v1 PersistentVolumeClaim", claimName, { spec }), till({ ...pod, volumes }));
}

export const LOSS_DRILLS: readonly RealDrill[] = [
  {
    name: "Mistypes a Service's selector",
    running: pos(...web("till")),
    released: pos(...web("til")),
    works: leadsToTill,
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused.*Service shop\/till no longer selects any Pod.*has lost something.*If that is a/,
  },
  {
    name: "Has a wrong `targetPort` and Ingress backend",
    running: { pos: behindIngress(8080, "till") },
    released: { pos: behindIngress(8081, "til") },
    works: leadsToTill,
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused(?=.*sends its port 80 to)(?=.*Service shop\/til:80, which does not exist)/,
  },
  {
    name: "Leaves a DaemonSet without a node",
    running: pos(till(), scanner("linux")),
    released: pos(till(), scanner("Linux")),
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused.*DaemonSet shop\/scanner does not select any node/,
  },
  {
    name: "Has a monthly CronJob whose Pod cannot start",
    running: pos(till(), report({})),
    released: pos(till(), report({ priorityClassName: "urgent" })),
    works: (site) => admitsPodOf(site, "batch/v1 CronJob"),
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused.*CronJob shop\/report cannot get a new Pod .*urgent/,
  },
  {
    name: "Renames a ConfigMap, but not in its reader",
    running: pos(READS_TAX, configMap("prices", { tax: "7" })),
    released: pos(READS_TAX, configMap("costs", { tax: "7" })),
    ...LOSES_ITS_POD,
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused.*without the key tax of ConfigMap shop\/prices/,
  },
  {
    name: "Drops a key that another bundle reads",
    running: { ...platform(configMap("prices", { tax: "7" })), ...pos(READS_TAX) },
    released: platform(configMap("prices", { vat: "7" })),
    ...LOSES_ITS_POD,
    expected: REVERTED,
    namedBy: /platform 2.0.0 is paused.*shop\/till of pos cannot start a new Pod without the key tax/,
  },
  {
    name: "Adds a quota that refuses another bundle's next Pod",
    running: { ...platform(shop({})), ...pos(till()) },
    released: platform(shop({}), inShop("v1 ResourceQuota", "shop", { spec: { hard: { "requests.memory": "4Gi" } } })),
    works: admitsTill,
    expected: REVERTED,
    namedBy: /platform 2.0.0 is paused.*shop\/till of pos cannot get a new Pod.*must specify requests.memory/,
  },
  {
    name: "Makes the namespace `restricted`",
    running: { ...platform(shop({})), ...pos(till()) },
    released: platform(shop({ "pod-security.kubernetes.io/enforce": "restricted" })),
    works: admitsTill,
    expected: REVERTED,
    namedBy: /platform 2.0.0 is paused.*shop\/till of pos cannot get a new Pod.*violates PodSecurity/,
  },
  {
    name: "Sets an unreachable webhook to `Fail`",
    running: { ...platform(webhook("Ignore")), ...pos(till()) },
    released: platform(webhook("Fail")),
    works: admitsTill,
    expected: REVERTED,
    namedBy: /platform 2.0.0 is paused.*shop\/till of pos cannot get a new Pod.*guard.example.com/,
  },
  {
    name: "Renames a claim, which then starts empty",
    running: withClaim("receipts"),
    released: withClaim("bills"),
    works: async ({ node }) => !JSON.stringify(await node.list("v1 Pod")).includes('"claimName":"bills"'),
    expected: REVERTED,
    namedBy: /pos 2.0.0 is paused.*no longer mounts the claim receipts/,
  },
];
