import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { blockOf } from "../../support/page-blocks.ts";
import { ask } from "./cluster.ts";
import { writeBundle } from "./fleet.ts";
import type { Operator } from "./operator.ts";
import { type Site, type Stage, until } from "./stage.ts";
import { check, everySiteRuns, expectGreeting, PATIENCE_MS, type Part, runIs } from "./story.ts";

const SETTINGS = "variables: { GREETING: { default: hello } }\n";
const SECRET = "secretVariables: [DB_PASSWORD]\n";
const DOOR = `apiVersion: v1
kind: ConfigMap
metadata: { name: door, namespace: shop }
data: { greeting: "\${GREETING}" }
`;

/**
 * The tests also play the story with old programs, in single steps. The demo takes the same steps
 * with `skerry release`.
 */
export function withReleases(stage: Stage, operator: Operator, rollout: string, say: (text: string) => void): Stage {
  const { fleet } = stage;
  let written: string | null = null;
  const release: Stage["fleet"]["release"] = async ({ policy = "", ...version }) => {
    writeBundle(fleet.put, { ...version, policy: SETTINGS + policy });
    fleet.put("bundles/pos/manifests/door.yaml", DOOR);
    written = version.version;
  };
  const deploy: Stage["fleet"]["deploy"] = async (version, text = rollout) => {
    if (version !== written) {
      say(`$ git commit -m "Deploy pos ${version}" rollouts/pos.yaml && git push`);
      return fleet.deploy(version, text);
    }
    written = null;
    fleet.put("rollouts/pos.yaml", text.replace("VERSION", version));
    say("$ skerry release pos");
    await operator.must("skerry release pos");
  };
  return { ...stage, fleet: { ...fleet, release, deploy } };
}

/** With `followsGuides`, the guides for a secret and for one site's value come before the revert. */
export function revert(operator: Operator, followsGuides: boolean): Part {
  return {
    title: "1.8.0 is healthy but wrong, and one command reverts it",
    play: async (stage, say) => {
      const { fleet, sites } = stage;
      const type = (lines: string): Promise<string> => {
        for (const line of lines.trim().split("\n")) say(`$ ${line}`);
        return operator.must(`set -e\n${lines}`);
      };
      const ship = async (version: string, greeting: string) => {
        await fleet.release({ version, greeting, policy: followsGuides ? SECRET : "" });
        await fleet.deploy(version);
        await runIs(stage, version, "completed");
      };
      const shop = sites.at(-1) as Site;
      if (followsGuides) {
        fleet.put("bundles/pos/manifests/db.yaml", blockOf("bundles/secrets.md", "# bundles/pos/manifests/db.yaml"));
        await fleet.release({ version: "1.7.0", greeting: "good morning", policy: SECRET });
        await type(blockOf("bundles/secrets.md", "skerry secret set pos"));
        await runIs(stage, "1.7.0", "completed");
      }
      await ship("1.8.0", "go away");
      if (followsGuides) {
        appendFileSync(join(fleet.dir, `sites/${shop.id}.yaml`), blockOf("sites/set-a-value.md", "values:"));
        await type(blockOf("sites/set-a-value.md", "git commit"));
        await until(`${shop.id} has its value`, PATIENCE_MS, async () => (await doorOf(shop)) === "welcome");
      }
      const lines = (await type('skerry revert pos --reason "a rude greeting" --push')).trim().split("\n");
      for (const line of lines) say(line);
      await everySiteRuns(stage, followsGuides ? "1.7.0" : "1.6.0", sites);
      for (const site of sites) await expectGreeting(site, "good morning");
      if (followsGuides) check((await doorOf(shop)) === "welcome", `${shop.id} keeps its own value`);
      await operator.must("! git grep -q 'go away' origin/main -- bundles/pos");
    },
  };
}

async function doorOf({ cluster }: Site): Promise<string | undefined> {
  const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/door");
  return (body["data"] as { greeting?: string } | undefined)?.greeting;
}
