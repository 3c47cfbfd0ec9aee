import { expect, test } from "vitest";
import { readEarlierRecords } from "../../../agent/features/adopt/earlier-records.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { packSignedDocument } from "../../../shared/source/mirror-layout.ts";
import { keys, signedSite, siteDocument, trustedRoot } from "../../support/fleet.ts";
import { writeMirrorFile } from "../../support/oci-image.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

/** The drive's assignment names record 2, and the site's newest record is 3. */
async function numbersFrom(document: SignedDocument, newest: Partial<SiteRecord> = {}): Promise<number[]> {
  const folder = temporaryFile("drive");
  writeMirrorFile(folder, "assignments/s-1.record-2.zst", packSignedDocument(document));
  const assignment = { items: [], bundles: [{ bundle: "pos", record: 2, stopped: [] }] };
  const records = await readEarlierRecords(folder, assignment, siteDocument({ number: 3, ...newest }), trustedRoot());
  return records.map(({ number }) => number);
}

test("a site takes the earlier record that the assignment names, and no other", async () => {
  expect(await numbersFrom(signedSite({ number: 2 }))).toEqual([2]);
  expect(await numbersFrom(signedSite({ number: 1 }))).toEqual([]);
});

test("it takes none that `--no-return` forbids, or that was for another machine", async () => {
  const values = withSecrets({}, { number: 1, bundles: { pos: { floor: 3, values: {} } } });
  expect(await numbersFrom(signedSite({ number: 2 }), { values })).toEqual([]);
  expect(await numbersFrom(signedSite({ number: 2, box: `age1${"q".repeat(58)}` }))).toEqual([]);
});

test.for([
  ["another key has signed", signedSite({ number: 2 }, keys.stranger)],
  ["is for another site", signedSite({ number: 2, id: "s-2" })],
] as const)("it refuses a record that %s", async ([, document]) => {
  await expect(numbersFrom(document)).rejects.toMatchObject({ fix: expect.stringContaining("drive write") });
});
