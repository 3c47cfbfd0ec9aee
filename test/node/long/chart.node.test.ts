/**
 * Runs the commands that `skerry init` prints and those of docs/hub/helm.md. The cluster of
 * the hub is also its only site. The tests build on each other.
 */
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { stringify } from "yaml";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { prebuilt } from "../../k8s/prebuilt.ts";
import { CHECKOUT, pushHub } from "../agent-image.ts";
import { putFile } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";
import { startGit, startPostgres, startTraefik } from "./chart-servers.ts";

const shop = useShop({ fleet: false });
const { node, registry } = shop;
const HUB = join(node.folder, ".config/skerry/fleets/shops/hub");
const CHART = join(CHECKOUT, "deploy");
const PAGE = readFileSync(join(CHECKOUT, "docs/hub/helm.md"), "utf8");
const HUB_PODS = "app.kubernetes.io/name=skerry-hub";

const [INSTALL = ""] = commandsOf("Install");
const [ADD_INGRESS = ""] = commandsOf("Add an Ingress");
const [UPGRADE = "", REPLACE_SECRET = ""] = commandsOf("Upgrade or reconfigure");
const [BACK_UP = "", RESTORE = "", MIGRATE = ""] = commandsOf("Back up, restore or migrate");

let hubImage = "";
let releases = 0;

beforeEach(({ onTestFailed }) =>
  onTestFailed(async () => {
    process.stderr.write(await kubectl("logs", "-l", HUB_PODS, "--all-containers", "--prefix").catch(String));
  }),
);

test("the commands of `skerry init` install one hub with SQLite", async () => {
  hubImage = await pushHub(registry);
  const output = await skerry("init", "--hub", "hub.wan.test:443", "--git", await startGit(node));
  const printed = output.slice(output.indexOf("  kubectl create")).replaceAll(/^ {2}/gm, "");
  expect(printed).toBe(INSTALL.replaceAll(/\$HUB\b/g, HUB).replace("$CHART", CHART));
  await type(printed);
  await eventually(() => askService());
  expect(await hubs()).toMatchObject([{ name: "skerry-hub-0", leads: true }]);
  // All later Pods must meet this standard.
  await kubectl("label", "namespace/skerry-hub", "pod-security.kubernetes.io/enforce=restricted");
});

test("a site joins through the Ingress, and gets a rollout", async () => {
  await startTraefik(node);
  await type(ADD_INGRESS.replace("traefik", "nginx"));
  await eventually(() => skerry("fleet", "status"));
  await skerry("join", "create", "s-1");
  await shop.skerryAgent(
    "install",
    "--join",
    "shops/joins/s-1/s-1.yaml",
    "--image",
    shop.agentImage,
    "--within",
    "10m",
  );
  await eventually(() => skerry("site", "accept", "--batch", "s-1"));
  await shop.untilConnected();
  await duringRollout(() => type(ADD_INGRESS));
  expect(await kubectl("get", "ingress", "--output=name")).toBe("");
});

test("a new installation continues with the data of the uninstalled one", async () => {
  await duringRollout(async () => {
    await type("helm -n skerry-hub uninstall skerry-hub");
    await eventually(async () => expect(await shop.pods(HUB_PODS, "skerry-hub")).toEqual([]));
    await type(INSTALL.slice(INSTALL.indexOf("helm")) + ADD_INGRESS);
  });
});

test("the fleet moves to two hubs with PostgreSQL, and the Service reaches only the leader", async () => {
  await Promise.all([shop.addNode(2), startPostgres(node, "open-sesame")]);
  const store = { postgres: "postgres://skerry@db.wan.test/skerry", passwordFile: "db-password", caFile: "db-ca.pem" };
  appendFileSync(join(HUB, "hub.yaml"), stringify({ store }));
  writeFileSync(join(HUB, "db-password"), "open-sesame\n");
  copyFileSync(join(node.folder, "ca.crt"), join(HUB, "db-ca.pem"));
  await expect(type(UPGRADE)).rejects.toThrow("migrate the data first");
  await duringRollout(() => type(REPLACE_SECRET + MIGRATE.replace("db.example.com", "db.wan.test")));
  await untilServedBy();
  expect((await hubs()).map(({ nodeName }) => nodeName)).toEqual(["box", "box2"]);
  await kubectl("exec", "skerry-hub-0", "--", "sh", "-c", "test ! -e /var/run/secrets");
  await skerry("release", "--all");
  await untilBothHubsHaveImage();
});

