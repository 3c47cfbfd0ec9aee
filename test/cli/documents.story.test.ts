import { execFileSync } from "node:child_process";
import { readFile, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import { createAuthority } from "../lab/git/certificates.ts";
import { buildAndSign, type FleetFixture, fleetFixture, SITE_YAML } from "./fleet-fixture.ts";

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture();
});
afterEach(() => fleet.remove());

const DRAFT = `fleet: demo
keys: { ada: ada.pub, bob: bob.pub, hub: hub.pub, eve: eve.pub }
roles:
  root: { keys: [ada, bob], threshold: 2 }
  site: { keys: [ada], threshold: 1 }
  assign: { keys: [hub], threshold: 1 }
  head: { keys: [eve], threshold: 1 }
  move: { keys: [ada, bob], threshold: 1 }
head: { freshFor: 2d }
hubs: [{ url: "mqtts://hub.example.com", ca: "" }]
bundles:
  - { pattern: pos, keys: [ada, bob], threshold: 2, epoch: 1, namespaces: [shop], kinds: ["*", "*.apps"] }
`;

async function rotate(draft = DRAFT): Promise<void> {
  await fleet.write("../root.yaml", draft);
  for (const args of [
    ["rotate", "--from", "../root.yaml"],
    ...["ada", "bob"].map((key) => ["sign", "--key", `../${key}`]),
  ]) {
    expect(await fleet.skerry("root", ...args)).toMatchObject({ code: 0 });
  }
}

async function json(file: string): Promise<Record<string, unknown>> {
  return JSON.parse(await readFile(join(fleet.folder, file), "utf8"));
}

function skerryAt(time: string, ...args: string[]) {
  const [out, err]: string[][] = [[], []];
  const environment = { folder: fleet.folder, now: Date.parse(time), print: (line: string) => out?.push(line) };
  return runSkerry(args, { ...environment, printError: (line) => err?.push(line) }).then((code) => ({
    code,
    out: out ?? [],
    err: err ?? [],
  }));
}

describe("root show", () => {
  test("prints keys, roles, delegations, signers, and the digest to pin", async () => {
    await rotate();
    const { out } = await fleet.skerry("root", "show");
    const fingerprint = execFileSync("ssh-keygen", ["-l", "-f", join(fleet.base, "ada.pub")])
      .toString()
      .split(" ")[1];
    expect(out[0]).toMatch(/^root 2 of fleet demo, created 2026-11-21T08:00:00Z, sha256:[0-9a-f]{64}$/);
    expect(out[1]).toBe("signed by ada, bob");
    expect(out).toContain(`  ada  ${fingerprint}  ssh-ed25519`);
    expect(out).toContain("  root    2 of ada, bob");
    expect(out).toContain("  head    1 of eve       a head is valid for 2d");
    expect(out.find((line) => line.startsWith("  pos"))).toBe("  pos  2 of ada, bob  epoch 1, pod security baseline");
    expect(out.at(-1)).toMatch(/^root 1 sha256:[0-9a-f]{64}$/);
  });

  test("prints why the next root is not valid yet, and which keys signed it so far", async () => {
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../bob");
    await fleet.skerry("root", "sign", "--key", "../eve", "--as", "ada");
    const { code, out } = await fleet.skerry("root", "show");
    expect(code).toBe(0);
    expect(out[0]).toMatch(/^root 1 /);
    expect(out).toContain(
      "root 2 is not valid yet: threshold: 1 of 2 required signatures by role root of root 1 (root/2.json); " +
        "sign it with more of ada, bob",
    );
    expect(out).toContain("  signed so far by bob");
  });

  test("-o json prints the same as JSON", async () => {
    const { out } = await fleet.skerry("root", "show", "-o", "json");
    expect(out).toHaveLength(1);
    const view = JSON.parse(out[0] ?? "");
    expect(view).toMatchObject({ document: { number: 1 }, signedBy: ["ada", "bob"], waiting: null });
    expect(view.pinned).toBe(view.digest);
  });
});

