import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { decryptEntry } from "../../../cli/features/secrets/entry-content.ts";
import { VALUES_PATH, type ValuesFile } from "../../../cli/features/secrets/values-file.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { openValue } from "../../../shared/crypto/sealed-value.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { memberOf, reportOf, withReport } from "../../hub/rollout/samples.ts";
import { boxOf } from "../../support/fleet.ts";
import { ADA } from "../release/release-fleet.ts";
import { operator, SET, secretFleet } from "./secret-fleet.ts";

const GET = ["secret", "get", "pos", "DB_PASSWORD"];
const KEYS = ".config/skerry/fleets/demo/keys";

test("a value of a stolen site is listed as long as any site has it, however it was set @long", async () => {
  const { fleet, ada } = await secretFleet();
  const stillSet = async () => (await ada.run(["secret", "ls", "--site", "s-2"])).out.split("\n").at(-1);
  await ada.ok([...SET, ...ADA], "from-vault");
  await ada.ok(["site", "retire", "s-2", "--reason", "stolen", "--push", ...ADA]);
  const before = fleet.refs();
  expect(await ada.ok([...SET, ...ADA], "from-vault")).toContain("nothing is new");
  expect([fleet.refs(), await stillSet()]).toEqual([before, expect.stringMatching(/yes, at 2 other sites$/)]);

  await fleet.write("../list.csv", "site,value\ns-1,new\ns-03,meant-for-s-3\n");
  expect(await ada.ok([...SET, "--from", "../list.csv", ...ADA])).toContain(
    "keep their old value of pos/DB_PASSWORD: s-3",
  );
  await ada.ok([...SET, "--no-return", ...ADA], "new");
  expect(await stillSet()).toMatch(/ no$/);
  await ada.ok([...SET, "-l", "region=north", ...ADA], "from-vault");
  expect(await stillSet()).toMatch(/yes, at 1 other site$/);
  expect(await operator(fleet, "bob").ok(["secret", "ls", "--site", "s-2"])).toContain("you cannot decrypt all");
});

test("after `secret key --replace`, neither a stolen nor a lost key opens a new value", async () => {
  const { fleet, ada, values } = await secretFleet();
  const keyFile = join(fleet.base, "home-ada", KEYS, "secrets.age");
  const opens = (key: string): string[] =>
    (JSON.parse(fleet.pushed("main", VALUES_PATH)) as ValuesFile).entries.flatMap((entry) => {
      try {
        return decryptEntry(entry, [parseAgeIdentity(key)]).value ?? [];
      } catch {
        return [];
      }
    });
  await ada.ok([...SET, ...ADA], "first");
  const stolen = readFileSync(keyFile, "utf8");
  expect(opens(stolen)).toEqual(["first"]);
  cpSync(join(fleet.base, "home-ada"), join(fleet.base, "home-thief"), { recursive: true });
  expect(await ada.ok(["secret", "key", "--replace", ...ADA])).toContain("rotate them:\n  pos/DB_PASSWORD");
  expect([opens(stolen), (await ada.run([...GET, "--site", "s-1"])).out]).toEqual([[], "first"]);
  expect(await ada.ok(["secret", "ls"])).toContain("rotate it: known to old-key-of-");
  expect(await operator(fleet, "thief").refused(GET)).toContain("ask for access");

  // The new key is lost, and the backup has the stolen one.
  const lost = readFileSync(keyFile, "utf8");
  writeFileSync(keyFile, stolen);
  expect(await ada.ok(["secret", "key", "--replace", ...ADA])).toContain("you cannot decrypt pos/DB_PASSWORD");
  await ada.ok(["secret", "sign", ...ADA]);
  expect(values()).toEqual(["first", "first", "first"]);
  await ada.ok([...SET, ...ADA], "second");
  expect([values()[0], opens(stolen), opens(lost)]).toEqual(["second", [], []]);
  expect(opens(readFileSync(keyFile, "utf8"))).toEqual(["second"]);
  expect(await ada.ok(["secret", "ls"])).not.toContain("rotate it");
});

