import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import { labClusters } from "../lab/demo/clusters.ts";
import { setStage } from "../lab/demo/stage.ts";
import { join1, ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { blockOf } from "../support/page-blocks.ts";

/** The commands of `docs/operate/daily-work.md`, with real programs. */

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const run = promisify(execFile);

const undo = new Undo();
afterEach(() => undo.all());

async function fleet() {
  const stage = await setStage({
    clusters: await labClusters(2, undo, { hasWatchList: true }),
    rollout: ROLLOUT,
    say: () => {},
    undo,
  });
  await join1.play(stage, () => {});
  const env = { ...process.env, SKERRY_HUB: stage.hub.url, SKERRY_TOKEN: "a-token-that-no-hub-knows" };
  const skerry = async (command: string): Promise<{ out: string; err: string }> => {
    const args = [SKERRY, ...command.split(" ")];
    const { stdout, stderr } = await run(process.execPath, args, { env, cwd: stage.fleet.dir }).catch(
      (error: { stdout: string; stderr: string }) => error,
    );
    return { out: stdout, err: stderr };
  };
  /** Runs an example of scan.md. Its `trivy` prints its arguments, and ends with `code`. */
  const scan = async (start: string, code: number): Promise<string> => {
    const programs = { skerry: `exec "${process.execPath}" "${SKERRY}" "$@"`, trivy: `echo "$@"; exit ${code}` };
    const bin = mkdtempSync(join(stage.dir, "bin-"));
    for (const [name, script] of Object.entries(programs))
      writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const options = { env: { ...env, PATH: `${bin}:${process.env["PATH"]}` }, cwd: stage.fleet.dir };
    return (await run("sh", ["-ec", blockOf("operate/scan.md", start)], options)).stdout;
  };
  return { skerry, scan };
}

/** This hub has never made a backup, and that is all that needs a person. */
const WELL = /\n2 sites: 2 healthy\n\npos /;

test("a fleet with this hub", async () => {
  const { skerry, scan } = await fleet();
  expect((await skerry("site ls")).out).toMatch(
    /^SITE .*\ns-1 +healthy +pos 1\.0\.0 +-\ns-2 +healthy +pos 1\.0\.0 +-\n$/,
  );
  // The built program loads the YAML library only for this option.
  expect((await skerry("get sites -o yaml")).out).toMatch(/^- id: s-1\n/);
  const shown = (await skerry("site show s-1")).out;
  expect(shown).toMatch(/\nobjects:\n {2}\w+ \S+ +healthy/);
  expect(shown).toMatch(/\n {2}Deployment shop\/till +healthy\n {4}Pod till-\S+ +Running, 1 of 1 ready\n/);
  expect((await skerry("fleet status")).out).toMatch(WELL);
  expect((await skerry("fleet events --site s-1")).out).toContain("committed");
  expect((await skerry("rollout history pos")).out).toContain("committed it in");
  expect((await skerry("fleet pause --reason x")).err).toMatch(/^sender: the request carries no token/);

  const image = `registry.example/till:1@sha256:${"1".repeat(64)}`;
  const scanned = (code: number) => `image --platform linux/amd64 --severity CRITICAL --exit-code ${code} ${image}\n`;
  expect([await scan("skerry bundle show", 0), await scan("for image in", 0)]).toEqual([scanned(1), scanned(10)]);
  expect(await scan("for image in", 1)).toBe(`${scanned(10)}not scanned: ${image}\n`);
  expect(await scan("for image in", 10)).toMatch(/^image .*\nSITE .*\ns-1 .*\ns-2 .*\n$/);
});
