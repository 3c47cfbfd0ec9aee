/** Renders the Helm chart. test/node/long/chart.node.test.ts installs it. */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { parse, parseAllDocuments, stringify } from "yaml";
import { readConfig } from "../../hub/config.ts";
import { VERSION } from "../../shared/version.ts";
import { pathWithBuiltTools } from "../k8s/build-tools.ts";
import { skipUnless } from "../support/skip-unless.ts";

const ROOT = join(import.meta.dirname, "../..");
const CHART = join(ROOT, "deploy");
const folder = mkdtempSync(join(tmpdir(), "skerry-chart-"));
afterAll(() => rmSync(folder, { recursive: true }));

const env = { PATH: pathWithBuiltTools(), HOME: folder };
const hasHelm = spawnSync("helm", ["version"], { env }).status === 0;

const tls = { names: ["hub.example.com"], https: { port: 443 }, certFile: "tls.pem", keyFile: "tls.pem" };
const store = { postgres: "postgres://skerry@db.example.com/skerry" };

function hubYaml(keys: object = {}): string {
  const repository = { git: "https://git.example.com/shops.git" };
  return stringify({
    fleet: "shops",
    dataDir: "data",
    root: { digest: "a".repeat(64) },
    repository,
    assignKey: "assign",
    tls,
    ...keys,
  });
}

function helm(args: string[], values: object): string {
  const input = JSON.stringify({ image: "registry.example.com/skerry-hub:1", config: hubYaml(), ...values });
  return execFileSync("helm", [...args, "--namespace=edge", "--values=-"], {
    env,
    input,
    encoding: "utf8",
    stdio: "pipe",
  });
}

/** Returns the objects by `KIND/NAME`. */
function render(values: object, chart = CHART, flags: readonly string[] = []) {
  const objects = parseAllDocuments(helm(["template", "hub", chart, ...flags], values)).map((document) =>
    document.toJS(),
  );
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]));
}

/** Returns the version of Kubernetes that a chart sees with this flag. */
function seenKubeVersion(flag: string): string {
  const chart = join(folder, "probe");
  mkdirSync(join(chart, "templates"), { recursive: true });
  writeFileSync(join(chart, "Chart.yaml"), "{ apiVersion: v2, name: probe, version: 1.0.0 }");
  writeFileSync(join(chart, "templates/version.yaml"), "version: {{ .Capabilities.KubeVersion.Version }}");
  return helm(["template", chart, flag], {});
}

test("the chart has the version of the programs", () => {
  expect(parse(readFileSync(join(CHART, "Chart.yaml"), "utf8"))).toMatchObject({
    version: VERSION,
    appVersion: VERSION,
  });
});