test("a database and its client get the same random value, also at a later site", async () => {
  const { fleet, ada, values, recordOf } = await secretFleet();
  const ofDatabase = (site: string): string | null => {
    const sealed = sealedValuesOf(recordOf(site), "db")["PASSWORD"]?.sealed;
    return sealed === undefined ? null : openValue(sealed, { site, bundle: "db", name: "PASSWORD" }, boxOf(site));
  };
  const addDatabase = async (site: string): Promise<void> => {
    await fleet.write(`sites/${site}.yaml`, fleet.read(`sites/${site}.yaml`).replace(/\[ ?pos ?\]/, "[pos, db]"));
    await ada.ok(["site", "sign", `sites/${site}.yaml`, ...ADA]);
    fleet.commit("a database");
  };
  await addDatabase("s-1");
  await ada.ok([...SET, "--random", "--also", "db/PASSWORD", ...ADA]);
  await addDatabase("s-2");
  await ada.ok(["secret", "sign", ...ADA]);
  expect(["s-1", "s-2", "s-3"].map(ofDatabase)).toEqual([values()[0], values()[1], null]);
  expect(new Set(values()).size).toBe(3);
  const before = values();
  expect(await ada.refused([...SET, "--random", ...ADA])).toMatch(
    /--also db\/PASSWORD.*--accept split-secret:db\/PASSWORD/s,
  );
  expect(values()).toEqual(before);
  await ada.ok([...SET, "--random", "--accept", "split-secret:db/PASSWORD", ...ADA]);
  expect([ofDatabase("s-1"), values()[0] === before[0]]).toEqual([before[0], false]);
  for (const only of [["PASSWORD"], ["db"], ["db/PASSWORD", "--site", "s-1"]]) {
    expect((await ada.ok(["get", "secret", ...only])).match(/\w*PASSWORD(?= {2})/g)).toEqual(["PASSWORD"]);
  }
  expect(await ada.refused(["get", "secret", "PIN"])).toContain("no secret variable matches PIN");
});

test("after a reverted rotation, the values that the sites run can be read, and signed again @long", async () => {
  const { fleet, values, recordOf } = await secretFleet();
  const hub = rollingHub();
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const ada = operator(fleet, "ada", { SKERRY_HUB: url });
  const run = (...records: number[]): void => {
    const members = records.map((record, at) =>
      withReport(memberOf(`s-${at + 1}`, {}, { record: 4 }), reportOf({ record }, undefined), 0),
    );
    hub.show({ members, runs: [] });
  };
  const running = async () => [...(await ada.ok([...GET, "--running"])).matchAll(/"(.*)"/g)].map(([, value]) => value);
  await ada.ok([...SET, "--random", ...ADA]);
  const [good, sealed] = [values(), sealedValuesOf(recordOf("s-1"), "pos")];
  await ada.ok([...SET, ...ADA], "rejected");
  run(2, 2, 3);
  expect(await running()).toEqual([good[0], good[1], "rejected"]);
  expect(await ada.ok(["secret", "revert", "pos", ...ADA])).toMatch(/run other values.*: s-3/);
  expect([values(), sealedValuesOf(recordOf("s-1"), "pos")]).toEqual([good, sealed]);
  const before = fleet.refs();
  await ada.ok(["secret", "revert", "pos", ...ADA]);
  expect(fleet.refs()).toBe(before);

  await ada.ok([...SET, "--no-return", ...ADA], "after a leak");
  expect(await ada.refused(["secret", "revert", "pos", ...ADA])).toContain("was set with --no-return");
});

test("the Secrets of the manual need no bundle.yaml: the first release declares their variables", async () => {
  const { fleet, ada } = await secretFleet();
  const page = readFileSync(join(import.meta.dirname, "../../../docs/bundles/secrets.md"), "utf8");
  for (const [text, file = ""] of page.matchAll(/^# (bundles\/pos\/manifests\/\S+)\n[^`]+/gm)) {
    await fleet.write(file, text);
  }
  rmSync(join(fleet.folder, "bundles/pos/bundle.yaml"));
  const names = ["DB_PASSWORD", "REGISTRY_AUTH", "TLS_CERT", "TLS_KEY"];
  const refusal = await ada.refused(["release", "pos", ...ADA]);
  for (const name of names) {
    expect(refusal).toContain(`run \`skerry secret set pos ${name}\``);
    await ada.ok(["secret", "set", "pos", name, "--random", ...ADA]);
  }
  await ada.ok(["release", "pos", ...ADA]);
  expect(fleet.newest().secretVariables?.toSorted()).toEqual(names);
});

test("a new value names each site once, with the rollout that selects it", async () => {
  const { fleet, ada } = await secretFleet();
  for (const region of ["north", "south", "west"]) {
    const rollout = `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: { region: ${region} }\nwaves: []\n`;
    await fleet.write(`rollouts/pos-${region}.yaml`, rollout);
  }
  fleet.commit("regions");
  fleet.git("push", "--quiet");
  expect((await ada.ok([...SET, "--random", ...ADA])).match(/gets other secret values .*/g)).toEqual([
    expect.stringMatching(/ at s-3 with .* start pos-north /),
    expect.stringMatching(/ at s-1, s-2 with .* start pos-south /),
  ]);
});

test("a new value leaves a draft as Windows has saved it, and takes it for no edit", async () => {
  const { fleet, ada } = await secretFleet();
  const draft = `\u{feff}${fleet.read("sites/s-1.yaml").replaceAll("\n", "\r\n")}`;
  await fleet.write("sites/s-1.yaml", draft);
  fleet.commit("Notepad");
  fleet.git("push", "--quiet");
  expect(await ada.ok([...SET, "--random", ...ADA])).not.toContain("committed edits");
  expect(fleet.read("sites/s-1.yaml")).toBe(draft);
});
