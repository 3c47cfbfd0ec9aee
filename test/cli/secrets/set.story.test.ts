import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse as parseCsv } from "csv-parse/sync";
import { expect, onTestFinished, test, vi } from "vitest";
import { parse as parseYaml } from "yaml";
import { recordFloor } from "../../../shared/contract/documents/site-secrets.ts";
import { boxOf } from "../../support/fleet.ts";
import { BUNDLE_YAML, ROOT_YAML } from "../fleet-fixture.ts";
import { ADA, BOB } from "../release/release-fleet.ts";
import { operator, SET, secretFleet } from "./secret-fleet.ts";

test("one command sets a value for all sites, a selector, a list, or a random one for each", async () => {
  const { fleet, ada, values, valueAt, recordOf } = await secretFleet();
  expect(await ada.ok([...SET, ...ADA], "for all\n")).toContain("back it up");
  expect(statSync(join(fleet.base, "home-ada/.config/skerry/fleets/demo/keys/secrets.age")).mode & 0o077).toBe(0);
  expect(values()).toEqual(["for all", "for all", "for all"]);
  expect(() => valueAt("s-1", boxOf("s-2"))).toThrow("encrypted for other keys");

  await ada.ok([...SET, "-l", "region=north", ...ADA], "two\nlines\n");
  expect([values(), recordOf("s-1").number]).toEqual([["for all", "for all", "two\nlines\n"], 2]);

  await fleet.write(
    "../list.csv",
    `\u{feff}Site;Name;db_password\r\ns-1;One;"'1  ä;""x"\r\ns-3;Three;=007\r\ns-9;;x\r\n`,
  );
  expect(await ada.ok([...SET, "--from", "../list.csv", ...ADA])).toContain("left out: s-9");
  expect(values()).toEqual([`'1  ä;"x`, "for all", "=007"]);

  await ada.ok([...SET, "--random", ...ADA]);
  const random = values();
  expect([new Set(random).size, random.join("")]).toEqual([3, expect.stringMatching(/^[A-Za-z0-9]{96}$/)]);
  expect((await ada.run(["secret", "get", "pos", "DB_PASSWORD"])).out).toBe(
    ["site,DB_PASSWORD", ...random.map((value, index) => `s-${index + 1},"${value}"`)].join("\n"),
  );
  await ada.ok([...SET, "--random", "--site", "s-2", ...ADA]);
  expect(values().map((value, index) => value === random[index])).toEqual([true, false, true]);
  expect((await ada.run(["secret", "get", "pos", "DB_PASSWORD", "--site", "s-2"])).out).toBe(valueAt("s-2"));

  await ada.ok(["secret", "unset", "pos", "DB_PASSWORD", ...ADA]);
  expect([values(), fleet.git("status", "--porcelain")]).toEqual([[null, null, null], ""]);
});

test("secret get prints the exact values in each format", async () => {
  const { ada } = await secretFleet();
  const value = '=007,\t"x"\nsecond line\n';
  await ada.ok([...SET, ...ADA], value);
  const get = async (...options: string[]) => (await ada.run(["secret", "get", "pos", "DB_PASSWORD", ...options])).out;
  expect(JSON.parse(await get("-o", "json"))).toEqual(["s-1", "s-2", "s-3"].map((site) => ({ site, value })));
  expect(parseYaml(await get("-o", "yaml", "--site", "s-2"))).toEqual([{ site: "s-2", value }]);
  expect(parseCsv(await get("-o", "csv", "--site", "s-2"), { columns: true })).toEqual([
    { site: "s-2", DB_PASSWORD: value },
  ]);
  expect(`${await get("-o", "wide", "--site", "s-2")}\n`).toBe(value);
});