test("the standby copies an uploaded image, and a rollout survives the loss of the leader's Pod", async () => {
  await duringRollout(async () => {
    // Only a standby copies images, so it must have done that before it takes over.
    await untilBothHubsHaveImage();
    const leader = await untilServedBy();
    await kubectl("delete", "pod", leader);
    await untilServedBy(leader === "skerry-hub-0" ? "skerry-hub-1" : "skerry-hub-0");
  });
});

test("a rollout survives an upgrade of the hubs", async () => {
  hubImage = await pushHub(registry, "99.0.0");
  await duringRollout(async () => {
    await type(UPGRADE);
    expect((await hubs()).map(({ version }) => version)).toEqual(["99.0.0", "99.0.0"]);
    await untilServedBy();
  });
});

test("the leader's node can be drained, but the last hub cannot be evicted", async () => {
  await leadFromSecondNode();
  await kubectl("drain", "box2", "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=400s");
  await untilServedBy("skerry-hub-0");
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "skerry-hub-0" } };
  writeFileSync(join(node.folder, "eviction.json"), JSON.stringify(eviction));
  const path = "/api/v1/namespaces/skerry-hub/pods/skerry-hub-0/eviction";
  await expect(kubectl("create", "--raw", path, "-f", "eviction.json")).rejects.toThrow("disruption budget");
  await kubectl("uncordon", "box2");
});

test("a rollout survives the death of the leader's node", async () => {
  await leadFromSecondNode();
  await duringRollout(async () => {
    await shop.box(2).powerOff();
    await untilServedBy("skerry-hub-0");
  });
  await shop.box(2).reboot();
  await eventually(async () => expect(await hubs()).toMatchObject([{ leads: true }, { version: "99.0.0" }]));
});

test("a backup can be restored", async () => {
  const token = (...args: string[]) =>
    kubectl("exec", "skerry-hub-0", "--", "skerry-hub", "token", ...args, "--config", "/etc/skerry/hub.yaml");
  await token("create", "--name", "before", "--role", "viewer");
  await type(BACK_UP);
  await token("create", "--name", "after", "--role", "viewer");
  await type(RESTORE);
  await untilServedBy();
  expect((await token("ls")).match(/\b(?:before|after)\b/g)).toEqual(["before"]);
});

test("a Pod that may not set its label does not start, and says why", async () => {
  await kubectl("delete", "rolebinding/skerry-hub", "pod/skerry-hub-1");
  await eventually(async () =>
    expect(await kubectl("logs", "skerry-hub-1", "--container=check-access")).toMatch(/cannot be labelled.*403/s),
  );
});

test("two hubs can also be installed at once, on an empty database", async () => {
  await kubectl("delete", "namespace/skerry-hub");
  const config = readFileSync(join(HUB, "hub.yaml"), "utf8");
  writeFileSync(join(HUB, "hub.yaml"), config.replace("db.wan.test/skerry", "db.wan.test/postgres"));
  await type(INSTALL);
  await untilServedBy();
  expect(await kubectl("get", "pods", "--no-headers")).toMatch(/^(?:skerry-hub-\d +2\/2 +Running +0 .*\n){2}$/);
});

function commandsOf(title: string): string[] {
  const section = PAGE.split(/^#+ /m).find((text) => text.startsWith(`${title}\n`)) ?? "";
  return [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, commands = ""]) => commands);
}

/** Runs commands of the manual, with the variables that it defines. */
async function type(commands: string): Promise<void> {
  expect(commands).not.toBe("");
  const script = `PATH=${await prebuilt("kubernetes-helm")}:$PATH\n${commands}`;
  await node.run(`HUB=${HUB}`, `CHART=${CHART}`, `HUB_IMAGE=${hubImage}`, "sh", "-ec", script);
}

async function kubectl(...args: string[]): Promise<string> {
  return await node.kubectl("--namespace=skerry-hub", ...args);
}

async function skerry(...args: string[]): Promise<string> {
  return await node.inWan(
    "env",
    "-C",
    "shops",
    "NODE_EXTRA_CA_CERTS=../ca.crt",
    "node",
    `${CHECKOUT}/dist/skerry.js`,
    ...args,
  );
}

/** Trusts only the certificate that the root pins. */
async function askService(): Promise<string> {
  const service = JSON.parse(await node.api("/api/v1/namespaces/skerry-hub/services/skerry-hub"));
  const pinned = ["--cacert", "shops/keys/hub.crt", "--resolve", `hub.wan.test:443:${service.spec.clusterIP}`];
  return await node.run("curl", "-fsS", "-m", "30", ...pinned, "https://hub.wan.test/readyz");
}

