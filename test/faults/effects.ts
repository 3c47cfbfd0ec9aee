import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const TREE = join(import.meta.dirname, "../..");

/**
 * Writes that the product only makes inside of other transactions, so that they have no journal
 * entry of their own.
 */
const INSIDE_OTHERS: ReadonlySet<string> = new Set([
  "store.deleteFromInventory",
  "store.raiseVersionMarks",
  "store.saveAdoption",
  "store.saveAssignment",
  "store.saveBundleState",
  "store.saveInventory",
  "store.saveMaintenanceHold",
  "store.saveManifest",
  "store.savePreparation",
  "store.saveRefusal",
]);

/** No kill story has a full disk: `test/agent/store/memory-tables.test.ts` kills the agent there. */
const ON_A_FULL_DISK: ReadonlySet<string> = new Set(["store.toMemory", "store.toDisk"]);

/** How the sources name effects. */
const NAMED: readonly { in: RegExp; name: RegExp; as?: string }[] = [
  { in: /./, name: /\bjournal\(\s*"([^"]+)"/g },
  { in: /./, name: /\btransaction\(\s*"([^"]+)"/g },
  { in: /^agent\/store\//, name: /\bwrite\(\s*"([^"]+)"/g },
  { in: /^agent\/reconcile\/transition\.ts$/, name: /\beffect: "([^"]+)"/g },
  { in: /^hub\/process\//, name: /\beffect: "([^"]+)"/g },
  { in: /^agent\/hub-link\//, name: /\bsend\(\s*"([^"]+)"/g, as: "link." },
  { in: /^hub\/engine\/engine\.ts$/, name: /\bcommit\("([a-z]+)"/g, as: "store." },
  { in: /^hub\/common\/mirror\/mirror-folder\.ts$/, name: /#effect\("([^"]+)"/g },
];

export function effectsInTheSources(): Set<string> {
  const found = new Set<string>();
  for (const path of sourceFiles()) {
    const text = readFileSync(join(TREE, path), "utf8");
    for (const { in: where, name, as = "" } of NAMED) {
      if (where.test(path)) for (const [, effect = ""] of text.matchAll(name)) found.add(as + effect);
    }
  }
  return found;
}

/** Effects at which no program was killed. */
export function neverTried(places: Iterable<string>): string[] {
  const tried = new Set([...places].map((place) => place.slice(0, place.lastIndexOf(" "))));
  return [...effectsInTheSources()]
    .filter((effect) => ![tried, INSIDE_OTHERS, ON_A_FULL_DISK].some((set) => set.has(effect)))
    .toSorted();
}

export function sourceFiles(): string[] {
  return ["agent", "cli", "hub", "shared"].flatMap((folder) =>
    readdirSync(join(TREE, folder), { recursive: true, encoding: "utf8" })
      .filter((path) => /\.tsx?$/.test(path))
      .map((path) => `${folder}/${path}`),
  );
}
