import type { SiteView } from "../contract/api/fleet.ts";
import type { SiteDetails } from "../contract/api/site.ts";
import { versionName } from "../texts/labels.ts";
import { siteRowOf } from "./causes.ts";
import { STATE_LABELS, shownState } from "./site-state.ts";

type Site = SiteView & Partial<Pick<SiteDetails, "record">>;
type Trait = [what: string, value: string | null | undefined];

/** A value is null if its site has nothing of this kind. */
export interface Difference {
  what: string;
  first: string | null;
  second: string | null;
}

/** What runs comes first. Names, places and the values of variables are not compared. */
export function compareSites(first: Site, second: Site): Difference[] {
  return [health, versions, settings, machines].flatMap((traitsOf) => {
    const [ofFirst, ofSecond] = [new Map(traitsOf(first)), new Map(traitsOf(second))];
    return [...new Set([...ofFirst.keys(), ...ofSecond.keys()])]
      .map((what) => ({ what, first: ofFirst.get(what) ?? null, second: ofSecond.get(what) ?? null }))
      .filter((each) => each.first !== each.second);
  });
}

/** The API names a site's own variables, but never shows their values. */
export function uncomparedText(first: Site, second: Site): string {
  return `The sites' own values are not compared. See them with \`diff sites/${first.id}.yaml sites/${second.id}.yaml\`.`;
}

/** Names a cause in a few words, such as `unhealthy objects (pos)`. */
export function causeName(found: { cause: string; bundle?: string | undefined }): string {
  return `${siteRowOf(found).label}${found.bundle === undefined ? "" : ` (${found.bundle})`}`;
}

function health(site: Site): Trait[] {
  return [
    ["state", STATE_LABELS[shownState(site)].text],
    ...(site.findings ?? []).map((finding): Trait => [causeName(finding), "yes"]),
  ];
}

function versions({ bundles }: Site): Trait[] {
  return bundles.flatMap((each): Trait[] => [
    [`bundle ${each.bundle}`, each.digest && versionName(each)],
    [`rollout's values for ${each.bundle}`, each.values?.slice(0, 8) || null],
  ]);
}

function settings({ labels: { lat: _lat, lon: _lon, ...labels }, record, owner }: Site): Trait[] {
  return [
    ...Object.entries(labels).map(([key, value]): Trait => [`label ${key}`, value]),
    ["allowed bundles", listOf(record?.bundles)],
    ...Object.entries(record?.variables ?? {}).map(
      ([bundle, names]): Trait => [`own values for ${bundle}`, listOf(names)],
    ),
    ["owner approves updates", owner?.approve ? "yes" : null],
  ];
}

function machines({ agent, root, facts, network, proxy }: Site): Trait[] {
  const ofNodes = (key: "kubernetes" | "os" | "kernel" | "architecture") =>
    listOf(facts?.nodes.map((node) => node[key]));
  return [
    ["agent", agent],
    ["root", root?.toString()],
    ["nodes", facts && String(facts.nodes.length + (facts.moreNodes ?? 0))],
    ["Kubernetes", ofNodes("kubernetes")],
    ["operating system", ofNodes("os")],
    ["kernel", ofNodes("kernel")],
    ["architecture", ofNodes("architecture")],
    ["transport", network?.transport],
    ["TLS inspected by", proxy],
  ];
}

function listOf(values: readonly string[] = []): string | null {
  return [...new Set(values)].toSorted().join(", ") || null;
}
