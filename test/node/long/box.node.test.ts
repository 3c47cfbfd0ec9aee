import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CHECKOUT } from "../agent-image.ts";
import { type AppImage, putFile } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** One box gets a model, runs out of disk space, and moves to another shop. */

const shop = useShop({ install: false });
const { node, fleet, registry } = shop;

const bundle = { imageMirror: { platforms: ["linux/amd64"] } };
const untilHubSays = (text: RegExp, ...command: string[]) =>
  eventually(async () => expect(await fleet.skerry(...command).catch(String)).toMatch(text));

/** As `FROM scratch` builds it on a laptop with another architecture. */
async function pushModel(tag: string): Promise<string> {
  const layer = await registry.layer((root) => putFile(join(root, "index.html"), `model ${tag}`));
  return registry.push(`model:${tag}`, [layer], {}, "arm64");
}

async function vision(version: string, model: string, server: AppImage = {}): Promise<string> {
  return webApp("vision", await registry.pushApp(`server:${version}`, server), {
    spec: { strategy: { type: "Recreate" } },
    pod: { volumes: [{ name: "model", image: { reference: model } }] },
    container: { volumeMounts: [{ name: "model", mountPath: "/www" }] },
  });
}

test("an image volume comes through the agent, and is kept for a rollback without the link", async () => {
  await shop.install("--images", node.certsFolder);
  await node.cut("registry");
  const [first, second] = [await pushModel("1"), await pushModel("2")];
  await shop.deploy("app-vision", "1.0.0", await vision("1", first), { bundle });
  await shop.untilAnswers("vision", "model 1");

  // It never becomes ready, and crashes once the name of a Service resolves.
  const script = "until nslookup -type=a crash.shop.svc.cluster.local; do sleep 1; done; exit 1";
  const health = { holdFor: "5m", deadline: "1h" };
  await fleet.release("app-vision", "2.0.0", await vision("2", second, { script }), { bundle: { ...bundle, health } });
  const running = {
    spec: {
      volumes: expect.arrayContaining([
        expect.objectContaining({ image: expect.objectContaining({ reference: second }) }),
      ]),
    },
  };
  await eventually(async () =>
    expect(await shop.pods("app=vision")).toMatchObject([{ ...running, status: { phase: "Running" } }]),
  );
  await node.cut();
  await node.collectImages();
  expect(await node.hasImage(first)).toBe(true);
  await node.kubectl("-n", "shop", "create", "service", "clusterip", "crash", "--tcp=80");
  await shop.untilBundle("app-vision", { version: "1.0.0", state: "reverted" });
  await shop.untilAnswers("vision", "model 1");
  await node.restore();
});

const RECEIPT = "a receipt of the old shop";
const CLAIM = `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: receipts, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`;

test("a download goes on when a disk that another program has filled is freed", async () => {
  await node.cut("registry");
  const script = `echo ${RECEIPT} | tee /data/receipt; exec httpd -f -p 8080 -h /www`;
  const till = webApp("till", await registry.pushApp("till:1.0.0", { script }), {
    pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "receipts" } }] },
    container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
  });
  await fleet.release("app-till", "1.0.0", till + CLAIM);
  await eventually(async () => expect(await shop.pods("skerry.dev/holder=app-till")).toHaveLength(1));
  await node.fillDisk(97);
  await untilHubSays(/"needsDiskSpace": true/, "site", "show", "s-1", "-o", "json");
  await untilHubSays(/node box is under disk pressure, with [0-4] % of its disk free/, "fleet", "events");
  await untilHubSays(/1 site waits for disk space to download app-till/, "fleet", "status");
  await untilHubSays(/0 to 5 % free/, "site", "show", "s-1");
  expect(await fleet.skerry("site", "retry", "s-1", "--reason", "freed")).toContain("tries its download again");
  await node.restore();
  await node.freeDisk();
  await shop.untilAnswers("till", "1.0.0");
  await untilHubSays(/node box is no longer under disk pressure/, "fleet", "events");
});

test("the box refuses the join file of another site, until the manual's recipe has erased it", async () => {
  await fleet.skerry("join", "create", "s-2", "--agent", "../agent.yaml");
  const install = ["install", "--join", join(fleet.folder, "joins/s-2/s-2.yaml"), "--image", shop.agentImage];
  const agentFiles = () =>
    node.kubectl("-n", "skerry-system", "get", "secret/skerry-join", "cm/skerry-agent", "-o", "json");
  const before = await agentFiles();
  await expect(shop.skerryAgent(...install)).rejects.toThrow(/is the site s-1, and cannot also join as s-2/);
  expect(await agentFiles()).toBe(before);

  const boxKey = await node.kubectl(
    "-n",
    "skerry-system",
    "get",
    "secret/skerry-site",
    "-o",
    "jsonpath={.data.box\\.key}",
  );
  const [key = "no key"] = /AGE-SECRET-KEY-\w+/.exec(atob(boxKey)) ?? [];
  const filesWith = (text: string) => node.run("sh", "-c", 'grep -rlsF -D skip "$0" /var/lib; true', text);
  expect(await filesWith(key)).toContain("/var/lib/etcd/");
  expect(await filesWith(RECEIPT)).toMatch(/\/var\/lib\/log\//);

  const page = readFileSync(join(CHECKOUT, "docs/sites/move-a-box.md"), "utf8");
  const [, atBox = ""] = [...page.matchAll(/^```sh\n(.*?)\n```$/gms)].map(([, block]) => block);
  await fleet.skerry("site", "retire", "s-1", "--reason", "the shop has closed", "--key", fleet.key("site"));
  for (const line of atBox.split("\n")) {
    const [program = "", ...args] = line.replace(/^sudo /, "").split(" ");
    if (program === "skerry-agent") await shop.skerryAgent(...args);
    else if (program === "k3s-uninstall.sh") await node.uninstallCluster();
    else await node.run(program, ...args);
  }
  expect([await filesWith(key), await filesWith(RECEIPT)]).toEqual(["", ""]);

  await node.reboot();
  await node.installAddons();
  expect(await shop.skerryAgent(...install, "--within", "10m")).toContain("asks https://hub.wan.test:21444 to join");
  await eventually(() => fleet.skerry("site", "accept", "--batch", "s-2", "--key", fleet.key("site")));
  await eventually(async () => expect(await shop.status()).toMatchObject({ site: "s-2", hub: { connected: true } }));
});
