import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { EventView } from "../../../shared/contract/api/fleet.ts";
import { CHECKOUT, pushHub } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop();
const { node, fleet, registry } = shop;

test("one command adopts a stick offline, nothing else starts, and the next version comes from Git", async () => {
  const script = 'mkdir -p /www; echo "$ANSWER" >/www/index.html; exec httpd -f -p 8080 -h /www';
  const image = await registry.pushApp("till:1", { script });
  const till = (value: string) => webApp("till", image, { container: { env: [{ name: "ANSWER", value }] } });
  const neverReady = webApp("scale", image, { container: { command: ["sleep", "inf"] } });
  await fleet.release("app-scale", "1.0.0", neverReady, { bundle: { health: { holdFor: "1s", deadline: "5s" } } });
  await shop.deploy("app-till", "1.0.0", till("first"));
  const { failed } = await shop.untilBundle("app-scale", { state: "failed" });

  await node.cut();
  const stick = join(node.folder, "stick");
  await fleet.release("app-till", "1.1.0", till("from the stick"), { to: stick, rollout: false });
  expect(await shop.skerryAgent("adopt", stick)).toBe("app-till 1.1.0: adopted\n");
  await shop.untilBundle("app-till", { version: "1.1.0", state: "committed" });
  await shop.untilAnswers("till", "from the stick");
  await shop.untilBundle("app-scale", { state: "failed", failed });

  // The command for a machine without Node.js.
  const inPod = "skerry-agent adopt --stdin --config /etc/skerry/agent.yaml";
  const pipe = `tar -cf - -C ${stick} . | kubectl -n skerry-system exec -i svc/skerry-agent -- ${inPod}`;
  expect(await node.run("sh", "-c", pipe)).toBe("app-till 1.1.0: not newer than the version of this site\n");
  await node.run("truncate", "--size=9", join(stick, "bundles/app-till.zst"));
  await expect(shop.skerryAgent("adopt", stick)).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringContaining("bundles/app-till.zst is malformed"),
    stderr: "",
  });

  await node.restore();
  await shop.deploy("app-till", "1.2.0", till("from Git"));
  await shop.untilAnswers("till", "from Git");
  const events = JSON.parse(await fleet.skerry("fleet", "events", "--since", "1h", "-o", "json")) as EventView[];
  expect(events.filter(({ bundle, kind }) => bundle === "app-scale" && kind === "applying")).toHaveLength(1);
});

test("deploy/hub.yaml runs the hub of `skerry init`, with the commands in its comments", async () => {
  const git = "http://git.wan.test:21419/own.git";
  const init = `
    git init -q --bare -b main git/own.git; git clone -q git/own.git own
    setsid node ${CHECKOUT}/test/lab/git/main.ts --root git --host 198.18.1.1 --port 21419 >>log/git.log 2>&1 &
    cd own; node ${CHECKOUT}/dist/skerry.js init --hub hub.example.com --fleet shops --git ${git}`;
  const [image] = await Promise.all([pushHub(registry), node.inWan("sh", "-ec", init)]);
  const manifests = readFileSync(join(CHECKOUT, "deploy/hub.yaml"), "utf8");
  fleet.put("../deploy/hub.yaml", manifests.replace(/registry\.example\.com\S+/, image));
  const [install = "", backUp = "", restore = ""] = [...manifests.matchAll(/(?:^# {3}.*\n)+/gm)].map(([block]) =>
    block.replaceAll(/^# {3}/gm, ""),
  );

  await node.run("sh", "-ec", install);
  const address = await node.kubectl("-n", "skerry-hub", "get", "service/skerry-hub", "-o=jsonpath={.spec.clusterIP}");
  const token = readFileSync(join(node.folder, ".config/skerry/fleets/shops/hub/token"), "utf8").trim();
  const pinned = ["--cacert", "own/keys/hub.crt", "--resolve", `hub.example.com:8443:${address}`];
  const get = (path: string) =>
    eventually(() =>
      node.run("curl", "-fsS", "-m", "30", ...pinned, "--oauth2-bearer", token, `https://hub.example.com:8443${path}`),
    );
  await eventually(async () =>
    expect(JSON.parse(await get("/api/v1/fleet"))).toMatchObject({ fleet: "shops", root: 1 }),
  );
  expect(await get("/")).toContain("<title>Skerry</title>");

  const inPod = ["-n", "skerry-hub", "exec", "deploy/skerry-hub", "--", "skerry-hub", "token"];
  const tokens = (...args: string[]) => node.kubectl(...inPod, ...args, "--config", "/etc/skerry/hub.yaml");
  await tokens("create", "--name", "before", "--role", "viewer");
  await node.run("sh", "-ec", backUp);
  await tokens("create", "--name", "after", "--role", "viewer");
  await node.run("sh", "-ec", restore);
  await get("/readyz");
  expect((await tokens("ls")).match(/\b(?:before|after)\b/g)).toEqual(["before"]);
});
