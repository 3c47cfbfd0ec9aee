/** A removal passes every gate, because a site without the bundle's objects is healthy. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type Harm, nameOfHarm } from "../build/harms.ts";
import { unusedName } from "./acceptances.ts";
import type { Findings } from "./findings.ts";
import { listSites, selectedSites } from "./selected-sites.ts";
import type { VersionToCheck } from "./version-to-check.ts";

export function checkRemoval(version: VersionToCheck): Findings {
  const { name, remove, scope, source } = version.after.manifest;
  const stable = version.baseline.stable?.manifest;
  if (remove !== true || version.rollouts.length === 0) return {};
  if (stable?.remove === true && equalJson(stable.scope, scope)) return {};
  const selected = selectedSites(version, version.rollouts);
  const sites = selected.length === 0 ? "its sites" : listSites(selected);
  const message = `this version removes ${name} from ${sites}, and no wave can tell whether that is a mistake`;
  const fix = "to keep the application, take `remove: true` out";
  return { harms: [{ ...removalFrom(source.path), message, fix }] };
}

/** Returns the name that accepts the next removal, for a folder that has accepted these names. */
export function removalAcceptance(path: string, names: readonly string[]): string {
  return unusedName(nameOfHarm(removalFrom(path)), names);
}

/** Each removal from some sites has a folder of its own, and so a name of its own. */
function removalFrom(path: string): Pick<Harm, "kind" | "subject"> {
  return { kind: "removal", subject: path.split("/").at(-1) ?? path };
}
