import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sqliteStore } from "../../hub/store/sqlite.ts";
import { noJournal } from "../../shared/ports.ts";
import { runCommands } from "./commands.ts";
import type { Scenario } from "./scenario.ts";

const CONFIG = ["--config", "hub.yaml"];
const CREATE = ["token", "create", "--name", "ada", "--role", "operator", ...CONFIG];
const REVOKE = ["token", "revoke", "ada", ...CONFIG];

/** `skerry-hub token create` and `revoke`: a token and its event are stored together, and once. */
export const people: Scenario = {
  program: "hub",
  story: "people",
  play: async (victims, [kill]) => {
    const dir = mkdtempSync(join(tmpdir(), "skerry-people-"));
    try {
      return await runCommands(
        victims,
        { dir, file: "hub.db", kill },
        [CREATE, ["use"], REVOKE],
        async (command, wasKilled) => {
          const { people, came, went } = await stateOf(dir);
          if (people !== came - went) return [`${people} tokens exist, ${came} came and ${went} went`];
          const isRight = wasKilled || people === (command === REVOKE ? 0 : 1);
          return isRight ? [] : [`${people} tokens exist after ${command.join(" ")}`];
        },
      );
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  },
};

async function stateOf(dir: string): Promise<{ people: number; came: number; went: number }> {
  const store = sqliteStore({ file: join(dir, "hub.db"), journal: noJournal });
  try {
    const messages = (await store.events({ limit: 9 })).map(({ event: { words = "" } }) => words);
    const count = (what: string) => messages.filter((words) => words.includes(what)).length;
    return { people: (await store.listPeople()).length, came: count("created"), went: count("revoked") };
  } finally {
    await store.close();
  }
}
