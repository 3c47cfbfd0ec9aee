/** This file writes the list of sites for `join create`, `site accept` and `bundle add`. */
import { type Labels, matchesAnyPattern } from "../../../shared/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/documents/site-record.ts";
import { countRequired } from "../../join/list-columns.ts";
import { readSheet } from "../../join/spreadsheet.ts";
import { formatValueCell } from "../../join/value-cells.ts";
import { AGENT_BUNDLE } from "../../release/extend-root.ts";
import { cached } from "../cached.ts";
import type { Draft } from "../convert/draft.ts";
import { labelOf } from "./variants.ts";

/** This label says which cluster of the old repository a site is, so that its id may differ. */
const CLUSTER_LABEL = "old-cluster";

/** Maps the titles of the columns to the cells. */
type Row = Map<string, string>;

export class SiteList {
  /** The keys are the names of the clusters. */
  readonly #rows = new Map<string, Row>();
  readonly #records: ReadonlyMap<string, Pick<SiteRecord, "id" | "labels">>;
  readonly #clusterLabels: ReadonlyMap<string, Labels>;

  /** `text` is the list of an earlier import, in which people may have changed ids and columns. */
  constructor(
    text: string,
    file: string,
    records: readonly Pick<SiteRecord, "id" | "labels">[],
    clusterLabels: ReadonlyMap<string, Labels>,
  ) {
    const [header, ...body] = readSheet(text, file, countRequired);
    for (const { cells } of body) {
      const row: Row = new Map(header?.cells.map((title, index) => [title, cells[index] ?? ""]));
      this.#rows.set(row.get(CLUSTER_LABEL) || (row.get("site") ?? ""), row);
    }
    this.#records = new Map(records.map((record) => [record.labels[CLUSTER_LABEL] ?? record.id, record]));
    this.#clusterLabels = clusterLabels;
  }

  siteOf(cluster: string): Pick<SiteRecord, "id" | "labels"> {
    const row = this.#rowOf(cluster);
    const ring = row.get("ring") || row.get("label:ring");
    return this.#records.get(cluster) ?? { id: row.get("site") ?? cluster, labels: ring ? { ring } : {} };
  }

  /** Replaces all that the list says about a bundle, except values that only people can fill in. */
  setBundle({ name, sites }: Pick<Draft, "name" | "sites">): void {
    for (const cluster of sites.keys()) this.#rowOf(cluster).set("site", this.siteOf(cluster).id);
    for (const [cluster, row] of this.#rows) {
      const site = sites.get(cluster);
      const before = new Map(row);
      const bundles = (row.get("bundles") ?? "").split(/[\s,;]+/).filter((each) => each !== name);
      row.set(
        "bundles",
        [...bundles, ...(site && !matchesAnyPattern(bundles, name) ? [name] : [])].toSorted().join(" "),
      );
      row.set(labelOf(name), site?.labels[labelOf(name)] ?? "");
      for (const title of before.keys()) if (title.startsWith(`value:${name}/`)) row.delete(title);
      for (const [variable, value] of site?.values ?? []) {
        const title = `value:${name}/${variable}`;
        row.set(title, value === undefined ? (before.get(title) ?? "") : formatValueCell(value));
      }
    }
  }

  /** Returns the ids of the sites that have a bundle, and the text of the list. */
  format(): { ids: string[]; text: string } {
    const rows = [...this.#rows.values()].filter((row) => row.get("bundles") !== AGENT_BUNDLE);
    const titles = [...new Set(rows.flatMap((row) => [...row.keys()]))];
    const ofBundles = titles.filter((title) => /^(?:bundle\/|value:)/.test(title)).toSorted();
    const header = [...titles.filter((title) => !ofBundles.includes(title)), ...ofBundles];
    const quoted = (cell: string): string => (/[",]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
    const lines = [header, ...rows.map((row) => header.map((title) => row.get(title) ?? ""))];
    return {
      ids: rows.map((row) => row.get("site") ?? ""),
      text: lines.map((cells) => `${cells.map(quoted).join()}\n`).join(""),
    };
  }

  #rowOf(cluster: string): Row {
    return cached(this.#rows, cluster, () => {
      // New labels could move a site that already exists into other rollouts.
      const labels = Object.entries((this.#records.has(cluster) ? undefined : this.#clusterLabels.get(cluster)) ?? {});
      const first = Object.entries({ site: cluster, bundles: AGENT_BUNDLE, [CLUSTER_LABEL]: cluster });
      return new Map([...first, ...labels.map(([key, value]) => [`label:${key}`, value] as const)]);
    });
  }
}
