import { signal } from "@preact/signals";
import { askHub } from "./ask-hub.ts";

/** This many ids fit into the address of one request. */
const MAX_IDS = 100;

/** Maps the ids of the sites that the hub has mentioned so far to their display names. */
export const siteNames = signal<ReadonlyMap<string, string>>(new Map());
const asked = new Set<string>();
const missing: string[] = [];

export function learnNames(names: Readonly<Record<string, string>>): void {
  const changed = Object.entries(names).filter(([id, name]) => siteNames.peek().get(id) !== name);
  if (changed.length > 0) siteNames.value = new Map([...siteNames.peek(), ...changed]);
}

/** Returns the id of an unknown site, until the hub has answered a request for its name. */
export function siteName(id: string): string {
  const name = siteNames.value.get(id);
  if (name === undefined && !asked.has(id)) {
    asked.add(id);
    if (missing.push(id) === 1) queueMicrotask(() => void loadMissing());
  }
  return name ?? id;
}

async function loadMissing(): Promise<void> {
  while (missing.length > 0) {
    const ids = missing.splice(0, MAX_IDS);
    const { data } = await askHub<Record<string, string>>(`/api/ui/names?${new URLSearchParams({ ids: ids.join() })}`);
    if (data !== null) learnNames(data);
    else for (const id of ids) asked.delete(id);
  }
}
