import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import type { CliContext } from "../../../cli/context.ts";
import { Progress } from "../../../cli/output/progress.ts";
import { readRootChain } from "../../../cli/sign/root-chain.ts";
import { draftContent, signSites, updateDraft } from "../../../cli/sign/sign-sites.ts";
import { ageDecrypt } from "../../../shared/crypto/age-file.ts";
import { type AgeIdentity, generateAgeIdentity, parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { noJournal } from "../../../shared/ports.ts";
import { fleetFixture, SITE_YAML } from "../fleet-fixture.ts";

test("a draft with the same meaning keeps its formatting", () => {
  const text = `${SITE_YAML}retired:    false\n`;
  expect(updateDraft(text, parse(SITE_YAML))).toBe(text);
});

test("a draft with a syntax error has no content", async () => {
  expect(await draftContent("labels: {")).toBeNull();
});

test("a group key is encrypted again only for another machine, so that a record keeps its signatures", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  const { newest } = await readRootChain(fleet.folder);
  const [north, first, second] = [generateAgeIdentity(), generateAgeIdentity(), generateAgeIdentity()];
  const context: Partial<CliContext> = { now: 0, journal: noJournal, progress: new Progress(undefined) };
  const signFor = async ({ recipient }: AgeIdentity) => {
    const draft = { ...parse(SITE_YAML), box: recipient, groups: ["north"] };
    await signSites(context as CliContext, fleet.folder, newest, [draft], {
      keyFiles: [join(fleet.base, "ada")],
      groupKeys: new Map([["north", north]]),
      secretsOf: async () => ({ number: 0, bundles: {} }),
    });
    return JSON.parse(readFileSync(join(fleet.folder, "sites/s-0017.json"), "utf8"));
  };
  const record = await signFor(first);
  expect(await signFor(first)).toEqual(record);
  const { groups } = await signFor(second);
  expect(parseAgeIdentity(ageDecrypt(groups.north, [second]).toString()).recipient).toBe(north.recipient);
});
