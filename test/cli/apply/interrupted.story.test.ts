/** The next `skerry apply` in the same clone ends as if the first one had not been interrupted. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { greeting, TILL, team } from "./team.ts";

async function killedJob(effect: string, place: string, ...options: string[]) {
  const made = await team();
  made.host.merge(
    made.host.open((clone) => [greeting("new")(clone), clone.edit("sites/s-1.yaml", "env: staging", "env: lab")]),
  );
  const clone = made.host.job();
  const args = ["apply", ...options, ...made.key("ada")];
  const script = join(import.meta.dirname, "../killed.ts");
  const child = spawn(process.execPath, [script, effect, place, ...args], { cwd: clone.folder });
  expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
  return { ...made, clone, again: () => clone.skerry(...args) };
}

const stateOf = (clone: Clone): string => clone.git("status", "--porcelain", "--branch");

test.each([
  ["build.write", "after"],
  ["sign.write", "after"],
  ["publish.commit", "before"],
  ["publish.commit", "after"],
  ["publish.push", "after"],
])("a kill at %s %s leaves the clone usable", async (effect, place) => {
  const { clone, again, fleet, versionIn } = await killedJob(effect, place);
  const { code, text } = await again();
  expect(code, text).toBe(0);
  expect([versionIn(), stateOf(clone)]).toEqual(["1.4.3", "## main...origin/main"]);
  expect(fleet.pushed("main", "sites/s-1.json")).toContain('"lab"');
});

test("a kill on the branch for review leaves the clone usable", async () => {
  const { clone, again, fleet } = await killedJob("publish.commit", "after", "--branch", "deploy");
  const { code, text } = await again();
  expect(code, text).toBe(0);
  expect(text).toContain("an earlier `skerry apply` was interrupted in this clone");
  expect(stateOf(clone)).toBe("## main...origin/main");
  expect(fleet.pushed("deploy", "rollouts/pos.yaml")).toContain("version: 1.4.3");
});

test("what a person has edited or committed since the kill is not lost", async () => {
  const { clone, again } = await killedJob("publish.commit", "after");
  clone.write("NOTES.md", "Mine.\n");
  clone.git("add", "NOTES.md");
  clone.git("commit", "--quiet", "-m", "Take notes");
  greeting("mine")(clone);

  expect(await again()).toMatchObject({ code: 2, text: expect.stringContaining("git stash") });
  expect(clone.git("log", "-1", "--format=%s")).toBe("Take notes");
  expect(clone.git("show", `stash:${TILL}`)).toContain("mine");
});
