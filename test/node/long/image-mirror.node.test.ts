import { join } from "node:path";
import { expect, test } from "vitest";
import { noise } from "../../support/oci-image.ts";
import { pushAgent } from "../agent-image.ts";
import type { AppImage } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop();
const { node, fleet, registry } = shop;

const bundle = { imageMirror: { platforms: ["linux/amd64"] } };
const LIBRARY = noise("library", 1e6).toString("base64");
const till = (image: string): string =>
  webApp("till", image, { spec: { strategy: { type: "Recreate" } }, container: { imagePullPolicy: "Always" } });
/** The own layers of all versions differ in a few bytes. */
const pushTill = (version: string, more: AppImage = {}): Promise<string> =>
  registry.pushApp(`till:${version}`, { files: { library: LIBRARY }, gzip: true, ...more });

const inAgent = (...command: string[]): Promise<string> =>
  node.kubectl("-n", "skerry-system", "exec", "svc/skerry-agent", "--", ...command);

let current = "";

test("a site that reaches no registry installs, and updates by a delta", async () => {
  const install = ["install", "--join", fleet.joinFile, "--image", await pushAgent(registry, "built")];
  const output = await shop.skerryAgent(...install, "--images", join(node.folder, "certs.d"));
  expect(output).toContain("certs.d/_default/hosts.toml");
  await node.cut("registry");

  await shop.deploy("app-till", "1.0.0", till(await pushTill("1.0.0")), { bundle });
  await shop.untilAnswers("till", "1.0.0");

  current = await pushTill("1.1.0");
  await shop.deploy("app-till", "1.1.0", till(current), { bundle });
  await shop.untilAnswers("till", "1.1.0");
  expect(JSON.stringify(await shop.pods("skerry.dev/holder"))).toContain('"name":"twin-1"');
  expect(JSON.stringify(await shop.pods("app=till"))).toContain(`"image":"${current}"`);
  const doctor = await inAgent("skerry-agent", "doctor", "--config", "/etc/skerry/agent.yaml").catch(String);
  expect(doctor).toMatch(/^ok +images +2 stored for node box, \d MB, all verified$/m);
});

test("it rolls back offline, after the old image was deleted from the node", async () => {
  // It never becomes ready, and crashes once the name of a Service resolves.
  const script = "until nslookup -type=a crash.shop.svc.cluster.local; do sleep 1; done; exit 1";
  const bad = await pushTill("2.0.0", { script });
  const health = { holdFor: "2s", deadline: "1h" };
  await fleet.release("app-till", "2.0.0", till(bad), { bundle: { ...bundle, health }, rollout: false });
  fleet.put("rollouts/app-till.yaml", "{ kind: Rollout/v1, bundle: app-till, version: 2.0.0, sites: {} }");
  await eventually(async () =>
    expect(await fleet.skerry("rollout", "plan", "rollouts/app-till.yaml")).toMatch(
      /^images since 1\.1\.0, linux\/amd64: \d\.\d kB for each site, .*; from a registry 1\.0 MB for each$/m,
    ),
  );
  await fleet.commit("Deploy 2.0.0");
  await eventually(async () =>
    expect(await shop.pods("app=till")).toMatchObject([
      { spec: { containers: [{ image: bad }] }, status: { phase: "Running" } },
    ]),
  );

  await node.cut();
  const scaleAgent = (replicas: number) =>
    node.kubectl("-n", "skerry-system", "scale", "deployment/skerry-agent", `--replicas=${replicas}`);
  // Without its own Pod and the holders, nothing would keep the image of the agent.
  const own = ["--image", await pushAgent(registry, "built"), "--command", "--", "/usr/bin/busybox", "sleep", "inf"];
  await node.kubectl("-n", "skerry-system", "run", "agent-image", ...own);
  await scaleAgent(0);
  await eventually(async () => expect(await shop.pods("app=skerry-agent", "skerry-system")).toEqual([]));
  await node.kubectl("-n", "shop", "delete", "pods", "--selector=skerry.dev/holder");
  await node.collectImages();
  expect(await node.hasImage(current)).toBe(false);
  await scaleAgent(1);
  // If the Pod crashes before the new agent has seen it, only the deadline ends the update.
  await shop.untilBundle("app-till", { waitingOn: expect.stringContaining("has not passed its readiness probe") });

  await node.kubectl("-n", "shop", "create", "service", "clusterip", "crash", "--tcp=80");
  await shop.untilBundle("app-till", { version: "1.1.0", state: "reverted" });
  await shop.untilAnswers("till", "1.1.0");
});

test("a stick brings the images, and `imagePullPolicy: Always` starts after a reboot offline", async () => {
  await node.cut();
  const stick = join(node.folder, "stick");
  await fleet.release("app-till", "2.1.0", till(await pushTill("2.1.0")), { bundle, to: stick, rollout: false });
  expect(await shop.skerryAgent("adopt", stick)).toBe("app-till 2.1.0: adopted\n");
  await node.run("rm", "-r", stick);
  await shop.untilBundle("app-till", { version: "2.1.0", state: "committed" });
  await node.reboot();
  await shop.untilAnswers("till", "2.1.0");
  expect(await shop.skerryAgent("uninstall")).toContain(`deleted ${node.folder}/certs.d/_default/hosts.toml`);
});
