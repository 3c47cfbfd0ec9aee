import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { healthCheckErrors } from "../../../cli/build/checks/health-checks.ts";
import { lookBackMs } from "../../../shared/contract/documents/health-check.ts";
import { helmChart } from "../../agent/reconcile/next-to-k3s.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

const service = (name: string, spec: string) =>
  `---\n{ apiVersion: v1, kind: Service, metadata: { name: ${name}, namespace: shop }, spec: { ports: [{ port: 80 }], ${spec} } }\n`;

let fleet: FleetFixture;
beforeAll(async () => {
  fleet = await fleetFixture();
  const services = [
    service("web", "selector: { app: till }"),
    service("named", "selector: { app: till }").replace("port: 80", 'port: 80, name: "8080"'),
    service("db", "selector: { app: db }, clusterIP: None"),
    service("bank", "type: ExternalName, externalName: bank.example.com"),
  ];
  await fleet.write("bundles/pos/manifests/services.yaml", services.join(""));
});
afterAll(() => fleet.remove());

const HTTP = { service: "shop/web", port: 80, http: { path: "/" } };
const query = (prometheus: object) => ({ service: "monitoring/prometheus", port: "web", prometheus });

/** The first check is in line 8. */
const checks = (list: object[]) =>
  `health:\n  checks:\n${list.map((check, index) => `    - ${JSON.stringify({ name: `c${index}`, ...check })}\n`).join("")}`;

async function build(keys: string) {
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + keys);
  fleet.commit("checks");
  return await fleet.skerry("bundle", "build", "bundles/pos");
}

test.each([
  [
    checks([HTTP, query({ query: "up", min: 0.5 })]),
    "0.3.0",
    { health: { checks: [HTTP, { prometheus: { min: 0.5 } }] } },
  ],
  [checks([{ hub: {} }]), "0.10.0", { health: { checks: [{ hub: {} }] } }],
  ["logs: { sites: { ring: lab } }\n", "0.3.0", { logs: { sites: { ring: "lab" } } }],
  ["health: { checks: [] }\n", undefined, { health: expect.not.objectContaining({ checks: [] }) }],
])("only a bundle that uses checks or logs needs a new agent: %#", async (keys, minAgent, signed) => {
  expect(await build(keys)).toMatchObject({ code: 0 });
  const manifest = JSON.parse(await readFile(`${fleet.folder}/.skerry/pos/1.4.2/bundle.json`, "utf8"));
  expect([manifest.minAgent, manifest]).toMatchObject([minAgent, signed]);
});

test("digits in quotes are the number of a port, unless the Service has a port of this name", async () => {
  const quoted = [
    { ...HTTP, port: "80" },
    { ...query({ query: "up", max: 1 }), port: "9090" },
    { ...HTTP, service: "shop/named", port: "8080" },
  ];
  expect(await build(checks(quoted))).toMatchObject({ code: 0 });
  const manifest = JSON.parse(await readFile(`${fleet.folder}/.skerry/pos/1.4.2/bundle.json`, "utf8"));
  expect(manifest.health.checks).toMatchObject([{ port: 80 }, { port: 9090 }, { port: "8080" }]);
});

test.each<Record<string, object>>([
  {
    "must be the namespace and name of a Service": { ...HTTP, service: "http://bank.example.com" },
    "must not be in the agent's namespace": { ...HTTP, service: "skerry-system/skerry-agent" },
    "must be a path": { ...HTTP, http: { path: "/a b" } },
    "must have exactly one of http, prometheus and hub": { ...HTTP, http: undefined },
    "must have a service and a port": { ...HTTP, port: undefined },
    "must have only a name next to hub": { hub: {}, interval: "5s" },
    "must be from 1s to 1h": { ...HTTP, interval: "0s" },
    "must have min, max, or both": query({ query: "up" }),
    "must not be above max": query({ query: "up", min: 2, max: 1 }),
  },
  {
    "the bundle has no Service shop/wbe": { ...HTTP, service: "shop/wbe" },
    "Service shop/web has no TCP port 8080": { ...HTTP, port: 8080 },
    "Service shop/db is headless": { ...HTTP, service: "shop/db" },
    "Service shop/bank has the type ExternalName": { ...HTTP, service: "shop/bank" },
    "a check cannot use variables": { ...HTTP, http: { path: `/\${TILL}` } },
    "it would judge the version before": { ...query({ query: "rate(errors[5m])", max: 1 }), initialDelay: "1m" },
    "the check starts after 600 s": query({ query: "rate(errors[10m])", max: 1 }),
  },
])("each mistake is refused with its line: %#", async (mistakes) => {
  const { code, err } = await build(checks(Object.values(mistakes)));
  expect(code).toBe(1);
  for (const [index, words] of Object.keys(mistakes).entries())
    expect(err.find((line) => line.includes(words)) ?? err.join("\n")).toMatch(
      new RegExp(`${words}.*bundles/pos/bundle.yaml:${8 + index} `),
    );
});

test.each([
  ["rate(a[1m30s]) / rate(b[20s])", 90],
  ['a{code=~"[45]00"}', 0],
  ["max_over_time(rate(a[1m])[5m:10s])", 360],
])("%s reads the last %i s", (promql, seconds) => {
  expect(lookBackMs(promql)).toBe(seconds * 1000);
});

test("a bundle with a Helm release may check a Service that is not among its objects", () => {
  const sources = [
    { path: "chart.yaml", where: () => "chart.yaml", bytes: Buffer.alloc(0), object: helmChart("till", "shop") },
  ];
  const health = { holdFor: "30s", deadline: "5m", checks: [{ name: "till", ...HTTP }] };
  expect([...healthCheckErrors(health, sources, String)]).toEqual([]);
  expect([...healthCheckErrors(health, [], String)]).toHaveLength(1);
});