test("no plaintext gets into Git, a mirror, the output or the arguments of a process", async () => {
  const { fleet, ada, values } = await secretFleet();
  const [bin, calls] = [join(fleet.base, "bin"), join(fleet.base, "calls")];
  mkdirSync(bin);
  const git = execFileSync("sh", ["-c", "command -v git"]).toString().trim();
  writeFileSync(join(bin, "git"), `#!/bin/sh\necho "$@" >>${calls}\nexec ${git} "$@"\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${bin}:${process.env["PATH"]}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await fleet.write("../list.csv", "site,value\ns-1,listed-password\n");
  const output = [
    await ada.ok([...SET, "--random", ...ADA]),
    await ada.ok([...SET, "--site", "s-2", ...ADA], "typed-password"),
    await ada.ok([...SET, "--from", "../list.csv", ...ADA]),
    await ada.ok(["release", "pos", "--to", "../mirror", ...ADA]),
    await ada.ok(["bundle", "render", "pos@1.4.2", "--site", "s-2"]),
    await ada.ok(["secret", "ls", "-o", "json"]),
    await ada.refused([...SET, "typed-password", ...ADA]),
    await ada.refused(["secret", "set", "pos", "DB_PASSWORD=typed-password", ...ADA]),
  ];
  for (const list of ['site,value\ns-1,"listed-password', "site,value\nlisted-password,s-1\n", "s-1,listed-password"]) {
    await fleet.write("../list.csv", list);
    output.push(await ada.refused([...SET, "--from", "../list.csv", ...ADA]));
  }
  expect(fleet.newest().minAgent).toBe("0.4.0");
  expect(output[4]).toMatch(/"password":"sealed:[0-9a-f]{16}"/);
  expect(readFileSync(calls, "utf8")).toContain("push");
  const files = [join(fleet.base, "mirror"), fleet.folder].flatMap((folder) =>
    readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile()),
  );
  const everything = Buffer.concat([
    Buffer.from(output.join("\n")),
    readFileSync(calls),
    execFileSync(git, ["-C", fleet.origin, "cat-file", "--batch-all-objects", "--batch"]),
    ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))),
  ]).toString("latin1");
  const plaintexts = values().flatMap((value) => [`${value}`, Buffer.from(`${value}`).toString("base64")]);
  expect([plaintexts[0], plaintexts[2]]).toEqual(["listed-password", "typed-password"]);
  expect(plaintexts.filter((text) => everything.includes(text))).toEqual([]);
});

test("mistakes are refused before anything is signed", async () => {
  const { fleet, ada } = await secretFleet();
  expect(await ada.refused(["secret", "set", "pos", "DB_PASWORD", "--random", ...ADA])).toContain("no secret variable");
  expect(await ada.refused([...SET, ...ADA], "\n")).toContain("the value is empty");
  expect(await ada.refused([...SET, ...ADA], "x".repeat(11_599))).toContain("more than 11600 bytes");
  expect(await ada.refused([...SET, "--random", "-l", "region=west", ...ADA])).toContain("selects no site");
  expect(await ada.refused([...SET, "--random", "--site", "s-9", ...ADA])).toContain("no site s-9");
  await fleet.write("../list.csv", "site,value\ns-1,a,b\ns-2,\ns-3,#N/A\ns-3,x\n");
  expect((await ada.refused([...SET, "--from", "../list.csv", ...ADA])).match(/list\.csv:\d/g)).toHaveLength(4);
  const before = fleet.refs();
  await ada.ok([...SET, "--random", "--dry-run"]);
  expect([fleet.refs(), fleet.git("status", "--porcelain")]).toEqual([before, ""]);
  expect(readdirSync(fleet.base)).not.toContain("home-ada");
});

test("values may fill a record, and a change that would overfill it is refused @long", async () => {
  const { fleet, ada, recordOf, valueAt } = await secretFleet();
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}secretVariables: [DB_PASSWORD, A, B, C]\n`);
  fleet.commit("more variables");
  const value = "x".repeat(11_598);
  for (const name of ["A", "B", "DB_PASSWORD"])
    await ada.ok(["secret", "set", "pos", name, "--site", "s-1", ...ADA], value);
  expect(valueAt("s-1")).toBe(value);
  const refusal = /there is room for only 63488 \(sites\/s-1\.json\).*secret unset/;
  const setLast = ["secret", "set", "pos", "C", "--site", "s-1", ...ADA];
  expect(await ada.refused(setLast, value)).toMatch(refusal);
  await ada.ok(setLast, value.slice(0, 7000));
  expect(JSON.stringify(recordOf("s-1")).length).toBeGreaterThan(60_000);
  const labels = Array.from({ length: 30 }, (_, index) => `${"k".repeat(60)}${index}=${"v".repeat(60)}`);
  expect(await ada.refused(["site", "label", "s-1", ...labels, ...ADA])).toMatch(refusal);
  expect(fleet.git("status", "--porcelain")).toBe("");
});

test("values follow the labels, and stay through other changes of a record", async () => {
  const { fleet, ada, values, recordOf } = await secretFleet();
  const pem = `${"-----A KEY-----\n".repeat(300)}`;
  await fleet.write("../key.pem", pem);
  await ada.ok([...SET, "-l", "region=south", ...ADA], "south");
  await ada.ok([...SET, "-l", "region=north", "--from-file", "../key.pem", ...ADA]);
  const bob = operator(fleet, "bob");
  await bob.ok(["site", "label", "s-1", "floor=2", ...ADA]);
  expect(await bob.refused(["site", "label", "s-1", "region=north", ...ADA])).toContain("ask for access");
  await ada.ok(["site", "label", "s-1", "region=north", ...ADA]);
  await ada.ok(["site", "label", "s-2", "region=west", ...ADA]);
  expect(values()).toEqual([pem, null, pem]);
  expect(await ada.refused(["release", "pos", "--dry-run"])).toContain("DB_PASSWORD has no value at s-2, so");

  await fleet.write("sites/s-3.yaml", `${fleet.read("sites/s-3.yaml")}displayName: Harbour\n`);
  await bob.ok(["site", "sign", "sites/s-3.yaml", ...ADA]);
  await bob.ok(["publish"]);
  expect([values()[2], recordOf("s-3").number]).toEqual([pem, 3]);
  expect(fleet.read("sites/s-1.yaml")).not.toContain("skerry-secrets");
});