describe("root rotate", () => {
  test.each<[string, string, string, RegExp]>([
    [
      "a single signer for the namespace of the agent",
      "namespaces: [shop]",
      "namespaces: [skerry-system]",
      /root\.yaml:12 /,
    ],
    ["a role with an unknown key", "keys: [eve], threshold", "keys: [zoe], threshold", /root\.yaml:7 \/roles\/head/],
    [
      "a threshold above the number of keys",
      "keys: [eve], threshold: 1",
      "keys: [eve], threshold: 2",
      /root\.yaml:7 \/roles\/head/,
    ],
    ["a role head without its validity", "head: { freshFor: 2d }\n", "", /root\.yaml:\d+ \/head/],
    ["another name for the fleet", "fleet: demo", "fleet: other", /must keep the fleet name demo/],
    ["a missing key file", "eve.pub", "zoe.pub", /root\.yaml:2 \/keys\/eve/],
    ["an unknown key", "epoch:", "epok:", /root\.yaml:12 /],
  ])("refuses %s with the line, and writes nothing", async (_title, from, to, where) => {
    const signed = DRAFT.includes(from)
      ? DRAFT.replace(from, to).replace(
          "keys: [ada, bob], threshold: 2, epoch",
          to.includes("skerry") ? "keys: [ada], threshold: 1, epoch" : "keys: [ada, bob], threshold: 2, epoch",
        )
      : "";
    await fleet.write("../root.yaml", signed);
    const { code, err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    expect(code).toBe(1);
    expect(err.join("\n")).toMatch(where);
    await expect(readFile(join(fleet.folder, "root/2.json"))).rejects.toThrow("ENOENT");
  });

  test("takes only the certificates of a file that also has the private key", async () => {
    const { cert, key } = createAuthority().issue(["hub.example.com"]);
    await fleet.write("../tls.pem", key + cert);
    await rotate(DRAFT.replace('ca: ""', "ca: tls.pem"));
    expect(await json("root/2.json")).toMatchObject({ hubs: [{ ca: cert }] });
    await fleet.write("../root.yaml", DRAFT.replace('ca: ""', "ca: ada.pub"));
    const { code, err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    expect([code, err.join()]).toEqual([1, expect.stringMatching(/ada\.pub has no certificate \(.*root\.yaml:10 /)]);
  });

  test("refuses a damaged certificate", async () => {
    await fleet.write("../tls.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    await fleet.write("../root.yaml", DRAFT.replace('ca: ""', "ca: tls.pem"));
    const { code, err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    expect([code, err.join()]).toEqual([1, expect.stringMatching(/^malformed: tls\.pem: .*root\.yaml:10 /)]);
  });

  test("removes the signatures if the content changes", async () => {
    await fleet.write("../root.yaml", DRAFT);
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../ada");
    await fleet.write("../root.yaml", DRAFT.replace("2d", "3d"));
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../bob");
    expect((await fleet.skerry("root", "show")).out).toContain("  signed so far by bob");
  });
});

describe("head sign", () => {
  test("lists the newest valid versions; a new head is written on the next day or after a release", async () => {
    await rotate();
    await buildAndSign(fleet, "1.4.2");
    expect((await fleet.skerry("bundle", "publish", "pos@1.4.2")).code).toBe(0);
    const sign = (time: string) => skerryAt(time, "head", "sign", "--key", "../eve");
    expect(await sign("2026-11-21T09:00:00Z")).toMatchObject({
      code: 0,
      out: ["head 1 of 2026-11-21T09:00:00Z: root 2, pos 1.1", expect.stringMatching(/head\.json\.eve\.sig$/)],
    });
    await sign("2026-11-21T23:00:00Z");
    expect(await json("head.json")).toMatchObject({
      number: 1,
      createdAt: "2026-11-21T09:00:00Z",
      newest: { pos: [1, 1] },
    });
    await sign("2026-11-22T00:05:00Z");
    expect(await json("head.json")).toMatchObject({ number: 2, createdAt: "2026-11-22T00:05:00Z" });
    expect((await fleet.skerry("publish")).out).toEqual(["published trust"]);
  });

  test("continues from the published number in a fresh checkout", async () => {
    await rotate();
    await skerryAt("2026-11-21T09:00:00Z", "head", "sign", "--key", "../eve");
    await skerryAt("2026-11-22T09:00:00Z", "head", "sign", "--key", "../eve");
    await fleet.skerry("publish");
    for (const file of ["head.json", "head.json.eve.sig"]) await rm(join(fleet.folder, file));
    await skerryAt("2026-11-23T09:00:00Z", "head", "sign", "--key", "../eve");
    expect(await json("head.json")).toMatchObject({ number: 3 });
  });

  test("keeps a head of the same day that is newer than the published head", async () => {
    await rotate();
    await skerryAt("2026-11-21T09:00:00Z", "head", "sign", "--key", "../eve");
    await fleet.skerry("publish");
    for (const hour of ["09", "10"]) await skerryAt(`2026-11-22T${hour}:00:00Z`, "head", "sign", "--key", "../eve");
    expect(await json("head.json")).toMatchObject({ number: 2, createdAt: "2026-11-22T09:00:00Z" });
  });

  test("leaves out a bundle whose signers the root has replaced", async () => {
    await buildAndSign(fleet, "1.4.2");
    await fleet.skerry("bundle", "publish", "pos@1.4.2");
    await rotate(DRAFT.replace("pos, keys: [ada, bob]", "pos, keys: [ada, eve]"));
    const { err } = await fleet.skerry("head", "sign", "--key", "../eve");
    expect([err, (await json("head.json"))["newest"]]).toEqual([[expect.stringMatching(/^left out: pos@1.4.2/)], {}]);
  });

  test("leaves out versions without valid signatures", async () => {
    await rotate();
    await buildAndSign(fleet, "1.4.2");
    await fleet.skerry("bundle", "publish", "pos@1.4.2");
    const clone = join(fleet.base, "thief");
    const git = (...args: string[]) =>
      execFileSync("git", ["-C", clone, "-c", "user.name=t", "-c", "user.email=t@example.com", ...args]);
    execFileSync("git", ["clone", "--quiet", "--branch", "bundles/pos", fleet.origin, clone]);
    const forged = (await readFile(join(clone, "bundle.json"), "utf8"))
      .replace('"seq":1', '"seq":99')
      .replace('"version":"1.4.2"', '"version":"9.9.9"');
    await fleet.write("../thief/bundle.json", forged);
    git("commit", "--quiet", "--all", "-m", "9.9.9");
    git("push", "--quiet", "origin", "HEAD:bundles/pos");
    const { code, err } = await skerryAt("2026-11-21T09:00:00Z", "head", "sign", "--key", "../eve");
    expect(code).toBe(0);
    expect(err).toEqual([expect.stringMatching(/^left out: pos@9\.9\.9: signature: /)]);
    expect(await json("head.json")).toMatchObject({ newest: { pos: [1, 1] } });
  });

  test("fails if the root has no such role", async () => {
    const { code, err } = await fleet.skerry("head", "sign", "--key", "../eve");
    expect(code).toBe(1);
    expect(err).toEqual([expect.stringMatching(/^undelegated: the root has no role head \(root\/1\.json\)/)]);
  });
});

describe("rollout sign", () => {
  const YAML = "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: {}\n";

  test("authorizes the present content; a second signer signs the same bytes, and a change gets the next number", async () => {
    await rotate();
    await fleet.write("rollouts/pos.yaml", YAML);
    for (const key of ["ada", "bob"]) {
      expect(await fleet.skerry("rollout", "sign", "pos", "--key", `../${key}`)).toMatchObject({
        code: 0,
        out: [expect.stringMatching(new RegExp(`rollouts/pos\\.move\\.json\\.${key}\\.sig$`))],
      });
    }
    expect(await json("rollouts/pos.move.json")).toMatchObject({ fleet: "demo", name: "pos", number: 1 });
    await fleet.write("rollouts/pos.yaml", YAML.replace("1.4.2", "1.5.0"));
    await fleet.skerry("rollout", "sign", "pos", "--key", "../ada");
    expect(await json("rollouts/pos.move.json")).toMatchObject({ number: 2 });
    await expect(readFile(join(fleet.folder, "rollouts/pos.move.json.bob.sig"))).rejects.toThrow("ENOENT");
  });

  test.each<[string, string, RegExp]>([
    ["an invalid file", `${YAML}wawes: []\n`, /^schema: unknown key "wawes".*rollouts\/pos\.yaml:5 \/wawes/],
    ["a missing file", "", /^not-found: .*rollouts\/pos\.yaml/],
  ])("refuses %s", async (_title, text, words) => {
    await rotate();
    if (text !== "") await fleet.write("rollouts/pos.yaml", text);
    const { code, err } = await fleet.skerry("rollout", "sign", "pos", "--key", "../ada");
    expect(code).toBe(1);
    expect(err.join("\n")).toMatch(words);
  });

  test("refuses a path in place of a name", async () => {
    const { code, err } = await fleet.skerry("rollout", "sign", "../pos", "--key", "../ada");
    expect([code, err]).toEqual([2, [expect.stringContaining("../pos is not the name of a rollout")]]);
  });

  test("refuses a key that has another role", async () => {
    await rotate();
    await fleet.write("rollouts/pos.yaml", YAML);
    const { code, err } = await fleet.skerry("rollout", "sign", "pos", "--key", "../eve");
    expect([code, err[0]]).toEqual([1, expect.stringMatching(/^key: the root does not allow this key to sign /)]);
  });

  test("fails if the root has no such role", async () => {
    await fleet.write("rollouts/pos.yaml", YAML);
    const { code, err } = await fleet.skerry("rollout", "sign", "pos", "--key", "../ada");
    expect(code).toBe(1);
    expect(err).toEqual([expect.stringMatching(/^undelegated: the root has no role move/)]);
  });
});

test("a site record has values, floors and `retired`; a change removes its signatures", async () => {
  const sign = (key: string) => fleet.skerry("site", "sign", "../site.yaml", "--key", `../${key}`);
  await sign("ada");
  await sign("bob");
  await fleet.write(
    "../site.yaml",
    `${SITE_YAML}values: { pos: { TILLS: 3 } }\nfloors: { pos: [1, 4] }\nretired: true\n`,
  );
  expect(await sign("ada")).toMatchObject({ code: 0 });
  expect(await json("sites/s-0017.json")).toMatchObject({
    number: 2,
    values: { pos: { TILLS: 3 } },
    floors: { pos: [1, 4] },
    retired: true,
  });
  await expect(readFile(join(fleet.folder, "sites/s-0017.json.bob.sig"))).rejects.toThrow("ENOENT");
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada", "--number", "9001");
  expect(await json("sites/s-0017.json")).toMatchObject({ number: 9001, retired: true });
  expect((await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada", "--number", "ten")).code).toBe(2);
  await fleet.write("../site.yaml", `${SITE_YAML}retyred: true\n`);
  expect((await sign("ada")).err.join("\n")).toMatch(/site\.yaml:5 \/retyred/);
});

test.each([
  ["head.json", ["head", "sign", "--key", "../eve"]],
  ["rollouts/pos.move.json", ["rollout", "sign", "pos", "--key", "../ada"]],
  ["sites/s-0017.json", ["site", "sign", "../site.yaml", "--key", "../ada"]],
])("a damaged %s is not replaced, because its number is unknown", async (file, command) => {
  await rotate();
  await fleet.write("rollouts/pos.yaml", "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: {}\n");
  await fleet.write(file, "{}\n");
  const { code, err } = await fleet.skerry(...command);
  expect([code, err]).toEqual([1, [expect.stringMatching(`cannot read the number of .*${file}.*git checkout`)]]);
  expect(await json(file)).toEqual({});
});

describe("several site records at once", () => {
  const draft = (id: string, more = "") => fleet.write(`../${id}.yaml`, `${SITE_YAML.replace("s-0017", id)}${more}`);
  const sign = (...ids: string[]) =>
    fleet.skerry("site", "sign", ...ids.map((id) => `../${id}.yaml`), "--key", "../ada");

  test("are written and signed in the given order", async () => {
    for (const id of ["s-1", "s-2", "s-3"]) await draft(id);
    const { code, out } = await sign("s-3", "s-1", "s-2");
    expect([code, out.map((file) => basename(file))]).toEqual([
      0,
      ["s-3.json.ada.sig", "s-1.json.ada.sig", "s-2.json.ada.sig"],
    ]);
    expect(await json("sites/s-2.json")).toMatchObject({ id: "s-2", number: 1 });
  });

  test("are all refused if one is invalid, with every error", async () => {
    await draft("s-1");
    await draft("s-2", "retyred: true\n");
    await draft("s-3", "floors: 3\n");
    const { code, err } = await sign("s-1", "s-2", "s-3");
    expect([code, err]).toEqual([
      1,
      [expect.stringMatching(/s-2\.yaml:5 \/retyred/), expect.stringMatching(/s-3\.yaml:5 \/floors/)],
    ]);
    await expect(json("sites/s-1.json")).rejects.toThrow("ENOENT");
  });

  test("must not have the same site", async () => {
    await draft("s-1");
    await fleet.write("../copy.yaml", SITE_YAML.replace("s-0017", "s-1"));
    const { code, err } = await sign("s-1", "copy");
    expect([code, err]).toEqual([
      2,
      [expect.stringMatching(/^usage: two drafts have the site id s-1 \(.*copy\.yaml\)$/)],
    ]);
  });
});

describe("encodings", () => {
  const UTF_16 = (text: string) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le");

  test("a draft and keys in UTF-16 are accepted", async () => {
    await writeFile(join(fleet.base, "root.yaml"), UTF_16(DRAFT));
    const key = await readFile(join(fleet.base, "eve.pub"), "utf8");
    await writeFile(join(fleet.base, "eve.pub"), UTF_16(`# the team of eve\n${key}\n`));
    expect(await fleet.skerry("root", "rotate", "--from", "../root.yaml")).toMatchObject({ code: 0, err: [] });
    expect(await json("root/2.json")).toMatchObject({ keys: { eve: key.split(" ").slice(0, 2).join(" ") } });
  });

  test("an invalid key file is named, with the line of the draft", async () => {
    await writeFile(join(fleet.base, "root.yaml"), DRAFT.replace("eve.pub", "eve"));
    const { err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    expect(err).toEqual([
      expect.stringMatching(/^key: eve: this is a private key \(.*root\.yaml:2 \/keys\/eve\); name/),
    ]);
  });

  test("a site record in Latin-1 is refused", async () => {
    const text = `${SITE_YAML}values: { pos: { GREETING: Grüße } }\n`;
    const sign = () => fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    await writeFile(join(fleet.base, "site.yaml"), Buffer.from(text, "latin1"));
    expect(await sign()).toMatchObject({
      code: 1,
      err: [expect.stringMatching(/^malformed: the file is not UTF-8 \(.*site\.yaml:5\)/)],
    });
    await writeFile(join(fleet.base, "site.yaml"), UTF_16(text));
    expect(await sign()).toMatchObject({ code: 0 });
    expect(await json("sites/s-0017.json")).toMatchObject({ values: { pos: { GREETING: "Grüße" } } });
  });

  test("a private key with Windows line ends can sign", async () => {
    const key = await readFile(join(fleet.base, "ada"), "utf8");
    await writeFile(join(fleet.base, "ada"), key.trimEnd().replaceAll("\n", "\r\n"));
    expect(await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada")).toMatchObject({ code: 0, err: [] });
  });
});
