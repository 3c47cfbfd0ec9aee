/** Holds what the API, the commands and the pages say about each version against the clusters. */
import { expect } from "vitest";
import type { BundleDetails } from "../../../shared/contract/api/bundle.ts";
import type { SiteView } from "../../../shared/contract/api/fleet.ts";
import type { SiteTable } from "../../../shared/contract/api/pages.ts";
import { waitFor } from "../../support/wait.ts";
import type { Shops } from "./shops.ts";

/** Without a token, a visitor sees the whole fleet. */
async function read<T>({ stage }: Shops, path: string, token?: string): Promise<T> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return (await (await fetch(stage.hub.url + path, { headers })).json()) as T;
}

/** Each version and each merge is listed with exactly the sites whose clusters hold it. */
export async function expectTrueSites(shops: Shops): Promise<void> {
  const { sites } = shops.stage;
  await waitFor(async () => {
    const tills = await Promise.all(sites.map(async (site) => ({ id: site.id, ...(await shops.till("pos", site)) })));
    const ofAll = await expectViewOf(shops, tills);
    const ofRole = await expectViewOf(shops, tills.slice(1), shops.viewerOfShops);
    expect([ofAll.isPartial, ofRole.isPartial]).toEqual([undefined, true]);
    expect(fatesOf(ofRole), "a limited role is told the same fates").toEqual(fatesOf(ofAll));
    const stable = fatesOf(ofAll).filter((fate) => fate.endsWith(" stable"));
    expect(stable.length, "a rollout has at most one stable version").toBeLessThanOrEqual(1);
    for (const [version, truth] of Map.groupBy(tills, (till) => till.version)) {
      const listed = JSON.parse(await shops.operator.must(`skerry site ls pos@${version} -o json`)) as SiteView[];
      expect([version, idsOf(listed)]).toEqual([version, idsOf(truth)]);
    }
  });
}

/** `tills` are those of the sites that the person may see. */
async function expectViewOf(
  shops: Shops,
  tills: readonly { id: string; version: string }[],
  token?: string,
): Promise<BundleDetails> {
  const details = await read<BundleDetails>(shops, "/api/v1/bundles/pos", token);
  const found = async (search: string): Promise<string[]> =>
    idsOf((await read<SiteTable>(shops, `/api/ui/sites?find=${search}`, token)).rows);
  for (const { version, sites, published } of details.versions) {
    const truth = idsOf(tills.filter((till) => till.version === version));
    expect([version, sites.first, await found(`pos@${version}`)]).toEqual([version, truth, truth]);
    // Each version is built on the one before it, so all later versions have its commit too.
    const reached = idsOf(tills.filter((till) => numberOf(till.version) >= numberOf(version ?? "")));
    expect([version, await found(`commit:${published?.source.commit}`)]).toEqual([version, reached]);
  }
  return details;
}

function idsOf(sites: readonly { id: string }[]): string[] {
  return sites.map(({ id }) => id).toSorted();
}

function fatesOf({ versions }: BundleDetails): string[] {
  return versions.flatMap(({ version, rollouts = [] }) => rollouts.map(({ state }) => `${version} ${state}`));
}

export function numberOf(version: string): number {
  return Number(version.split(".")[2]);
}

/** The API and `bundle ls` call exactly those versions after `to` reverted that a revert has named. */
export async function expectReverted(shops: Shops, named: readonly string[], to: string | null): Promise<void> {
  const { versions } = await read<BundleDetails>(shops, "/api/v1/bundles/pos");
  const listing = await shops.operator.must("skerry bundle ls pos");
  const newer = versions.slice(0, to === null ? undefined : versions.findIndex(({ version }) => version === to));
  for (const { version, rollouts = [] } of newer) {
    const line = listing.split("\n").find((each) => each.startsWith(`pos@${version} `)) ?? "";
    const isNamed = named.includes(version ?? "");
    const shown = [rollouts.some(({ state }) => state === "reverted"), line.includes("reverted in pos")];
    expect([version, ...shown]).toEqual([version, isNamed, isNamed]);
  }
}
