import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Clone } from "../../lab/git/pull-requests.ts";
import { replicas, team } from "../apply/team.ts";
import { type Comment, serveComments } from "./comment-server.ts";
import { LOCAL_RUNNERS, type Pipeline } from "./local-runners.ts";

/** Returns the address of a package that, like Skerry's own, has its program only after a build. */
function packageInGit(folder: string, builds: string): string {
  const source = new Clone(folder);
  const scripts = { prepare: `cp source.mjs main.mjs && echo "$PWD" >> ${builds}` };
  source.write("package.json", JSON.stringify({ name: "skerry", version: "0.0.0", bin: "main.mjs", scripts }));
  source.write(
    "source.mjs",
    `#!/usr/bin/env node\nimport "${join(import.meta.dirname, "../../../dist/skerry.js")}";\n`,
  );
  for (const args of [["init"], ["add", "."], ["commit", "-m", "A package"]]) source.git(...args);
  return `git+file://${folder}#${source.git("rev-parse", "HEAD")}`;
}

test.each(["github", "gitlab"] as const)(
  "the pipeline for %s plans, applies and catches up in a real runner",
  { timeout: 900_000 },
  async (kind) => {
    const { fleet, host, ship, versionIn } = await team();
    const admin = host.job();
    await admin.skerry("init", "--pipeline", kind);
    for (const args of [["add", "."], ["commit", "-m", "A pipeline"], ["push"]]) admin.git(...args);
    const [comments, builds]: [Comment[], string] = [[], join(fleet.base, "builds")];
    const settings = {
      scratch: fleet.base,
      origin: fleet.origin,
      api: await serveComments(kind, comments),
      variables: { SKERRY_PACKAGE: packageInGit(join(fleet.base, "package"), builds), SKERRY_SIGNS_SITES: "true" },
      keys: { SKERRY_RELEASE_KEY: join(fleet.base, "bob"), SKERRY_SITE_KEY: join(fleet.base, "ada") },
    };
    const run = async (
      event: Pipeline["event"],
      branch: string,
      passes: boolean,
      postsPlan = false,
    ): Promise<string> => {
      const { passed, log } = await LOCAL_RUNNERS[kind]({
        ...settings,
        event,
        postsPlan,
        clone: host.clone(`--branch=${branch}`),
      });
      expect(passed, log).toBe(passes);
      return log;
    };

    // This undoes a change without the mark of a revert, as a squash with another title does.
    await ship(replicas(3));
    const branch = host.open(replicas(2));
    await run("pull_request", branch, true);
    const built = readFileSync(builds, "utf8");
    await run("pull_request", branch, true);
    expect(readFileSync(builds, "utf8"), "the second check uses the cache").toBe(built);
    await run("pull_request", branch, true, true);
    const builtByChecks = readFileSync(builds, "utf8");
    host.merge(branch);
    await run("push", "main", true);
    expect(readFileSync(builds, "utf8"), "a job with a key does not").not.toBe(builtByChecks);
    expect([versionIn(), ...comments.map(({ body }) => body)]).toEqual([
      "1.4.4",
      expect.stringContaining("/spec/replicas: 3 -> 2"),
      expect.stringContaining("The merge has started no rollback"),
    ]);

    // No pipeline runs for this merge. The schedule signs the label, and fails because it has no hub.
    host.merge(host.open((clone) => clone.edit("sites/s-1.yaml", "staging", "lab")));
    expect(await run("schedule", "main", false)).toContain("the sites may lack a part of main");
    expect(JSON.parse(fleet.pushed("main", "sites/s-1.json")).labels).toEqual({ env: "lab" });
  },
);
