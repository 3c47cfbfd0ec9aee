import type { FindingView } from "../../shared/contract/api/finding.ts";
import type { SiteView } from "../../shared/contract/api/fleet.ts";
import type { SiteRow } from "../../shared/contract/api/site.ts";
import { detailOf, siteRowOf } from "../../shared/findings/causes.ts";
import { STATE_LABELS, shownState, worstFirst } from "../../shared/findings/site-state.ts";
import { groupOf } from "../../shared/findings/state-groups.ts";
import { failuresOfBrokenSite, ownFindings } from "../../shared/findings/status/entries.ts";
import { type UsualVersions, unusualBundles } from "../../shared/findings/status/unusual-bundles.ts";
import { formatCsv } from "../../shared/format-csv.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { OutputFormat } from "../../shared/output/formats.ts";
import { ownValue } from "../../shared/own-value.ts";
import { CONNECTION, versionName } from "../../shared/texts/labels.ts";
import { formatTime, type ReaderNow, withLocalTimes } from "../../shared/texts/time-text.ts";
import type { CliContext } from "../context.ts";
import { CSV_FACTS, factColumns, WIDE_FACTS } from "../output/fact-columns.ts";
import { type Cell, formatTableWithNotes } from "../output/table.ts";
import { toned } from "../output/tone.ts";

/** With `usual`, the table has only the versions that differ from these. */
export function printSites(
  context: CliContext,
  sites: readonly SiteRow[],
  format: OutputFormat | undefined,
  usual?: UsualVersions,
): void {
  if (format === "csv") context.print(formatCsv(csvRows(sites)));
  else if (format === "json" || format === "yaml") context.printData(sites);
  else if (format === "wide") context.printTable(withNames(wideRows(sites, context.now), sites));
  else {
    const rows = withNames(rowsOf(sites, context.now, usual), sites);
    for (const line of formatTableWithNotes(rows, context.terminal)) context.printAsIs(line);
  }
}

/** Inserts the display names as the second column if any site has one. */
function withNames(rows: Cell[][], sites: readonly SiteRow[]): Cell[][] {
  if (sites.every(({ displayName }) => displayName === undefined)) return rows;
  const names = ["NAME", ...sites.map(({ displayName = "-" }) => displayName)];
  return rows.map((row, index) => row.toSpliced(1, 0, names[index] ?? ""));
}

function rowsOf(sites: readonly SiteRow[], now: number, usual: UsualVersions | undefined): Cell[][] {
  const rows = sites.map((site): Cell[] => [
    site.id,
    stateCell(site),
    ...(usual ? differences(site, now, usual) : [bundlesOf(site), detailsOf(site, now) || "-"]),
  ]);
  return [["SITE", "STATE", usual ? "DIFFERS FROM THE FLEET" : "BUNDLES", "DETAILS"], ...rows];
}

/** Nearly every site waits for some wave, so only its findings are worth the space. */
function differences(site: SiteRow, now: number, usual: UsualVersions): Cell[] {
  const unusual = unusualBundles(site, usual).map(bundleText);
  const broken = failuresOfBrokenSite(site);
  const details = worstFirst(ownFindings(site))
    .filter((finding) => isWorthALine(finding) && !broken.includes(finding))
    .map((finding) => detailOf(finding, now));
  if (broken.length > 0) details.unshift(`${broken.length} bundles are not healthy`);
  return [listFirst(unusual, 1) || "-", details.join("; ") || "-"];
}

export function stateCell(site: SiteView): Cell {
  const { text, tone } = STATE_LABELS[shownState(site)];
  return toned(text, tone);
}

function wideRows(sites: readonly SiteRow[], now: number): Cell[][] {
  const facts = factColumns(WIDE_FACTS, sites);
  const rows = sites.map((site) => [
    site.id,
    stateCell(site),
    CONNECTION[site.connection] ?? site.connection,
    site.lastHeard === null ? "-" : formatTime(site.lastHeard, now),
    site.agent ?? "-",
    ...facts.map(([, cell]) => (site.facts && cell(site.facts, site)) || "-"),
    labelsOf(site) || "-",
    bundlesOf(site),
    detailsOf(site, now) || "-",
  ]);
  return [
    [
      "SITE",
      "STATE",
      "CONNECTION",
      "LAST HEARD",
      "AGENT",
      ...facts.map(([title]) => title),
      "LABELS",
      "BUNDLES",
      "DETAILS",
    ],
    ...rows,
  ];
}

/**
 * Each label and each bundle gets a column, so that a spreadsheet can filter by them. Add new
 * columns at the end, because programs read the others by position.
 */
