/** This file turns the single values in which the documents of clusters differ into variables. */
import { isJsonObject, type Json } from "../../../../shared/kubernetes/kube-object.ts";
import type { Value } from "../../../../shared/render/variable-values.ts";
import { takeName } from "../application.ts";
import { cached } from "../cached.ts";
import { variableNameOf } from "../old/variables.ts";

/**
 * Each list in this file has one item for each cluster, which is undefined if the cluster lacks it.
 */
export type ByCluster<T> = (T | undefined)[];

export const VALUE_MAX_LENGTH = 1024;

/**
 * The build must know images and rights. Passwords do not belong into site records, which all
 * readers of the hub can see.
 */
const STAYS_IN_BUNDLE =
  /^(?:apiVersion|kind|tag|digest|registry|repository|securityContext|host(?:Network|PID|IPC|Path|Port)|roleRef)$|image|password|token|pod-security/i;

export class SiteValues {
  /** Maps the name of each variable to its values. */
  readonly variables: Map<string, ByCluster<Value>>;
  readonly #taken: Set<string>;
  readonly #byValues: Map<string, string>;

  /** A field that has the values of a `known` variable in all clusters gets that variable. */
  constructor(known: ReadonlyMap<string, ByCluster<Value>> = new Map()) {
    this.variables = new Map(known);
    this.#taken = new Set(known.keys());
    this.#byValues = new Map([...known].map(([name, values]) => [JSON.stringify(values), name]));
  }

  /**
   * Returns the documents with `${NAME}` in place of the differences. `path` gives the names. A
   * cluster gets no variable where it has the value of its base, so that it goes on following that.
   */
  extract<T extends Json>(documents: ByCluster<T>, path: readonly string[], bases: ByCluster<Json> = []): ByCluster<T> {
    const follows = documents.map((each, cluster) => {
      const base = bases[cluster];
      return typeof each === "string"
        ? each.replaceAll("$${", "${") === base || each === base
        : each !== undefined && each === base;
    });
    if (follows.includes(true)) {
      const own = this.extract(
        documents.map((each, cluster) => (follows[cluster] ? undefined : each)),
        path,
      );
      return own.map((each, cluster) => each ?? documents[cluster]);
    }
    const present = documents.filter((each) => each !== undefined);
    const first = JSON.stringify(present[0]);
    if (present.every((each) => JSON.stringify(each) === first)) return documents;
    if (path.length > 1 && STAYS_IN_BUNDLE.test(path.at(-1) ?? "")) return documents;
    if (present.every(isJsonObject) || present.every(Array.isArray)) return this.#inParts(documents, path, bases);
    if (present.every((each) => typeof each === "string"))
      return this.#inText(documents as ByCluster<string>, path) as ByCluster<T>;
    if (!present.every((each) => typeof each === "number" && /^-?\d{1,15}$/.test(String(each)))) return documents;
    const reference = this.#reference(documents as ByCluster<number>, path);
    return documents.map((each) => (each === undefined ? each : (reference as T)));
  }

  #inParts<T extends Json>(documents: ByCluster<T>, path: readonly string[], bases: ByCluster<Json>): ByCluster<T> {
    const parts = documents.map((each) => partsOf(each));
    const ofBases = bases.map((each, cluster) => partsOf(each, parts[cluster]?.size));
    const results = new Map<string, ByCluster<Json>>();
    return documents.map((document, cluster) => {
      const entries = [...(parts[cluster]?.keys() ?? [])].map((key) => {
        const extract = () =>
          this.extract(
            parts.map((each) => each.get(key)),
            [...path, key],
            ofBases.map((each) => each.get(key)),
          );
        return [key, cached(results, key, extract)[cluster]];
      });
      return document && (Array.isArray(document) ? entries.map(([, item]) => item) : Object.fromEntries(entries));
    });
  }

  /** In a configuration file, each line that differs gets its own variable. */
  #inText(texts: ByCluster<string>, path: readonly string[]): ByCluster<string> {
    const lines = texts.map((text) => text?.split("\n"));
    const [count = 0, other] = new Set(lines.flatMap((each) => each?.length ?? []));
    if (other !== undefined) return texts;
    const columns = Array.from({ length: count }, (_, index) =>
      this.#inLine(
        lines.map((each) => each?.[index]),
        path,
      ),
    );
    return texts.map((text, cluster) => (text === undefined ? text : columns.map((each) => each[cluster]).join("\n")));
  }

  /**
   * The key of a setting such as `--store=7` or `store: 7` stays in the text, and names the
   * variable.
   */
  #inLine(lines: ByCluster<string>, path: readonly string[]): ByCluster<string> {
    const present = lines.filter((each) => each !== undefined);
    const isUnfit = (line: string): boolean => line.includes("${") || line.length > VALUE_MAX_LENGTH;
    if (new Set(present).size === 1 || present.some(isUnfit)) return lines;
    const match = /^[\s"-]*([a-z][\w.-]*)"?(?:: +| *= *)(?=[^=])/i.exec(present[0] ?? "");
    const [start = "", key = ""] = match !== null && present.every((each) => each.startsWith(match[0])) ? match : [];
    if (STAYS_IN_BUNDLE.test(key)) return lines;
    const reference = this.#reference(
      lines.map((line) => line?.slice(start.length)),
      [...path, key],
    );
    return lines.map((line) => (line === undefined ? line : start + reference));
  }

  #reference(values: ByCluster<Value>, path: readonly string[]): string {
    const words = path.filter((word) => !/^(?:|value|spec|data|\d+ of \d+)$/.test(word));
    const named = (...some: string[]): string => variableNameOf(some.join("_").replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_"));
    const short = named(...words.slice(/^(?:name|cpu|memory)$/.test(words.at(-1) ?? "") ? -2 : -1));
    // Numbers and flags are often equal by chance, so they share a variable only under the same
    // key.
    const isPlain = values.every((each) => /^(?:\d{0,2}|true|false)$/.test(String(each ?? "")));
    const name = cached(this.#byValues, JSON.stringify(values) + (isPlain ? short : ""), () =>
      takeName(this.#taken.has(short) ? named(words[0] ?? "", short) : short, this.#taken, "_"),
    );
    this.variables.set(name, values);
    return `\${${name}}`;
  }
}

/**
 * Items of lists correspond by their names, or else by their positions in lists of equal length.
 * A list of a base has the `length` of the cluster's list, which may have further items.
 */
function partsOf(document: Json | undefined, length?: number): Map<string, Json> {
  if (!Array.isArray(document)) return new Map(Object.entries(document ?? {}));
  const named = new Map(
    document.flatMap((item) =>
      isJsonObject(item) && typeof item["name"] === "string" ? [[item["name"], item] as const] : [],
    ),
  );
  if (named.size === document.length) return named;
  return new Map(document.map((item, index) => [`${index} of ${length ?? document.length}`, item]));
}
