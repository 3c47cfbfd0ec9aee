import { expect, test } from "vitest";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop();
const { node, fleet, registry } = shop;

const NAMES = ["till", "printer", "db"];
/** Each of them ends its old Pod before it starts the new one. */
const workloads = (image: string): string =>
  webApp("till", image, { spec: { strategy: { type: "Recreate" } } }) +
  webApp("printer", image, { kind: "DaemonSet" }) +
  webApp("db", image, { kind: "StatefulSet" });
const downloading = (message: RegExp) => ({
  images: { state: "downloading" as const, message: expect.stringMatching(message) },
});
const untilHubSays = (text: RegExp, ...command: string[]) =>
  eventually(async () => expect(await fleet.skerry(...command).catch(String)).toMatch(text));

test("the link is cut between a bundle and its image: nothing is down, and the update goes on later", async () => {
  await shop.deploy("app-pos", "1.0.0", workloads(await registry.pushApp("pos:1.0.0")));
  const probes = await Promise.all(NAMES.map((name) => shop.probe(name)));
  await node.cut("registry");
  await fleet.release("app-pos", "1.1.0", workloads(await registry.pushApp("pos:1.1.0")));
  await untilHubSays(/s-1 \(downloading images\)/, "rollout", "status", "app-pos");
  await untilHubSays(/downloads the images of 1.1.0: \S+pos:1.1.0/, "site", "show", "s-1");
  await node.cut();
  await shop.untilBundle("app-pos", { version: "1.0.0", state: "committed", ...downloading(/the last try failed/) });
  for (const probe of probes) expect((await probe.stop()).answers).toEqual(["1.0.0"]);

  await node.restore();
  await shop.untilBundle("app-pos", { version: "1.1.0", state: "committed", failed: [] });
  for (const name of NAMES) await shop.untilAnswers(name, "1.1.0");
});

test("30 MB at 1 Mbit/s take longer than the deadlines, and the shop is down only for the restart", async () => {
  const image = await registry.pushApp("pos:1.2.0", { megabytes: 30 });
  const probe = await shop.probe("till");
  await node.slow("1mbit");
  await fleet.release("app-pos", "1.2.0", workloads(image), {
    bundle: { health: { holdFor: "2s", deadline: "2m" } },
    rollout: { site: { deadline: "3m" } },
  });
  await shop.untilBundle("app-pos", downloading(/pos:1.2.0/));
  const startedAt = performance.now();
  await shop.untilBundle("app-pos", { version: "1.2.0" });
  const downloadSeconds = (performance.now() - startedAt) / 1_000;
  expect(await node.hasImage(image)).toBe(true);
  await node.restore();
  await shop.untilBundle("app-pos", { version: "1.2.0", state: "committed", failed: [] });
  await shop.untilAnswers("till", "1.2.0");
  const { answers, downSeconds } = await probe.stop();
  expect(answers.join()).toMatch(/^1.1.0,(down,)?1.2.0$/);
  process.stdout.write(`download: ${downloadSeconds.toFixed(0)} s, down: ${downSeconds.toFixed(0)} s\n`);
  await untilHubSays(/completed/, "rollout", "status", "app-pos");
});

test("an image that the registry refuses is named, and nothing changes", async () => {
  const image = (await registry.pushApp("pos:1.3.0")).replace("/pos:", "/poss:");
  const probe = await shop.probe("till");
  await fleet.release("app-pos", "1.3.0", workloads(image));
  await untilHubSays(/the registry refuses \S+poss:1.3.0.*not found/, "rollout", "status", "app-pos");
  await untilHubSays(/pull the image, run `skerry rollout retry app-pos/, "rollout", "status", "app-pos");
  // The reason must stay after the pause has ended the site's assignment.
  await untilHubSays(/"reason": "ended"/, "site", "show", "s-1", "-o", "json");
  expect(await fleet.skerry("site", "ls")).toMatch(/the registry refuses \S+poss:1.3.0/);
  await shop.untilBundle("app-pos", { version: "1.2.0", state: "committed", failed: [] });
  expect((await probe.stop()).answers).toEqual(["1.2.0"]);
});

test("a site with the rights of 0.2.0 updates as before, and says what it lacks", async () => {
  const rules = JSON.parse(
    await node.kubectl("-n", "shop", "get", "role", "skerry-agent", "-o", "jsonpath={.rules}"),
  ) as { resources: string[] }[];
  const older = rules
    .map((rule) => ({ ...rule, resources: rule.resources.filter((name) => !/^pods|events|resourcequotas/.test(name)) }))
    .filter(({ resources }) => resources.length > 0);
  await node.kubectl("-n", "shop", "patch", "role", "skerry-agent", "-p", JSON.stringify({ rules: older }));
  await shop.deploy("app-pos", "1.4.0", workloads(await registry.pushApp("pos:1.4.0")));
  await untilHubSays(/not kept for a rollback: the agent lacks a right/, "site", "show", "s-1");
});