function csvRows(sites: readonly SiteRow[]): string[][] {
  const labels = [...new Set(sites.flatMap((site) => Object.keys(site.labels)))].toSorted();
  const bundles = [...new Set(sites.flatMap((site) => site.bundles.map(({ bundle }) => bundle)))].toSorted();
  const facts = factColumns(CSV_FACTS, sites);
  const details = (["displayName", "address"] as const).filter((key) => sites.some((site) => key in site));
  const rows = sites.map((site) => [
    site.id,
    STATE_LABELS[shownState(site)].text,
    site.connection,
    site.lastHeard ?? "",
    site.agent ?? "",
    ...details.map((key) => site[key] ?? ""),
    ...labels.map((name) => ownValue(site.labels, name) ?? ""),
    ...bundles.map((name) => site.bundles.find(({ bundle }) => bundle === name)?.version ?? ""),
    detailsOf(site, null, keepsFromDesiredState),
    ...facts.map(([, cell]) => (site.facts === undefined ? "" : cell(site.facts, site))),
    site.offlineSince ?? "",
  ]);
  // Many fleets have a label `state`, whose column must keep its title.
  const own = ["site", "site state", "connection", "last heard", "agent", ...details];
  const last = ["why not", ...facts.map(([title]) => title)];
  // Clashing titles get a prefix, so that a reader that finds columns by name never gets the wrong
  // one.
  const labelTitles = labels.map((name) => ([...own, ...last].includes(name) ? `label ${name}` : name));
  const taken = new Set([...own, ...last, ...labels]);
  const bundleTitles = bundles.map((name) => (taken.has(name) ? `bundle ${name}` : name));
  return [[...own, ...labelTitles, ...bundleTitles, ...last, "offline since"], ...rows];
}

export function labelsOf({ labels }: Pick<SiteRow, "labels">): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(",");
}

function bundlesOf({ bundles }: SiteRow): string {
  return bundles.map(bundleText).join(", ") || "-";
}

/** Returns a text such as `pos 1.0.0 -> 1.1.0` if the site should run another version. */
export function bundleText(running: SiteRow["bundles"][number]): string {
  const { bundle, digest, wanted } = running;
  const next = wanted === null || wanted.digest === digest ? "" : ` -> ${versionName(wanted)}`;
  return `${bundle} ${digest === null ? "-" : versionName(running)}${next}`;
}

/** Warnings come first, because a narrow terminal cuts the end. */
function detailsOf(site: SiteRow, now: ReaderNow, isWanted: (finding: FindingView) => boolean = isWorthALine): string {
  const { bundles, findings } = site;
  const own = worstFirst(findings).filter((finding) => isWanted(finding) && !isToldByBundle(finding, site));
  const ofBundles = bundles.flatMap(({ bundle, why }) =>
    why === null ? [] : `${bundles.length === 1 ? "" : `${bundle}: `}${withLocalTimes(why, now)}`,
  );
  const details = (isFirst: boolean): string[] =>
    own.filter((finding) => (finding.bundle === undefined) === isFirst).map((finding) => detailOf(finding, now));
  return [...details(true), ...ofBundles, ...details(false)].join("; ");
}

/** These findings are the same at most sites, so a list leaves them to `site show`. */
function isWorthALine({ cause }: FindingView): boolean {
  return cause !== "would-refuse" && cause !== "kept";
}

/** The column `why not` of the CSV leaves out other remarks, such as a full disk. */
function keepsFromDesiredState(finding: FindingView): boolean {
  return isAboutVersion(finding) || finding.cause === "suspended";
}

function isAboutVersion(finding: FindingView): boolean {
  return groupOf(finding) !== null || finding.cause === "ahead" || finding.cause.startsWith("behind-");
}

/** The field `why` of a bundle knows the site's place in the run, and so says more. */
export function isToldByBundle(finding: FindingView, { bundles, findings }: SiteRow): boolean {
  const explained = bundles.filter(({ bundle, why }) => why !== null && (finding.bundle ?? bundle) === bundle);
  if (!siteRowOf(finding).delaysBundles)
    return finding.bundle !== undefined && isAboutVersion(finding) && explained.length > 0;
  // If the bundle has failed or is unhealthy, `why` is about that, and not about a delay.
  const hasFault = (bundle: string): boolean =>
    findings.some((each) => each.bundle === bundle && ["failed", "unhealthy"].includes(groupOf(each) ?? ""));
  return explained.some(({ bundle }) => !hasFault(bundle));
}
