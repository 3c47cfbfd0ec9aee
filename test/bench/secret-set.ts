import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Undo } from "../lab/demo/undo.ts";
import { joinStage } from "../lab/join/stage.ts";
import { type BenchResult, figureOf, machine } from "./figures.ts";

const SITES = 2_000;
const GOAL_RATIO = 1.5;
const KEY = ["--key", "../keys/site"];

/** A random password for each site, next to a new label for each: the real command and Git server. */
export async function secretSet(): Promise<BenchResult> {
  const at = machine();
  const undo = new Undo();
  try {
    const stage = await joinStage(undo);
    stage.env["XDG_CONFIG_HOME"] = join(stage.dir, "config");
    const timed = async (...args: string[]): Promise<number> => {
      const started = performance.now();
      const { code, out, err } = await stage.skerry(...args);
      if (code !== 0) throw new Error(`${args.slice(0, 4).join(" ")}: ${out}${err}`);
      return performance.now() - started;
    };
    mkdirSync(join(stage.fleet.dir, "sites"), { recursive: true });
    const drafts = Array.from({ length: SITES }, (_, index) => {
      const { reportKey, box } = stage.newMachine();
      const draft = { id: `s-${index}`, labels: { ring: "shop" }, bundles: ["till"], reportKeys: [reportKey], box };
      writeFileSync(join(stage.fleet.dir, `sites/${draft.id}.yaml`), JSON.stringify(draft));
      return `sites/${draft.id}.yaml`;
    });
    await timed("site", "sign", ...drafts, ...KEY);
    await stage.fleet.git("add", "sites");
    await stage.fleet.git("commit", "--quiet", "-m", "Add sites");
    await timed("publish");
    const label = await timed("site", "label", "-l", "ring=shop", "region=north", ...KEY);
    const set = await timed("secret", "set", "till", "DB_PASSWORD", "--random", ...KEY);
    const against = {
      peer: { name: "site label", value: label },
      goal: { of: "max", atMost: GOAL_RATIO * label },
    } as const;
    return { name: "secret-set", machine: at, runs: 1, figures: [figureOf(`${SITES} sites`, "ms", [set], against)] };
  } finally {
    await undo.all();
  }
}
