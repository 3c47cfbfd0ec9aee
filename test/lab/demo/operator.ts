import { exec } from "node:child_process";
import { appendFileSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Stage } from "./stage.ts";
import { admitVisitor, backUp, type Visitor } from "./visitor.ts";

/** A person with all keys and a token, who types commands in the checkout. */
export interface Operator extends Visitor {
  /** Returns the exit code, and both outputs in one text. */
  type(command: string): Promise<{ code: number; text: string }>;
  /** Throws if the command fails. */
  must(command: string): Promise<string>;
}

/** Gives the fleet what `skerry init` and `skerry site accept` give a real one. */
export async function seatOperator({ dir, fleet, hub, sites }: Stage): Promise<Operator> {
  cpSync(fleet.keys, join(dir, "config/skerry/fleets/demo/keys"), { recursive: true });
  backUp(dir, hub);
  const visitor = admitVisitor(dir, hub);
  const env = { ...process.env, PATH: `${join(dir, "bin")}:${process.env["PATH"]}` };
  const type: Operator["type"] = (command) =>
    new Promise((resolve) => {
      exec(`(${command}\n) 2>&1`, { cwd: fleet.dir, env }, (error, text) =>
        resolve({ code: Number(error?.code ?? 0), text }),
      );
    });
  const must = async (command: string): Promise<string> => {
    const { code, text } = await type(command);
    if (code !== 0) throw new Error(`${command} exited with ${code}: ${text}`);
    return text;
  };
  for (const { id, logFile } of sites) {
    const [box] = /age1[a-z0-9]{58}/.exec(readFileSync(logFile, "utf8")) ?? [];
    appendFileSync(join(fleet.dir, `sites/${id}.yaml`), `box: ${box}\n`);
  }
  await must(`skerry site sign ${sites.map(({ id }) => `sites/${id}.yaml`).join(" ")}`);
  fleet.put("stale-drafts.txt", "");
  await fleet.commit("Add the box keys of the sites");
  await must("skerry publish && git branch --set-upstream-to origin/main");
  return { ...visitor, type, must };
}