/** Reads each hub's own metrics, as Prometheus does. */
async function hubs(): Promise<{ name: unknown; nodeName: unknown; leads: boolean; version: string | undefined }[]> {
  return await Promise.all(
    (await shop.pods(HUB_PODS, "skerry-hub")).map(async (pod) => {
      const address = objectAt(pod, "status")["podIP"];
      const curl = ["curl", "-fsS", "--connect-timeout", "3", "-m", "30", `http://${address}:9090/metrics`];
      const metrics = address === undefined ? "" : await node.run(...curl).catch(() => "");
      return {
        name: objectAt(pod, "metadata")["name"],
        nodeName: objectAt(pod, "spec")["nodeName"],
        leads: /^skerry_hub_leader 1$/m.test(metrics),
        version: /^skerry_hub_build_info\{.*?\bversion="(.*?)"/m.exec(metrics)?.[1],
      };
    }),
  );
}

/** Waits until one hub leads, and is the only endpoint of the Service. Returns its Pod's name. */
async function untilServedBy(expected: string = expect.any(String)): Promise<string> {
  const slices = "/apis/discovery.k8s.io/v1/namespaces/skerry-hub/endpointslices";
  return await eventually(async () => {
    const leaders = (await hubs()).filter(({ leads }) => leads).map(({ name }) => name);
    expect(leaders).toEqual([expected]);
    const { items } = JSON.parse(await node.api(`${slices}?labelSelector=kubernetes.io/service-name%3Dskerry-hub`));
    expect(items).toMatchObject([{ endpoints: [{ targetRef: { name: leaders[0] } }] }]);
    await askService();
    return String(leaders[0]);
  });
}

/** Looks into each hub's mirror for the image that the site runs. */
async function untilBothHubsHaveImage(): Promise<void> {
  const image = await node.kubectl("--namespace=shop", "get", "deployment/till", "--output=jsonpath={..image}");
  for (const pod of ["skerry-hub-0", "skerry-hub-1"]) {
    const blobs = () => kubectl("exec", pod, "--", "busybox", "ls", "/etc/skerry/data/mirror/images/blobs/sha256");
    await eventually(async () => expect((await blobs()).split("\n")).toContain(image.split("@sha256:")[1]));
  }
}

/** The first node has the control plane and the site's Pods, so it must stay. */
async function leadFromSecondNode(): Promise<void> {
  const untilReady = () =>
    eventually(() => kubectl("wait", "--for=condition=Ready", "pod/skerry-hub-0", "pod/skerry-hub-1"));
  await untilReady();
  if ((await untilServedBy()) === "skerry-hub-0") await kubectl("delete", "pod/skerry-hub-0");
  await untilServedBy("skerry-hub-1");
  await untilReady();
}

/**
 * Releases a version whose Pod becomes ready only after the disruption. The same run must then
 * complete without a person.
 */
async function duringRollout(disrupt: () => Promise<void>): Promise<void> {
  releases += 1;
  const version = `1.${releases}.0`;
  const script = "until [ -e /start ]; do sleep 1; done; exec httpd -f -p 8080 -h /www";
  const app = webApp("till", await registry.pushApp(`till:${version}`, { script }), {
    spec: { progressDeadlineSeconds: 1800 },
    pod: { nodeName: "box" },
  });
  const bundle = {
    kind: "BundleSource/v1",
    name: "till",
    version,
    content: { manifests: "manifests" },
    scope: [{ sites: {} }],
    imageMirror: { platforms: ["linux/amd64"] },
    health: { holdFor: "2s", deadline: "30m" },
  };
  const folder = join(node.folder, "shops/bundles/till");
  putFile(join(folder, "bundle.yaml"), stringify(bundle));
  putFile(join(folder, "manifests/till.yaml"), `apiVersion: v1\nkind: Namespace\nmetadata: { name: shop }\n${app}`);
  await skerry("release", "till");
  const pod = await eventually(async () => {
    const found = (await shop.pods("app=till")).find((each) => JSON.stringify(each).includes(`till:${version}`));
    if (found === undefined) throw new Error(`the site has not started ${version}`);
    return String(objectAt(found, "metadata")["name"]);
  });
  const run = async () => JSON.parse(await skerry("rollout", "ls", "-o", "json"))[0].run;
  await eventually(async () => expect(await run()).toMatchObject({ id: `till-${releases}`, phase: "rolling" }));

  await disrupt();
  await eventually(() => node.kubectl("--namespace=shop", "exec", pod, "--", "touch", "/start"));
  await shop.untilAnswers("till", version);
  await shop.untilBundle("till", { version, state: "committed" });
  await eventually(async () => expect(await run()).toMatchObject({ id: `till-${releases}`, phase: "completed" }));
}
