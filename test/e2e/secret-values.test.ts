import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, test } from "vitest";
import { type AgeIdentity, generateAgeIdentity } from "../../shared/crypto/age-key.ts";
import { openValue } from "../../shared/crypto/sealed-value.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { sealedValuesOf } from "../../shared/documents/site-secrets.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { joinStage } from "../lab/join/stage.ts";
import { releasedPrograms } from "../support/released-programs.ts";

const LONG_MS = 240_000;
const KEY = ["--key", "../keys/site"];
const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");

const undo = new Undo();
afterAll(() => undo.all(), LONG_MS);

// The hub is an old one: it reads records as strictly as the agents of its release.
test("a new and a replaced machine get their values, also through a hub of 0.2.0", { timeout: LONG_MS }, async () => {
  const stage = await joinStage(undo, { programs: releasedPrograms("0.2.0", undo) });
  const env = { ...stage.env, XDG_CONFIG_HOME: join(stage.dir, "config") };
  const skerry = (args: readonly string[], input = ""): Promise<string> => {
    const running = promisify(execFile)(process.execPath, [SKERRY, ...args], { cwd: stage.fleet.dir, env });
    running.child.stdin?.end(input);
    return running.then(
      ({ stdout }) => stdout,
      ({ code, stdout, stderr }: Record<string, string>) => `exit ${code}: ${stdout}${stderr}`,
    );
  };
  const path = join(stage.fleet.dir, "sites/s-1.json");
  const valueFor = (box: AgeIdentity) => {
    const { sealed = "" } = sealedValuesOf(JSON.parse(readFileSync(path, "utf8")) as SiteRecord, "till")["PIN"] ?? {};
    return openValue(sealed, { site: "s-1", bundle: "till", name: "PIN" }, box);
  };
  const switchOn = async (batch: string) => {
    writeFileSync(join(stage.dir, "stores.csv"), `site,serial,bundles,region\ns-1,PF-${batch},till,north\n`);
    await skerry(["join", "create", batch, "--from", "../stores.csv"]);
    const box = generateAgeIdentity();
    const machine = { ...stage.newMachine(), box: box.recipient, serial: `PF-${batch}` };
    const ask = async () => (await stage.ask(`joins/${batch}.yaml`, machine)).answer["state"];
    expect(await ask()).toBe("waiting");
    return {
      box,
      accepted: () => until("the hub accepts the record", LONG_MS, async () => (await ask()) === "accepted"),
    };
  };
  const set = ["secret", "set", "till", "PIN", ...KEY, "-l"];
  expect(await skerry([...set, "region=north"], "of the north\n")).toContain("pushed main");
  expect(await skerry([...set, "region=south"], "of the south\n")).toContain("pushed main");

  const first = await switchOn("first");
  const accept = ["site", "accept", "--batch", "first", ...KEY];
  expect(await skerry(accept)).toMatch(/^exit 3: .*s-1 would get the secrets of till\/PIN.*--with-secrets/);
  expect(await skerry([...accept, "--with-secrets"])).toContain("signed site records: 1");
  expect(valueFor(first.box)).toBe("of the north");
  await first.accepted();

  const second = await switchOn("second");
  const replace = ["site", "replace", "s-1", "--batch", "second", ...KEY];
  expect(await skerry(replace)).toMatch(/^exit 3: .*--with-secrets/);
  // An edit of the record gives the new machine no values of others.
  writeFileSync(path, readFileSync(path, "utf8").replace("north", "south"));
  expect(await skerry([...replace, "--with-secrets"])).toContain("signed site records: 1");
  expect(valueFor(second.box)).toBe("of the north");
  expect(() => valueFor(first.box)).toThrow("encrypted for other keys");
  await second.accepted();
});
