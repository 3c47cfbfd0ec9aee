import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { ruleFor } from "../../../cli/build/images/cosign-rules.ts";
import { runSkerry } from "../../../cli/program.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { type CosignLab, IDENTITY, ISSUER, missingProgram, startCosignLab } from "./cosign-lab.ts";
import { ADA, releaseFleet } from "./release-fleet.ts";

const KEY = { key: "cosign.pub", transparencyLog: false };
const source = (...rules: object[]) => `${BUNDLE_YAML}cosign: ${JSON.stringify(rules)}\n`;

test.each([
  ["ghcr.io/shops/*", "ghcr.io/shops/pos/till:1", true],
  ["ghcr.io/shops/*", "ghcr.io/shops-evil/till:1", false],
  ["ghcr.io/shops/till", "ghcr.io/shops/till2:1", false],
  ["docker.io/*", "nginx:1", true],
  ["docker.io/library/nginx", "nginx:1", true],
  ["nginx", "index.docker.io/library/nginx:1", true],
  ["shops/*", "docker.io/shops/till:1", true],
  ["docker.io/*", "ghcr.io/nginx:1", false],
])("a rule for %s and the image %s: %s", (images, image, applies) => {
  expect(ruleFor([{ images }], image) !== undefined).toBe(applies);
});

test.each([
  [{}, "must have one of"],
  [{ ...KEY, identity: IDENTITY, issuer: ISSUER }, "must have one of"],
  [{ identity: IDENTITY }, "must have an issuer"],
  [{ identityPattern: "shops", issuer: ISSUER }, "must begin with ^"],
  [{ key: "../cosign.pub" }, "inside the folder"],
])("the rule %j is refused", (rule, words) => {
  expect(() => readBundleSource(source(rule), "bundle.yaml")).toThrow(words);
});