test("after a theft, one command names the secrets of the site, and a rotation sets a floor @long", async () => {
  const { ada, values, recordOf } = await secretFleet();
  const stolen = async () => (await ada.run(["secret", "ls", "--site", "s-1"])).out.split("\n").at(-1);
  await ada.ok([...SET, "-l", "region=south", ...ADA], "leaked");
  await ada.ok([...SET, "-l", "region=north", ...ADA], "safe");
  await ada.ok(["site", "label", "s-1", "region=west", ...ADA]);
  await ada.ok(["site", "retire", "s-1", "--reason", "stolen", ...ADA]);
  expect(await stolen()).toMatch(/^pos +DB_PASSWORD +yes, at 1 other site$/);
  await ada.ok([...SET, "-l", "region in (south,west)", "--no-return", ...ADA], "new");
  expect([values(), await stolen()]).toEqual([[null, "new", "safe"], expect.stringMatching(/ no$/)]);
  const { number } = recordOf("s-2");
  await ada.ok([...SET, "--random", ...ADA]);
  expect([recordFloor(recordOf("s-2"), "pos"), recordFloor(recordOf("s-3"), "pos")]).toEqual([number, 0]);
});

test("a second operator gets access, and its end names the values to rotate @long", async () => {
  const { fleet, ada, values, recordOf } = await secretFleet();
  const bob = operator(fleet, "bob");
  const get = ["secret", "get", "pos", "DB_PASSWORD", "--site", "s-3"];
  await ada.ok([...SET, ...ADA], "first");
  const grant = await bob.grant();
  expect(await bob.refused([...grant, ...ADA])).toContain("ask for access");
  await ada.ok([...grant, ...ADA]);
  expect([(await bob.run(get)).out, recordOf("s-1").number]).toEqual(["first", 2]);
  await bob.ok([...SET, "-l", "region=north", ...ADA], "of bob");
  expect([values(), (await ada.run(get)).out]).toEqual([["first", "first", "of bob"], "of bob"]);

  expect(await ada.ok(["secret", "revoke", "bob", ...ADA])).toContain(
    "rotate them:\n  pos/DB_PASSWORD: one value for all sites\n  pos/DB_PASSWORD: one value for all sites with region=north",
  );
  expect(await bob.refused(get)).toContain("ask for access");
  expect(await ada.ok(["secret", "ls"])).toContain("rotate it: known to bob");
  await ada.ok([...SET, "--random", ...ADA]);
  expect(await ada.ok(["secret", "ls"])).not.toContain("bob");

  // As after the loss of all keys.
  await bob.ok(["secret", "unset", "pos", "DB_PASSWORD", ...ADA]);
  await bob.ok([...grant, ...ADA]);
  await bob.ok([...SET, ...ADA], "again");
  expect(values()).toEqual(["again", "again", "again"]);
});

test("with a threshold of 2, the second signer comes to the same records", async () => {
  const root = ROOT_YAML.replace("keys: [ada], threshold: 1", "keys: [ada, bob], threshold: 2");
  const { fleet, ada, values } = await secretFleet(root, [ADA, BOB]);
  const bob = operator(fleet, "bob");
  await ada.ok([...(await ada.grant()), ...ADA, ...BOB]);
  await ada.ok([...(await bob.grant()), ...ADA, ...BOB]);
  expect((await ada.run([...SET, ...ADA], "of both")).err).toContain("bob runs `git pull`, then `skerry secret sign`");
  expect(values()).toEqual([null, null, null]);
  expect(await ada.refused(["site", "label", "s-1", "a=b", ...ADA])).toContain("has 1 of 2 required signatures");
  await bob.ok(["secret", "sign", ...BOB]);
  expect(values()).toEqual(["of both", "of both", "of both"]);
});

test("`secret sign` completes a rotation whose push has failed @long", async () => {
  const { fleet, ada, values, recordOf } = await secretFleet();
  await ada.ok([...SET, ...ADA], "old");
  fleet.git("remote", "set-url", "--push", "origin", join(fleet.base, "missing"));
  await ada.refused([...SET, "--no-return", ...ADA], "new");
  fleet.git("remote", "set-url", "--push", "origin", fleet.origin);
  await ada.ok(["secret", "sign", ...ADA]);
  expect([values(), recordOf("s-1").number, recordFloor(recordOf("s-1"), "pos")]).toEqual([
    ["new", "new", "new"],
    3,
    3,
  ]);
});
