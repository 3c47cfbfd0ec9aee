import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { forecastLosses } from "../../../shared/render/losses.ts";

const SHOP = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  replicas: 2
  template:
    metadata: { labels: { app: till } }
    spec:
      serviceAccountName: cashier
      volumes: [{ name: data, persistentVolumeClaim: { claimName: receipts } }, { name: tls, secret: { secretName: tls } }]
      containers:
        - image: till:1
          ports: [{ name: http, containerPort: 8080 }]
          volumeMounts: [{ name: data }]
          env: [{ valueFrom: { configMapKeyRef: { name: prices, key: tax } } }]
          envFrom: [{ configMapRef: { name: extras, optional: true } }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: scanner }
spec: { template: { spec: { nodeSelector: { role: counter }, containers: [] } } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  volumeClaimTemplates: [{ metadata: { name: pages } }]
  template: { spec: { containers: [{ volumeMounts: [{ name: pages }] }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: till }, ports: [{ name: www, port: 80, targetPort: 8080 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: door }
spec: { rules: [{ http: { paths: [{ path: /, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: prices }, data: { tax: a, tea: b } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: extras } }
---
{ apiVersion: v1, kind: Secret, metadata: { name: tls } }
---
{ apiVersion: v1, kind: ServiceAccount, metadata: { name: cashier } }
`;

type Edits = Record<string, string>;

function objectsWith(edits: Edits): KubeObject[] {
  let text = SHOP;
  for (const [from, to] of Object.entries(edits)) {
    expect(text).toContain(from);
    text = text.replaceAll(from, to);
  }
  return parseAllDocuments(text).map((document) => {
    document.setIn(["metadata", "namespace"], "shop");
    return document.toJS();
  });
}

function losses(edits: Edits): string {
  const found = forecastLosses(objectsWith({}), objectsWith(edits));
  return found.map(({ object, kind, what }) => `${object.split("/").at(-1)} ${kind} ${what}`.trim()).join("; ");
}

test.each([
  [{}, ["the key tea of ConfigMap shop/prices"]],
  [{ optional: true }, []],
  [{ items: [{ key: "tax", path: "tea" }] }, []],
])("renaming a key that a volume with %j mounts by its `subPath` loses %j", (source, lost) => {
  const spec = {
    volumes: [{ name: "prices", configMap: { name: "prices", ...source } }],
    containers: [{ volumeMounts: [{ name: "prices", subPath: "tea" }] }],
  };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "office", namespace: "shop" }, spec };
  const found = forecastLosses([...objectsWith({}), pod], [...objectsWith({ "tea: b": "chai: b" }), pod]);
  expect(found.map(({ what }) => what)).toEqual(lost);
});

const affinity = (rule: string) =>
  `affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [${rule}] }] } } }, nodeSelector`;

test.each<[Edits, string]>([
  [{ "selector: { app: till }": "selector: { app: tlil }" }, "web pods"],
  [{ "labels: { app: till }": "labels: { app: pos }" }, "web pods"],
  [{ "targetPort: 8080": "targetPort: 8081" }, "web port 80"],
  [{ "targetPort: 8080": "targetPort: htpp" }, "web port 80"],
  [{ "containerPort: 8080": "containerPort: 9090" }, "web port 80"],
  [{ "number: 80": "number: 81" }, "door backend Service shop/web:81"],
  [{ "metadata: { name: web }": "metadata: { name: site }" }, "door backend Service shop/web:80"],
  [{ "role: counter": "role: Counter" }, "scanner nodes"],
  [{ nodeSelector: affinity("{ key: role, operator: DoesNotExist }") }, "scanner nodes"],
  [{ "claimName: receipts": "claimName: bills" }, "till claim receipts"],
  [{ "volumeMounts: [{ name: data }]": "" }, "till claim receipts"],
  [{ "name: pages": "name: blocks" }, "db claim pages-db-0"],
  [{ "tax: a": "vat: a" }, "till needed the key tax of ConfigMap shop/prices"],
  [{ "metadata: { name: tls }": "metadata: { name: cert }" }, "till needed Secret shop/tls"],
  [{ "metadata: { name: cashier }": "metadata: { name: clerk }" }, "till needed ServiceAccount shop/cashier"],
])("%j is the loss: %s", (edits, expected) => {
  expect(losses(edits)).toBe(expected);
});

test.each<Edits>([
  { "till:1": "till:2" },
  { "replicas: 2": "replicas: 0" },
  { "app: till": "app: pos" },
  { "name: till": "name: pos" },
  { "8080": "9090" },
  { "selector: { app: till }": "selector: { app: till, statefulset.kubernetes.io/pod-name: till-0 }" },
  { "targetPort: 8080": "targetPort: http" },
  { "ports: [{ name: http, containerPort: 8080 }]": "" },
  { "selector: { app: till }": "type: ExternalName" },
  { "number: 80": "name: www" },
  { "name: web": "name: site" },
  { "name: data": "name: store" },
  { "role: counter": "role: counter, kubernetes.io/os: linux" },
  { nodeSelector: affinity("{ key: type, operator: NotIn, values: [fargate] }") },
  { ", tea: b": "" },
  { "metadata: { name: extras }": "metadata: { name: more }" },
  { "secretName: tls": "secretName: from-elsewhere" },
  {
    "v1, kind: Secret, metadata: { name: tls }":
      "cert-manager.io/v1, kind: Certificate, metadata: { name: a }, spec: { secretName: tls }",
  },
])("%j is no loss", (edits) => expect(losses(edits)).toBe(""));
