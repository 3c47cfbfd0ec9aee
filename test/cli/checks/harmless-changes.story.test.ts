/** A refusal that is a false alarm teaches people to accept refusals unread, so we count them. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type BuiltBundle, tryBuild } from "../../../cli/build/build-bundle.ts";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { checkVersion } from "../../../cli/checks/check-version.ts";
import { openRepository } from "../../../cli/git/repository.ts";
import { readRootChain } from "../../../cli/sign/root-chain.ts";
import { type FleetFixture, fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";
import { update } from "./version-lab.ts";

const image = (name: string, tag: string): string =>
  `registry.example.com/${name}:${tag}@sha256:${(name + tag).replaceAll(/[^0-9a-f]/g, "0").padEnd(64, "0")}`;

const SOURCE = `kind: BundleSource/v1
name: pos
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
variables:
  LANES: { type: integer, default: 2 }
`;

const APPLICATION = `apiVersion: apps/v1
kind: Deployment
metadata: { name: till, namespace: shop, labels: { team: checkout } }
spec:
  replicas: 1
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till, tier: front } }
    spec:
      serviceAccountName: till
      volumes:
        - { name: config, configMap: { name: till-config } }
        - { name: receipts, persistentVolumeClaim: { claimName: receipts } }
      containers:
        - name: till
          image: ${image("till", "1.0.0")}
          ports: [{ name: http, containerPort: 8080 }]
          env:
            - { name: TIMEOUT, value: "30" }
            - { name: LANES, value: "lanes-\${LANES}" }
            - { name: TAX, valueFrom: { configMapKeyRef: { name: till-config, key: tax } } }
          resources: { limits: { memory: 256Mi } }
          readinessProbe: { httpGet: { path: /ready, port: http } }
          volumeMounts: [{ name: config, mountPath: /etc/till }, { name: receipts, mountPath: /data }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: till, namespace: shop }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: till-config, namespace: shop }
data: { tax: "19", banner: welcome }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: receipts, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: till, namespace: shop }
spec: { selector: { app: till }, ports: [{ name: web, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: till, namespace: shop }
spec:
  rules:
    - host: till.example.com
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: till, port: { number: 80 } } } }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers: [{ name: db, image: "${image("db", "16.1")}", volumeMounts: [{ name: data, mountPath: /db }] }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 2Gi } } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate-1-0-0, namespace: shop }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: migrate, image: "${image("schema", "1.0.0")}", args: [migrate, up] }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report, namespace: shop }
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec: { restartPolicy: Never, containers: [{ name: report, image: "${image("report", "2")}" }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: demo, namespace: shop }
spec:
  selector: { matchLabels: { app: demo } }
  template:
    metadata: { labels: { app: demo } }
    spec: { containers: [{ name: demo, image: "${image("demo", "1")}" }] }
---
`;

type Edit = readonly [from: string | RegExp, to: string];

const added = (text: string): Edit => [/---\n$/, `---\n${text.replaceAll("$", "$$$$")}\n---\n`];
const without = (kind: string, name: string): Edit => [
  new RegExp(`apiVersion: \\S+\\nkind: ${kind}\\nmetadata: \\{ name: ${name},[^]*?---\\n`),
  "",
];
const script = (lines: string): Edit =>
  added(
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: tools, namespace: shop }\ndata:\n  run.sh: |\n    ${lines}`,
  );

/** Each edit applies to the one of the two files that has its text. */
const CHANGES: Readonly<Record<string, readonly Edit[]>> = {
  "a new tag": [[image("till", "1.0.0"), image("till", "1.1.0")]],
  "a new tag of the database": [[image("db", "16.1"), image("db", "16.2")]],
  "more replicas": [["replicas: 1", "replicas: 3"]],
  "a higher memory limit": [["256Mi", "512Mi"]],
  "another value in the environment": [['"30"', '"45"']],
  "a new environment variable": [["          env:\n", "$&            - { name: DEBUG, value: none }\n"]],
  "an environment variable goes with its key": [
    [/ +- \{ name: TAX.*\n/, ""],
    ['tax: "19", ', ""],
  ],
  "another value in a ConfigMap": [["banner: welcome", "banner: hello"]],
  "a key that nothing names goes": [[", banner: welcome", ""]],
  "a ConfigMap gets a new name": [[/till-config/g, "till-settings"]],
  "a liveness probe": [["          readinessProbe:", "          livenessProbe: { tcpSocket: { port: http } }\n$&"]],
  "a sidecar": [[/^ {6}containers:\n/m, `$&        - { name: logs, image: "${image("logs", "3")}" }\n`]],
  "another label of the Pods, which no selector has": [["tier: front", "tier: edge"]],
  "the container listens on another port of the same name": [["containerPort: 8080", "containerPort: 9090"]],
  "a port gets a new name everywhere": [[/(?<=name: |ort: )http\b/g, "main"]],
  "a second port of the Service": [["targetPort: http }", "$&, { name: metrics, port: 9100 }"]],
  "the Service gets a new name, and the Ingress follows": [
    ["kind: Service\nmetadata: { name: till", "kind: Service\nmetadata: { name: front"],
    ["service: { name: till", "service: { name: front"],
  ],
  "the Service becomes a NodePort": [["spec: { selector: { app: till }", "$&, type: NodePort"]],
  "another host of the Ingress": [["host: till.example.com", "host: pos.example.com"]],
  "a larger volume claim": [["storage: 1Gi", "storage: 5Gi"]],
  "the Deployment gets a new name, and keeps its claim": [
    ["name: till, namespace: shop, labels", "name: checkout, namespace: shop, labels"],
  ],
  "the Job has the next version in its name": [
    ["migrate-1-0-0", "migrate-1-1-0"],
    [image("schema", "1.0.0"), image("schema", "1.1.0")],
  ],
  "another schedule": [["0 3 * * *", "30 4 * * 1"]],
  "the CronJob goes": [without("CronJob", "report")],
  "an unused Deployment goes": [without("Deployment", "demo")],
  "the strategy Recreate": [["  replicas: 1\n", "$&  strategy: { type: Recreate }\n"]],
  "a new variable with a default": [
    ["variables:\n", "$&  SECONDS: { default: thirty }\n"],
    ['"30"', '"$${SECONDS}"'],
  ],
  "a longer deadline": [["variables:\n", "health: { deadline: 20m }\n$&"]],
  "a shell script with a variable of its own": [script('for store in ${STORES}; do echo "$store"; done')],
  "a script that looks for the header of a key": [script("grep -l -- '-----BEGIN RSA PRIVATE KEY-----' /etc/*")],
};

let fleet: FleetFixture;
let stable: BuiltBundle;

async function build(source: string, application: string): Promise<BuiltBundle> {
  await fleet.write("bundles/pos/bundle.yaml", source);
  await fleet.write("bundles/pos/manifests/till.yaml", application);
  fleet.commit("a change");
  const repository = await openRepository(fleet.folder);
  const { newest } = await readRootChain(fleet.folder);
  const folder = { folder: fleet.folder, treeish: repository.commit, path: "bundles/pos" };
  const history = async () => ({ head: null, versions: [], archived: [], reserved: [] });
  const { built, faults } = await tryBuild(repository, folder, newest.document, history);
  expect(faults).toEqual([]);
  return built as BuiltBundle;
}

beforeAll(async () => {
  fleet = await fleetFixture(ROOT_YAML.replace('"*.apps"', '"*.apps", "*.batch", "*.networking.k8s.io"'));
  stable = await build(SOURCE, APPLICATION);
});
afterAll(() => fleet.remove());

test("the table has 30 changes", () => {
  expect(Object.keys(CHANGES)).toHaveLength(30);
});

test.each(Object.entries(CHANGES))("%s is neither refused nor warned of", async (_title, edits) => {
  let texts = [SOURCE.replace("1.0.0", "1.0.1"), APPLICATION];
  for (const [from, to] of edits) {
    const next = texts.map((text) => text.replace(from, to));
    expect(next, `${from} is in no file`).not.toEqual(texts);
    texts = next;
  }
  const [source = "", application = ""] = texts;
  const built = await build(source, application);
  const folder = { path: "bundles/pos", source: readBundleSource(source, "bundles/pos/bundle.yaml"), built };
  const { refusals, warnings } = checkVersion({ ...update(stable, built), folder }, NO_FACTS);
  expect([...refusals.map(({ message }) => message), ...warnings]).toEqual([]);
});
