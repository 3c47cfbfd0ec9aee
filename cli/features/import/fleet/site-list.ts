/** This file writes the list of sites for `join create`, `site accept` and `bundle add`. */
import { type Labels, matchesAnyPattern } from "../../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../../shared/contract/documents/site-record.ts";
import { ErrorList } from "../../../build/error-list.ts";
import { AGENT_BUNDLE } from "../../../checkout/extend-root.ts";
import type { Column } from "../../../join/list-columns.ts";
import { readListCells, readSiteList } from "../../../join/site-list.ts";
import { formatValueCell } from "../../../join/value-cells.ts";
import { cached } from "../cached.ts";
import type { Draft } from "../convert/draft.ts";
import { labelOf } from "./variants.ts";

/** This label says which cluster of the old repository a site is, so that its id may differ. */
const CLUSTER_LABEL = "old-cluster";
/** The labels that the import makes up need no `label:` in their titles. */
const OWN_LABEL = new RegExp(`^label:(?=bundle/|${CLUSTER_LABEL}$)`);

/** Maps the keys of the columns to the cells. */
type Row = Map<string, string>;

/** All titles that `join create` reads as the same column have the same key. */
function keyOf({ field, label, variable }: Column): string {
  return field ?? (variable === undefined ? `label:${label}` : `value:${variable.join("/")}`);
}

export class SiteList {
  /** The keys are the names of the clusters. */
  readonly #rows = new Map<string, Row>();
  /** People copy a row for a later site. Such a row is no cluster, and stays as it is. */
  readonly #copies: Row[] = [];
  /** Maps the keys of columns to the titles that people have given them. */
  readonly #titles = new Map<string, string>();
  readonly #file: string;
  readonly #fleetLabels: ReadonlySet<string>;
  readonly #records: ReadonlyMap<string, Pick<SiteRecord, "id" | "labels">>;
  readonly #clusterLabels: ReadonlyMap<string, Labels>;

  /** `text` is the list of an earlier import, in which people may have changed ids and columns. */
  constructor(
    text: string,
    file: string,
    records: readonly Pick<SiteRecord, "id" | "labels">[],
    clusterLabels: ReadonlyMap<string, Labels>,
    fleetLabels: ReadonlySet<string>,
  ) {
    const { titles, columns, rows } = readListCells(text, file, fleetLabels);
    for (const [index, column] of columns.entries()) {
      const isUsable = typeof column !== "string" && !this.#titles.has(keyOf(column));
      this.#titles.set(isUsable ? keyOf(column) : `column ${index}`, titles[index] ?? "");
    }
    for (const cells of rows) {
      const row: Row = new Map([...this.#titles.keys()].map((key, index) => [key, cells[index] ?? ""]));
      const cluster = row.get(`label:${CLUSTER_LABEL}`) || (row.get("site") ?? "");
      if (this.#rows.has(cluster)) this.#copies.push(row);
      else this.#rows.set(cluster, row);
    }
    this.#file = file;
    this.#fleetLabels = fleetLabels;
    this.#records = new Map(records.map((record) => [record.labels[CLUSTER_LABEL] ?? record.id, record]));
    this.#clusterLabels = clusterLabels;
  }

  siteOf(cluster: string): string {
    const row = this.#rowOf(cluster);
    return this.#records.get(cluster)?.id ?? row.get("site") ?? cluster;
  }

  /** Replaces all that the list says about a bundle, except values that only people can fill in. */
  setBundle({ name, sites }: Pick<Draft, "name" | "sites">): void {
    for (const cluster of sites.keys()) this.#rowOf(cluster).set("site", this.siteOf(cluster));
    for (const [cluster, row] of this.#rows) {
      const site = sites.get(cluster);
      const before = new Map(row);
      const bundles = (row.get("bundles") ?? "").split(/[\s,;]+/).filter((each) => each !== name);
      row.set(
        "bundles",
        [...bundles, ...(site && !matchesAnyPattern(bundles, name) ? [name] : [])].toSorted().join(" "),
      );
      row.set(`label:${labelOf(name)}`, site?.labels[labelOf(name)] ?? "");
      for (const title of before.keys()) if (title.startsWith(`value:${name}/`)) row.delete(title);
      for (const [variable, value] of site?.values ?? []) {
        const title = `value:${name}/${variable}`;
        row.set(title, value === undefined ? (before.get(title) ?? "") : formatValueCell(value));
      }
    }
  }

  /** Returns the ids of the sites that have a bundle, and the text of the list. */
  format(): { ids: string[]; text: string } {
    const rows = [...this.#rows.values(), ...this.#copies].filter((row) => row.get("bundles") !== AGENT_BUNDLE);
    const used = [...new Set(rows.flatMap((row) => [...row.keys()]))];
    const ofBundles = used.filter((key) => /^(?:label:bundle\/|value:)/.test(key)).toSorted();
    const keys = [...used.filter((key) => !ofBundles.includes(key)), ...ofBundles];
    const header = keys.map((key) => this.#titles.get(key) ?? key.replace(OWN_LABEL, ""));
    const quoted = (cell: string): string => (/[",]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
    const lines = [header, ...rows.map((row) => keys.map((key) => row.get(key) ?? ""))];
    return {
      ids: rows.map((row) => row.get("site") ?? ""),
      text: lines.map((cells) => `${cells.map(quoted).join()}\n`).join(""),
    };
  }

  /** Says what `join create` would refuse in the list. */
  async warnings(): Promise<string[]> {
    const errors = new ErrorList();
    await errors.attempt(() => readSiteList(this.format().text, this.#file, this.#fleetLabels), []);
    return errors.sorted().map(({ where, message }) => `${where}: ${message}; correct the list before you use it`);
  }

  #rowOf(cluster: string): Row {
    return cached(this.#rows, cluster, () => {
      // New labels could move a site that already exists into other rollouts.
      const labels = Object.entries((this.#records.has(cluster) ? undefined : this.#clusterLabels.get(cluster)) ?? {});
      const first = Object.entries({ site: cluster, bundles: AGENT_BUNDLE, [`label:${CLUSTER_LABEL}`]: cluster });
      return new Map([...first, ...labels.map(([key, value]) => [`label:${key}`, value] as const)]);
    });
  }
}
