import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { blockOf } from "../support/page-blocks.ts";
import { dailyFleet } from "./daily-fleet.ts";

const pageOf = (name: string): string => readFileSync(join(import.meta.dirname, "../../docs/operate", name), "utf8");
const REVERT = pageOf("revert.md");
/** The sections that are about the hub alone. `skerry revert` also needs a repository. */
const PAGE = pageOf("daily-work.md") + REVERT.slice(REVERT.indexOf("## Stop everything"));
/** Each begins with its command. */
const EXAMPLES = [...PAGE.matchAll(/^```console\n\$ skerry (.*)\n([\s\S]*?)^```$/gm)].map(
  ([, command = "", answer = ""]) => ({ command, answer }),
);

test("the answers on the page are those of a hub, in a terminal of 100 columns", async () => {
  const fleet = await dailyFleet({ columns: 100, hasColour: false });
  const answers: { command: string; answer: string }[] = [];
  for (const { command } of EXAMPLES) {
    const words = [...command.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word = ""]) => quoted ?? word);
    const { out, err } = await fleet.skerry(...words);
    answers.push({ command, answer: [...out, ...err, ""].join("\n") });
  }
  await fleet.end();
  expect(answers.length).toBeGreaterThan(5);
  expect(EXAMPLES).toEqual(answers);
});

test.each(["sites: { role", "sites: {}"])("the rollout file with `%s` in the guide is valid", (sites) => {
  const file = "rollouts/pos.yaml";
  const text = blockOf("operate/rollout.md", `# ${file}\nkind: Rollout/v1\nbundle: pos\nversion: 1.4.2\n${sites}`);
  expect(openRolloutFile(Buffer.from(text), file).spec.bundle).toBe("pos");
});
