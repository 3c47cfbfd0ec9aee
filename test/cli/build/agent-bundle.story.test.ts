import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { agentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import { VERSION } from "../../../shared/version.ts";
import { readYamlDocuments } from "../../../shared/yaml/yaml-documents.ts";
import { type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

const ROOT = `fleet: demo
keys: { ada: ada.pub, bob: bob.pub, hub: hub.pub }
roles:
  root: { keys: [ada, bob], threshold: 2 }
  site: { keys: [ada], threshold: 1 }
  assign: { keys: [hub], threshold: 1 }
hubs: []
bundles:
  - { pattern: pos, keys: [ada], threshold: 1, epoch: 1, namespaces: [shop], kinds: ["*"] }
  - { pattern: agent, keys: [ada, bob], threshold: 2, epoch: 1, namespaces: [skerry-system], kinds: [Deployment.apps] }
`;
const image = (version: string) => `registry.example.com/skerry-agent:${version}@sha256:${"ab".repeat(32)}`;

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture(ROOT);
});
afterEach(() => fleet.remove());

test("`skerry agent bundle` writes a bundle that builds, with a Deployment for each version", async () => {
  const write = (version: string) => fleet.skerry("agent", "bundle", "--version", version, "--image", image(version));
  expect((await write("0.3.0")).out).toEqual(["bundles/agent/manifests/agent.yaml", "bundles/agent/bundle.yaml"]);
  fleet.commit("agent 0.3.0");
  const built = await fleet.skerry("bundle", "build", "bundles/agent");
  expect(built.err).toEqual([]);
  const file = join(fleet.folder, ".skerry/agent/0.3.0/files/00-deployment-skerry-agent-0-3-0.json");
  expect(JSON.parse(readFileSync(file, "utf8")).spec.template.spec.containers[0].image).toBe(image("0.3.0"));

  await fleet.write(
    "bundles/agent/bundle.yaml",
    readFileSync(join(fleet.folder, "bundles/agent/bundle.yaml"), "utf8").replace("sites: {}", "sites: { ring: lab }"),
  );
  expect((await write("0.3.1")).code).toBe(0);
  const next = readFileSync(join(fleet.folder, "bundles/agent/bundle.yaml"), "utf8");
  expect(next).toContain("version: 0.3.1\n");
  expect(next).toContain("sites: { ring: lab }");
  fleet.commit("agent 0.3.1");
  expect((await fleet.skerry("bundle", "check", "bundles/agent")).out).toEqual(["bundles/agent: no errors"]);
});

test("`skerry agent bundle` refuses an image without a digest", async () => {
  const { code, err } = await fleet.skerry("agent", "bundle", "--version", "0.3.0", "--image", "skerry-agent:0.3.0");
  expect(code).toBe(2);
  expect(err.join()).toContain("the image has no digest");
});

test("`skerry agent bundle` writes nothing if it cannot find the version in bundle.yaml", async () => {
  await fleet.write("bundles/agent/bundle.yaml", "{ name: agent, version: 0.2.0 }\n");
  fleet.commit("one line");
  const { err } = await fleet.skerry("agent", "bundle", "--version", "0.3.0", "--image", image("0.3.0"));
  expect(err).toEqual([expect.stringContaining("has no line `version: ...` (bundles/agent/bundle.yaml)")]);
  expect(fleet.git("status", "--porcelain")).toBe("");
});

test("deploy/agent.yaml has the same Deployment", () => {
  const file = join(import.meta.dirname, "../../../deploy/agent.yaml");
  const objects = readYamlDocuments(readFileSync(file, "utf8"), file).map(({ value }) => value);
  const deployment = agentDeployment({ name: "skerry-agent", image: `registry.example.com/skerry-agent:${VERSION}` });
  expect(objects).toContainEqual(deployment);
});
