import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { BUNDLE_YAML, type FleetFixture, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeAll(async () => {
  fleet = await fleetFixture();
});
afterAll(() => fleet.remove());

const BROKEN = `apiVersion: apps/v1
kind: Deployment
metadata: { name: pump, namespace: bank }
spec:
  replica: 2
  selector: { matchLabels: { app: pump } }
  template:
    metadata: { labels: { app: pump } }
    spec:
      hostNetwork: true
      hostPID: true
      containers:
        - name: pump
          image: busybox
          prot: [{ containerPort: 80 }]
---
apiVersion: v1
kind: Secret
metadata: { name: key, namespace: shop }
stringData: { password: open }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: "pump-\${SITE}", namespace: shop }
data: { port: "\${PORT}", tries: 5 }
`;

/** Location and code of each error. */
const locations = (lines: readonly string[]) =>
  lines.map((line) => line.replace(/^(\w+): .*\(bundles\/pos\/(\S+) .*?( \/\S+)?\).*$/, "$2 $1$3"));

test("prints all errors of a bundle, sorted by file and line", async () => {
  await fleet.write("bundles/pos/manifests/pump.yaml", BROKEN);
  await fleet.write("bundles/pos/manifests/torn.yaml", "a: [\n");
  await fleet.write(
    "bundles/pos/bundle.yaml",
    `${BUNDLE_YAML}variables: { PORT: { type: integer }, SITE: { label: site } }\n`,
  );
  const before = fleet.git("status", "--porcelain", "--ignored");
  const { code, out, err: all } = await fleet.skerry("bundle", "check", "bundles/pos");
  expect([code, out]).toEqual([1, []]);
  expect(all.slice(0, 4)).toEqual([
    "privilege: the root does not allow all that pos needs (bundles/pos)",
    expect.stringMatching(/namespace bank .*pump.yaml:1 /),
    expect.stringMatching(/forbids hostNetwork .*pump.yaml:10 /),
    expect.stringMatching(/forbids hostPID .*pump.yaml:11 /),
  ]);
  const err = all.slice(1).filter((line) => !line.startsWith(" "));
  expect(locations(err.slice(0, -1))).toEqual([
    "manifests/pump.yaml:5 schema /spec/replica",
    "manifests/pump.yaml:15 schema /spec/template/spec/containers/0/prot",
    "manifests/pump.yaml:17 unsupported",
    "manifests/pump.yaml:24 variable /metadata/name",
  ]);
  expect(err.at(-1)).toMatch(/^malformed: not YAML: .*\(bundles\/pos\/manifests\/torn\.yaml:2\)$/);
  expect(err[1]).toBe(
    "schema: unknown field `prot` (bundles/pos/manifests/pump.yaml:15 apps/v1 Deployment bank/pump " +
      "/spec/template/spec/containers/0/prot); did you mean `ports`?",
  );
  expect(fleet.git("status", "--porcelain", "--ignored")).toBe(before);
  // A build prints the same errors, and also needs the digest that a release would add.
  fleet.commit("broken");
  const unpinned = expect.stringMatching(/^image: image busybox has no digest.*pump.yaml:14 /);
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toEqual({
    code,
    out,
    err: all.toSpliced(all.indexOf(err[1] ?? ""), 0, unpinned),
  });
});

test("a missing folder is refused", async () => {
  expect(await fleet.skerry("bundle", "check", "bundles/none")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^config: the folder does not exist \(.*bundles\/none\); name the folder of a bundle/)],
  });
});

test("prints warnings, and needs no commit", async () => {
  const data = 'data: { port: "${PORT}", open: "${OPEN}", mode: 0644 }\n';
  await fleet.write("bundles/pos/manifests/torn.yaml", "");
  await fleet.write(
    "bundles/pos/manifests/pump.yaml",
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop }\n${data.replace("0644", "'0644'")}`,
  );
  await fleet.write(
    "bundles/pos/manifests/till.yaml",
    TILL_YAML.replace("spec:\n      containers", "spec:\n      resources: {}\n      containers"),
  );
  const variables = "variables: { PORT: { type: integer, default: 8080 }, OPEN: { type: boolean, default: true } }\n";
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}${variables}`);
  const { code, out, err } = await fleet.skerry("bundle", "check", "bundles/pos");
  expect([code, out]).toEqual([0, ["bundles/pos: no errors"]]);
  expect(err).toEqual([
    "warning: bundles/pos/manifests/till.yaml:12 apps/v1 Deployment shop/till /spec/template/spec/resources: " +
      "Kubernetes 1.30 does not have this field",
  ]);
});

test("a variable with a number becomes text if Kubernetes requires text", async () => {
  const patch = '[{ op: add, path: /metadata/annotations, value: { example.com/port: "${PORT}" } }]';
  const target = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop }\n";
  await fleet.write("bundles/pos/lab.yaml", `${target}patch: ${patch}\n`);
  const source = await readFile(join(fleet.folder, "bundles/pos/bundle.yaml"), "utf8");
  await fleet.write("bundles/pos/bundle.yaml", `${source}overlays: [{ sites: { ring: lab }, patch: lab.yaml }]\n`);
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
  fleet.commit("typed");
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0 });
  const { out } = await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017");
  expect(JSON.parse(out[0] ?? "")).toMatchObject({
    metadata: { annotations: { "example.com/port": "8080" } },
    data: { port: "8080", open: "true", mode: "0644" },
  });
});