describe("the chart", skipUnless(hasHelm, "helm is not on the PATH"), () => {
  test("one hub has no permissions, and no budget that would block a drain", () => {
    const objects = render({});
    expect(Object.keys(objects).toSorted()).toEqual([
      "Secret/hub-config",
      "Service/hub",
      "Service/hub-monitoring",
      "ServiceAccount/hub",
      "StatefulSet/hub",
    ]);
    expect(objects["StatefulSet/hub"].spec).toMatchObject({
      replicas: 1,
      template: {
        metadata: { labels: objects["Service/hub"].spec.selector },
        spec: { automountServiceAccountToken: false },
      },
    });
  });

  test("two hubs may patch only their own Pods, and accept the chart's hub.yaml", () => {
    const config = `${hubYaml({ store })}# This line has no line break.`;
    const objects = render({ config });
    expect(objects["StatefulSet/hub"].spec.replicas).toBe(2);
    expect(objects["Role/hub"].rules).toEqual([
      { apiGroups: [""], resources: ["pods"], resourceNames: ["hub-0", "hub-1"], verbs: ["patch"] },
    ]);
    writeFileSync(join(folder, "hub.yaml"), objects["Secret/hub-config"].data["hub.yaml"], "base64");
    expect(readConfig(join(folder, "hub.yaml"))).toMatchObject({
      store,
      monitoring: { host: "::", port: 9090 },
      leaderUrl: "https://hub.edge.svc:443",
    });
  });

  test("the Service has only the ports with TLS, and the volume follows `dataDir`", () => {
    const objects = render({
      config: hubYaml({ dataDir: "/var/lib/hub", tls: { ...tls, mqtts: { port: 8883 } }, mqtt: { port: 1883 } }),
    });
    expect(objects["Service/hub"].spec).toMatchObject({ type: "LoadBalancer", ports: [{ port: 443 }, { port: 8883 }] });
    const [hub] = objects["StatefulSet/hub"].spec.template.spec.containers;
    expect(hub.volumeMounts).toContainEqual({ name: "data", mountPath: "/var/lib/hub" });
  });

  test("a change of hub.yaml replaces the Pods", () => {
    const podOf = (config: string) => render({ config })["StatefulSet/hub"].spec.template;
    expect(podOf(hubYaml({ poll: "1m" }))).not.toEqual(podOf(hubYaml()));
  });

  test("all optional values arrive in their objects", () => {
    const [annotations, labels] = [{ "example.com/passthrough": "true" }, { release: "prometheus" }];
    const pod = { imagePullSecrets: [{ name: "pull" }], nodeSelector: { pool: "a" }, tolerations: [{ key: "a" }] };
    const container = { env: [{ name: "NO_PROXY", value: ".svc" }], resources: { limits: { memory: "8Gi" } } };
    const values = {
      ...pod,
      ...container,
      storage: { size: "1Ti", className: "fast" },
      service: { annotations },
      ingress: { enabled: true, className: "other", annotations },
      serviceMonitor: { enabled: true, labels },
      prometheusRule: { enabled: true, labels },
    };
    const objects = render(values);
    const { selector, endpoints } = objects["ServiceMonitor/hub"].spec;
    expect(objects).toMatchObject({
      "StatefulSet/hub": {
        spec: {
          template: { spec: { ...pod, containers: [container] } },
          volumeClaimTemplates: [{ spec: { storageClassName: "fast", resources: { requests: { storage: "1Ti" } } } }],
        },
      },
      "Service/hub": { metadata: { annotations }, spec: { type: "ClusterIP" } },
      "Service/hub-monitoring": {
        metadata: { labels: selector.matchLabels },
        spec: { ports: [{ name: endpoints[0].port }] },
      },
      "Ingress/hub": {
        metadata: { annotations },
        spec: { ingressClassName: "other", rules: [{ host: "hub.example.com" }] },
      },
      "ServiceMonitor/hub": { metadata: { labels } },
      "PrometheusRule/hub": { metadata: { labels } },
    });
    expect(helm(["lint", "--strict", CHART], values)).toContain("0 chart(s) failed");
  });

  test("the route names the class of its Traefik, unless an annotation names another one", () => {
    const annotationsOf = (annotations: object) =>
      render({ ingress: { enabled: true, className: "traefik-internal", annotations } })["IngressRouteTCP/hub"].metadata
        .annotations;
    expect(annotationsOf({})).toEqual({ "kubernetes.io/ingress.class": "traefik-internal" });
    const own = { "kubernetes.io/ingress.class": "edge" };
    expect(annotationsOf(own)).toEqual(own);
  });

  const traefik = "--api-versions=traefik.io/v1alpha1/IngressRouteTCP";
  const k3s = "--kube-version=v1.34.3+k3s1";

  test("on k3s, a hub with port 443 is reached through Traefik, which has that port", ({ skip }) => {
    skip(!seenKubeVersion(k3s).includes("k3s"), "Helm 3.19 and later 3.x cut `+k3s1` from --kube-version; use Helm 4");
    expect(render({}, CHART, [k3s, traefik])).toMatchObject({
      "Service/hub": { spec: { type: "ClusterIP" } },
      "IngressRouteTCP/hub": {
        metadata: { annotations: { "kubernetes.io/ingress.class": "traefik" } },
        spec: { tls: { passthrough: true }, routes: [{ match: "HostSNI(`hub.example.com`)" }] },
      },
    });
  });

  test.each<[string, object, string[]]>([
    ["k3s without Traefik", {}, [k3s]],
    ["Traefik without k3s", {}, [traefik]],
    ["another port", { config: hubYaml({ tls: { ...tls, https: { port: 8443 } } }) }, [k3s, traefik]],
    ["a port for MQTT", { config: hubYaml({ tls: { ...tls, mqtts: { port: 8883 } } }) }, [k3s, traefik]],
    ["no DNS name", { config: hubYaml({ tls: { ...tls, names: ["192.0.2.1"] } }) }, [k3s, traefik]],
    ["`ingress.enabled: false`", { ingress: { enabled: false } }, [k3s, traefik]],
    ["`service.type`", { service: { type: "LoadBalancer" } }, [k3s, traefik]],
  ])("the hub keeps its own LoadBalancer with %s", (_case, values, flags) => {
    const objects = render(values, CHART, flags);
    expect(objects["Service/hub"].spec.type).toBe("LoadBalancer");
    expect(objects).not.toHaveProperty(["IngressRouteTCP/hub"]);
  });

  test("the chart in the npm package has the rules of deploy/alerts.yaml", () => {
    // Without its scripts, the package is packed without a new build.
    const manifest = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as object;
    writeFileSync(join(folder, "package.json"), JSON.stringify({ ...manifest, scripts: {} }));
    cpSync(CHART, join(folder, "deploy"), { recursive: true });
    execFileSync("sh", ["-ec", 'tar -xzf "$(npm pack --silent --offline --no-update-notifier)"'], { cwd: folder });
    const values = { config: hubYaml({ store }), prometheusRule: { enabled: true } };
    const objects = render(values, join(folder, "package/deploy"));
    expect(objects).toEqual(render(values));
    expect(objects["PrometheusRule/hub"].spec).toEqual(parse(readFileSync(join(CHART, "alerts.yaml"), "utf8")));
  });

  test.each<[string, object]>([
    ["The value `image` is missing", { image: "" }],
    ["The value `config` is missing", { config: "" }],
    ["Give the file with --set-file", { config: "hub/hub.yaml" }],
    ["replicas", { replicas: 2 }],
    ["size", { storage: { size: "20GB" } }],
    ["needs `tls.names` and `tls.https.port`", { config: hubYaml({ tls: undefined }) }],
    ["Remove `tls.https.host`", { config: hubYaml({ tls: { ...tls, https: { host: "127.0.0.1", port: 443 } } }) }],
    ["uses port 9090", { config: hubYaml({ http: { port: 9090 } }) }],
    ["Set `dataDir: data`", { config: hubYaml({ dataDir: "." }) }],
    ["Set `tls.certFile`", { config: hubYaml({ store, tls: { names: tls.names, https: tls.https } }) }],
    ["sets `monitoring` itself", { config: hubYaml({ monitoring: { port: 9100 } }) }],
    ["cannot add its keys", { config: JSON.stringify(parse(hubYaml())) }],
    ["`ingress.className` is missing", { ingress: { enabled: true } }],
    ["annotation for TLS passthrough", { ingress: { enabled: true, className: "other" } }],
    [
      "only IP addresses",
      { ingress: { enabled: true, className: "nginx" }, config: hubYaml({ tls: { ...tls, names: ["192.0.2.1"] } }) },
    ],
  ])("wrong values are refused: %s", (message, values) => {
    expect(() => render(values)).toThrow(message);
  });
});
