import { expect, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { memberOf } from "../../hub/rollout/samples.ts";
import { waitFor } from "../../support/wait.ts";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

test("a first release is refused while a selected site has an agent that could damage what it takes over", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { old: "role: store", new: "role: store", depot: "role: depot" });
  await fleet.write("rollouts/pos.yaml", "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: { role: store }\n");
  const hub = rollingHub();
  const withAgents = (agents: Record<string, string>): void => {
    const members = Object.entries(agents).map(([id, agent]) => {
      const member = memberOf(id);
      return { ...member, site: { ...member.site, agent } };
    });
    hub.show({ members, runs: [] });
  };
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const release = async (...args: string[]): Promise<string> => {
    const errors: string[] = [];
    const output = { print: () => {}, printError: (line: string) => errors.push(line) };
    const environment = { folder: fleet.folder, now: Date.now(), env: { SKERRY_HUB: url }, ...output };
    return `exit ${await runSkerry(["release", "pos", "--dry-run", ...args], environment)}: ${errors.join("\n")}`;
  };

  withAgents({ old: "0.12.0", new: "0.13.0", depot: "0.12.0" });
  // A release waits only a few seconds for the hub.
  await waitFor(async () =>
    expect(await release()).toMatch(/^exit 1: .*before 0\.13\.0: old\..*--accept takeover:pos/s),
  );
  expect(await release("--accept", "takeover:pos")).toMatch(/^exit 0/);

  withAgents({ old: "0.13.0", new: "0.13.0", depot: "0.12.0" });
  expect(await release()).toMatch(/^exit 0/);

  await fleet.ok("release", "pos", ...ADA);
  withAgents({ old: "0.12.0" });
  await fleet.write(
    "bundles/pos/manifests/more.yaml",
    "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: more, namespace: shop }\n",
  );
  expect(await release()).toMatch(/^exit 0/);
});
