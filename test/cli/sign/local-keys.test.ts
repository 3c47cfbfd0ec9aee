import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { fakePath } from "../build/fake-path.ts";
import { type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture();
});
afterEach(() => fleet.remove());

/** `kept`: by name in the private folder, whose key it is. */
async function signSite(kept: Record<string, string>): Promise<{ code: number; text: string }> {
  const folder = join(fleet.base, ".config/skerry/fleets/demo/keys");
  mkdirSync(folder, { recursive: true });
  for (const [name, owner] of Object.entries(kept)) copyFileSync(join(fleet.base, owner), join(folder, name));
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const environment = { folder: fleet.folder, now: 0, env: { HOME: fleet.base }, print, printError: print };
  return { code: await runSkerry(["site", "sign", "../site.yaml"], environment), text: lines.join("\n") };
}

test("without --key, a command signs with the local key of the role, and with no other", async () => {
  const text = join(fleet.folder, "sites/s-0017.json.ada.sig");
  expect(await signSite({ ada: "ada", bob: "bob" })).toEqual({ code: 0, text });
});

test.each([{ bob: "bob" }, { ada: "eve" }])("with the keys %o it names the key, and writes nothing", async (kept) => {
  const { code, text } = await signSite(kept as Record<string, string>);
  expect(code).toBe(2);
  expect(text).toMatch(/this needs the key ada.*--key/s);
  expect(text).toContain("fleets/demo/keys");
  expect(fleet.git("status", "--porcelain")).toBe("");
});

test("a local key with a passphrase is chosen, and needs ssh-keygen", async () => {
  execFileSync("ssh-keygen", ["-q", "-p", "-a", "1", "-P", "", "-N", "secret words", "-f", join(fleet.base, "ada")]);
  onTestFinished(() => void vi.unstubAllEnvs());
  await fakePath(fleet.base);
  expect(await signSite({ ada: "ada" })).toEqual({
    code: 1,
    text: expect.stringMatching(/^key: this key needs ssh-keygen, which cannot be started \(.*keys\/ada\)$/),
  });
});
