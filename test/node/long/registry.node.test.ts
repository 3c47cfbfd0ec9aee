import { expect, test } from "vitest";
import { REGISTRY_PORT } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop({ install: false });
const { node, fleet, registry } = shop;

const untilHubSays = (text: RegExp, ...command: string[]) =>
  eventually(async () => expect(await fleet.skerry(...command).catch(String)).toMatch(text));

test("with `--images`, a cut link, a refused login and a missing image are told apart", async () => {
  await shop.install("--images", node.certsFolder);
  const [far, other] = await Promise.all([registry.pushApp("far:1.0.0"), registry.pushApp("other:1.0.0")]);
  await node.cut("registry");
  await fleet.release("app-far", "1.0.0", webApp("far", far));
  await fleet.release(
    "app-closed",
    "1.0.0",
    webApp("closed", other.replace(`${REGISTRY_PORT}`, `${REGISTRY_PORT + 1}`)),
  );
  await untilHubSays(/other:1.0.0.*probably refuses the login/, "site", "show", "s-1");
  await untilHubSays(/far:1.0.0.*the registry does not answer,/, "site", "show", "s-1");
  await untilHubSays(/s-1 \(downloading images\)/, "rollout", "status", "app-far");

  await node.restore();
  await fleet.release("app-typo", "1.0.0", webApp("typo", other.replace("/other:", "/otter:")));
  await untilHubSays(/the registry refuses \S+otter:1.0.0.*not found/, "rollout", "status", "app-typo");
  await shop.untilBundle("app-far", { version: "1.0.0", state: "committed", failed: [] });
  await untilHubSays(/completed/, "rollout", "status", "app-far");
});
