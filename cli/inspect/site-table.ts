import type { SiteView } from "../../hub/common/contract/fleet.ts";
import type { SiteRow } from "../../hub/common/contract/site.ts";
import { siteCrashText } from "../../hub/common/texts/crash-text.ts";
import { CONDITION, CONNECTION } from "../../hub/common/texts/labels.ts";
import { reconnectText } from "../../hub/common/texts/network-text.ts";
import { causesOf } from "../../hub/common/texts/site-health.ts";
import { isOwnCause } from "../../hub/common/texts/site-reason.ts";
import { hasCrashes, shownCondition } from "../../hub/common/texts/site-warnings.ts";
import { describeSuspension } from "../../shared/messages/suspension.ts";
import { formatCsv, type OutputFormat } from "../../shared/output/formats.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { CliContext } from "../context.ts";
import { CSV_FACTS, factColumns, WIDE_FACTS } from "../output/fact-columns.ts";
import type { Cell } from "../output/table.ts";
import { toned } from "../output/tone.ts";

export function printSites(context: CliContext, sites: readonly SiteRow[], format: OutputFormat | undefined): void {
  if (format === "csv") context.print(formatCsv(csvRows(sites)));
  else if (format === "json" || format === "yaml") context.printData(sites);
  else context.printTable(withNames(format === "wide" ? wideRows(sites) : rowsOf(sites), sites));
}

/** Inserts the display names as the second column if any site has one. */
function withNames(rows: Cell[][], sites: readonly SiteRow[]): Cell[][] {
  if (sites.every(({ displayName }) => displayName === undefined)) return rows;
  const names = ["NAME", ...sites.map(({ displayName = "-" }) => displayName)];
  return rows.map((row, index) => row.toSpliced(1, 0, names[index] ?? ""));
}

function rowsOf(sites: readonly SiteRow[]): Cell[][] {
  const rows = sites.map((site): Cell[] => [
    site.id,
    toned(conditionOf(site), CONDITION[shownCondition(site)].tone),
    bundlesOf(site),
    problemsOf(site),
  ]);
  return [["SITE", "CONDITION", "BUNDLES", "WHY NOT"], ...rows];
}

/** Joins the condition and its remarks, like kubectl's `Ready,SchedulingDisabled`. */
export function conditionOf(site: SiteView): string {
  const remarks = [
    shownCondition(site) === "unhealthy" && site.condition !== "unhealthy" && "unhealthy",
    shownCondition(site) === "rolledBack" && "rolled-back",
    shownCondition(site) === "refused" && "refused",
    site.held !== null && site.cause?.code !== "cloned" && "held",
    site.suspended !== undefined && "suspended",
    hasCrashes(site) && "crashing",
  ];
  return [site.condition, ...remarks].filter(Boolean).join(",");
}

function wideRows(sites: readonly SiteRow[]): Cell[][] {
  const facts = factColumns(WIDE_FACTS, sites);
  const rows = sites.map((site) => [
    site.id,
    conditionOf(site),
    CONNECTION[site.connection],
    site.lastHeard ?? "-",
    site.agent ?? "-",
    ...facts.map(([, cell]) => (site.facts && cell(site.facts)) || "-"),
    labelsOf(site) || "-",
    bundlesOf(site),
    problemsOf(site),
  ]);
  return [
    [
      "SITE",
      "CONDITION",
      "CONNECTION",
      "LAST HEARD",
      "AGENT",
      ...facts.map(([title]) => title),
      "LABELS",
      "BUNDLES",
      "WHY NOT",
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
    site.condition,
    site.connection,
    site.lastHeard ?? "",
    site.agent ?? "",
    ...details.map((key) => site[key] ?? ""),
    ...labels.map((name) => ownValue(site.labels, name) ?? ""),
    ...bundles.map((name) => site.bundles.find(({ bundle }) => bundle === name)?.version ?? ""),
    reasonsOf(site),
    ...facts.map(([, cell]) => (site.facts === undefined ? "" : cell(site.facts))),
  ]);
  const own = ["site", "condition", "connection", "last heard", "agent", ...details];
  const last = ["why not", ...facts.map(([title]) => title)];
  // Clashing titles get a prefix, so that a reader that finds columns by name never gets the wrong
  // one.
  const labelTitles = labels.map((name) => ([...own, ...last].includes(name) ? `label ${name}` : name));
  const taken = new Set([...own, ...last, ...labels]);
  const bundleTitles = bundles.map((name) => (taken.has(name) ? `bundle ${name}` : name));
  return [[...own, ...labelTitles, ...bundleTitles, ...last], ...rows];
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
export function bundleText({ bundle, version, digest, wanted }: SiteRow["bundles"][number]): string {
  const current = version ?? digest?.slice(0, 12) ?? "-";
  const next = wanted === null || wanted.digest === digest ? "" : ` -> ${wanted.version ?? wanted.digest.slice(0, 12)}`;
  return `${bundle} ${current}${next}`;
}

/** Warnings come first, because a narrow terminal cuts the end. */
function problemsOf(site: SiteRow): string {
  const reasons = reasonsOf(site);
  const warnings = (site.facts?.warnings ?? []).map(({ message }) => message).filter((text) => !reasons.includes(text));
  const reconnects = site.reconnectSeconds !== undefined && reconnectText(site.reconnectSeconds);
  const crashes = hasCrashes(site) ? site.bundles.map(siteCrashText) : [];
  return [...warnings, reconnects, reasons, ...crashes].filter(Boolean).join("; ") || "-";
}

/** Each reason starts with its bundle's name if the site has several bundles. */
function reasonsOf(site: SiteRow): string {
  const { bundles } = site;
  const ofBundles = bundles.flatMap(({ bundle, why }) =>
    why === null ? [] : [bundles.length === 1 ? why : `${bundle}: ${why}`],
  );
  const suspensions = (site.suspended ?? [])
    .map(describeSuspension)
    .filter((text) => !ofBundles.some((reason) => reason.includes(text)));
  const cause = causeOf(site);
  // A cause that also blocks the bundles, such as a copied disk, is named only once.
  const reasons = cause === null ? ofBundles : [cause, ...ofBundles.map((reason) => reason.replace(`: ${cause}`, ""))];
  const lacking = (site.behind ?? []).flatMap(({ bundle, message }) =>
    bundles.some((each) => each.bundle === bundle) || cause?.includes(message) ? [] : message,
  );
  return [...reasons, ...lacking, ...suspensions].join("; ");
}

/**
 * Says why the site is not healthy. Returns null if it is healthy, or if its bundles already say
 * why.
 */
export function causeOf(site: SiteRow): string | null {
  const isExplained = site.bundles.some(({ why }) => why !== null);
  const unsaid = causesOf(site).filter((cause) => !isExplained || isOwnCause(cause) || cause.code === "node");
  return unsaid.map(({ message }) => message).join("; ") || null;
}