describe("with the real cosign", () => {
  const undo = new Undo();
  let lab: CosignLab;
  let missing: string | undefined;
  beforeAll(async () => {
    missing = await missingProgram();
    if (missing === undefined) lab = await startCosignLab(undo);
  });
  beforeEach(({ skip }) => {
    if (missing !== undefined) skip(`${missing} is not on the PATH`);
    return () => expect(lab.refusedHosts).toEqual([]);
  });
  afterAll(() => undo.all());

  /** Its bundle runs the tag 1 of these images of the lab. */
  async function fleetWith(...names: string[]) {
    const fleet = await releaseFleet();
    const containers = names.map((name) => `        - { name: ${name}, image: "${lab.host}/${name}:1" }\n`);
    await fleet.write(
      "bundles/pos/manifests/till.yaml",
      TILL_YAML.replace(/ {8}- name: till\n.*\n/, containers.join("")),
    );
    await fleet.write("bundles/pos/cosign.pub", lab.publicKey);
    fleet.commit("Add the public key");
    const run = async (rules: object[], args: string[], env = lab.env) => {
      await fleet.write("bundles/pos/bundle.yaml", source(...rules));
      const lines: string[] = [];
      const print = (line: string) => void lines.push(line);
      const code = await runSkerry(args, { folder: fleet.folder, now: Date.now(), env, print, printError: print });
      return { code, lines };
    };
    return { ...fleet, run };
  }
  const RELEASE = ["release", "pos", ...ADA];
  const refused = (...patterns: string[]) => ({ code: 1, lines: patterns.map((each) => expect.stringMatching(each)) });

  test("more images than are verified at once are all checked", async () => {
    const names = ["app-1", "app-2", "app-3", "app-4", "app-5", "app-6"];
    const fleet = await fleetWith(...names);
    for (const name of names) await lab.push(name, "1");
    const { code, lines } = await fleet.run([KEY], RELEASE);
    expect({ code, lines: lines.toSorted() }).toEqual(
      refused(...names.map((name) => `/${name}:1@.*no signatures found`)),
    );
  });

  test("a release needs a signature of the key on each pinned digest", async () => {
    const fleet = await fleetWith("till", "scale");
    const [till, scale] = [await lab.push("till", "1"), await lab.push("scale", "1")];
    await lab.sign(scale, "other");
    const refs = fleet.refs();
    const { code, lines } = await fleet.run([KEY], RELEASE);
    expect({ code, lines: lines.toSorted() }).toEqual(
      refused(
        "^signature: .*/scale:1@sha256:.* the key cosign.pub: no matching .*bundle.yaml:6",
        "^signature: .*/till:1@sha256:.*no signatures found",
      ),
    );
    expect(fleet.refs()).toBe(refs);

    // The lock has the first digest of the till. A signature of what its tag names now does not count.
    await fleet.run([KEY], ["bundle", "lock", "bundles/pos"]);
    await lab.sign(scale, "own");
    await lab.sign(await lab.push("till", "1"), "own");
    expect(await fleet.run([KEY], [...RELEASE, "--dry-run"])).toEqual(refused(`^signature: .*${till.split("@")[1]}`));

    await lab.sign(till, "own");
    expect(await fleet.run([KEY], RELEASE)).toMatchObject({ code: 0 });
    expect(fleet.newest().images.map(({ digest }) => digest)).toEqual([scale, till].map((each) => each.split("@")[1]));
  });

  test("an attestation is no signature, and does not hide one in either format", async () => {
    const fleet = await fleetWith("oven", "fridge");
    const [oven, fridge] = [await lab.push("oven", "1"), await lab.push("fridge", "1")];
    for (const image of [oven, fridge]) await lab.attest(image);
    await lab.signInOldFormat(fridge);
    expect(await fleet.run([KEY], RELEASE)).toEqual(
      refused("^signature: .*/oven:1@.* has no signature of the key cosign.pub, only an attestation"),
    );
    await lab.sign(oven, "own");
    expect(await fleet.run([KEY], RELEASE)).toMatchObject({ code: 0 });
  });

  test("an identity must have the right name and issuer, and each image gets its first rule", async () => {
    const fleet = await fleetWith("screen", "cache");
    await lab.sign(await lab.push("screen", "1"), "identity");
    await lab.push("cache", "1");
    const rule = { images: `${lab.host}/scr*`, issuer: ISSUER, transparencyLog: false };
    const dryRun = (...rules: object[]) => fleet.run(rules, [...RELEASE, "--dry-run"]);
    const own = { ...rule, identity: IDENTITY };
    expect(await dryRun({ ...own, identity: `${IDENTITY}0` })).toEqual(refused("^signature: .*/screen:1"));
    expect(await dryRun({ ...own, issuer: "https://other.example.com" })).toEqual(refused("^signature: .*/screen:1"));
    expect(await dryRun(own, KEY)).toEqual(refused("^signature: .*/cache:1"));
    expect(await fleet.run([{ ...rule, identityPattern: "^https://ci.example.com/shops/.*$" }], RELEASE)).toEqual({
      code: 0,
      lines: expect.arrayContaining([
        expect.stringMatching("^verified .*/screen:1@sha256:"),
        expect.stringMatching("^warning: .*no rule is for .*/cache:1"),
      ]),
    });
  });

  test("a check that cannot be made stops the release, and the log is asked by default", async () => {
    const fleet = await fleetWith("pump");
    await lab.sign(await lab.push("pump", "1"), "identity");
    const refs = fleet.refs();
    const logged = { identity: IDENTITY, issuer: ISSUER };
    expect(await fleet.run([logged], RELEASE)).toEqual(refused("^(signature|unreachable): .*/pump:1"));
    expect(await fleet.run([KEY], RELEASE, {})).toEqual(refused("cosign is not on the PATH"));
    expect(await fleet.run([{ ...KEY, images: `${lab.host}/pmup` }, { key: "none.pub" }], RELEASE)).toEqual(
      refused("applies to no image", "there is no bundles/pos/none.pub"),
    );
    expect(fleet.refs()).toBe(refs);
  });

  test("the single steps do not publish an unsigned image", async () => {
    const fleet = await fleetWith("kiosk");
    const kiosk = await lab.push("kiosk", "1");
    await fleet.run([KEY], ["bundle", "lock", "bundles/pos"]);
    fleet.commit("kiosk");
    await fleet.ok("bundle", "build", "bundles/pos");
    await fleet.ok("bundle", "sign", "pos@1.4.2", ...ADA);
    const publish = ["bundle", "publish", "pos@1.4.2"];
    // The rules of the version's commit count, not those of the work tree.
    expect(await fleet.run([], publish)).toEqual(refused("^signature: .*/kiosk:1"));
    await lab.sign(kiosk, "own");
    expect(await fleet.run([KEY], publish)).toMatchObject({ code: 0 });
  });
});
