import { expect, it, onTestFinished } from "vitest";
import { type TrustDocuments, trustFrame } from "../../hub/messages/trust-frame.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { type SoloHub, soloHub } from "../lab/solo/hub.ts";
import { keys, rootDocument, signedRoot, signedSite } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, attackedSite } from "./site.ts";

/** The Git server withholds roots and site records. The hub relays them, and cannot forge them. */

async function relay(site: AttackedSite, roots: readonly [number, SignedDocument][], record: SignedDocument | null) {
  const documents: TrustDocuments = {
    roots: roots.map(([number, document]) => ({ number, document })),
    record: record === null ? null : { number: Number.MAX_SAFE_INTEGER, document: record },
    head: null,
  };
  const frame = trustFrame({ root: 1, record: 1, head: 0 }, documents);
  if (frame === null) throw new Error("nothing to relay");
  await site.hub.raw("skerry/1/shops/s-1/down/trust", frame);
}

async function untilTrusted({ reports }: SoloHub, root: number, record: number): Promise<void> {
  await waitFor(() => expect(reports.at(-1)).toMatchObject({ root, record }));
}

/** The roots 2 to 6. Each of them replaces the root key. */
function rotations(hubs: { url: string; ca: string }[]): [number, SignedDocument][] {
  const names = ["root", "root2", "head", "move", "pos2", "stranger"] as const;
  return [2, 3, 4, 5, 6].map((number) => {
    const [before, after] = [names[number - 2] ?? "root", names[number - 1] ?? "root"];
    const roles = { ...rootDocument().roles, root: { keys: [after], threshold: 1 } };
    return [number, signedRoot({ number, roles, hubs }, { [before]: keys[before], [after]: keys[after] })];
  });
}

it("takes five roots and a record from the hub, and keeps them after a restart", async () => {
  const site = await attackedSite();
  await untilTrusted(site.hub, 1, 1);
  const roots = rotations([{ url: site.hub.url, ca: "" }]);
  await relay(site, roots, signedSite({ number: 2, root: 6 }));
  await untilTrusted(site.hub, 6, 2);
  await relay(site, roots, signedSite({ number: 2, root: 6 }));
  await site.stop();
  site.hub.reports.length = 0;
  await site.start();
  await untilTrusted(site.hub, 6, 2);
  expect(site.events("refused")).toEqual([]);
});

it("refuses a forged root, an older record and the record of another site", async () => {
  const site = await attackedSite();
  site.owner.record(signedSite({ number: 2 }));
  await untilTrusted(site.hub, 1, 2);
  const hubs = [{ url: site.hub.url, ca: "" }];
  await relay(site, [[2, signedRoot({ number: 2, hubs }, { root: keys.stranger })]], signedSite({ number: 1 }));
  await waitFor(() => expect(site.refused().toSorted()).toEqual(["record", "threshold"]));
  await relay(site, [], signedSite({ id: "s-2", number: 9 }));
  const words = expect.stringMatching(/the record is for site s-2, not s-1/);
  await waitFor(() => expect(site.events("refused")).toContainEqual(expect.objectContaining({ words })));
  await untilTrusted(site.hub, 1, 2);
});

it("connects to the new hub that a relayed root names", async () => {
  const site = await attackedSite();
  await untilTrusted(site.hub, 1, 1);
  const next = await soloHub();
  onTestFinished(() => next.close());
  await relay(site, [[2, signedRoot({ number: 2, hubs: [{ url: next.url, ca: "" }] })]], null);
  await untilTrusted(next, 2, 1);
});
