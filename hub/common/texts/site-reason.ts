import type { SiteCause, SiteView } from "../contract/fleet.ts";
import { bundleProblems, flagText, headText } from "./labels.ts";
import { SITE_WARNINGS, type SiteWarning } from "./site-warnings.ts";

/** Why a site is not as it should be, and since when if that is known. */
export interface Reason {
  text: string;
  since: string | null;
  /** The warning that it explains; null for the condition of the site. */
  warning: SiteWarning | null;
}

/** These causes are explained by the bundles of the site, its connection or its facts. */
const SHOWN_ELSEWHERE: ReadonlySet<string> = new Set<SiteCause>([
  "failed",
  "offline",
  "no-report",
  "updating",
  "delayed",
  "objects",
  "node",
]);

/** The cause, where nothing else in the view of the site shows it. */
export function ownCause({ cause }: Pick<SiteView, "cause">): NonNullable<SiteView["cause"]> | null {
  return cause == null || SHOWN_ELSEWHERE.has(cause.code) ? null : cause;
}

/** The most important first; empty for a site that is well. */
export function reasonsOf(site: SiteView): Reason[] {
  const found: Reason[] = [];
  const add = (text: string | null | undefined, { since = null, warning = null }: Partial<Reason> = {}) => {
    if (typeof text === "string") found.push({ text, since, warning });
  };
  const isOfMachine = (text: string) => site.facts?.warnings.some(({ message }) => message === text) === true;
  if (site.condition === "retired") {
    add("its site record retires it");
    return found;
  }
  add(ownCause(site)?.message);
  for (const bundle of site.bundles) {
    const { bundle: name, objects, since, waitingOn } = bundle;
    for (const text of bundleProblems(bundle)) add(`${name}: ${text}`, { since });
    if (objects !== null && objects.healthy < objects.total && waitingOn === null)
      add(`${name}: ${objects.total - objects.healthy} of ${objects.total} objects not healthy`, { since });
  }
  for (const { code, message } of site.facts?.warnings ?? [])
    add(message, { warning: SITE_WARNINGS.find((warning) => warning === code) ?? null });
  if (site.barred !== null) add(`gets no new versions: ${site.barred}`, { warning: "barred" });
  if (site.withheld !== null) add(headText(site), { warning: "withheld" });
  if (site.held !== null && site.held !== site.cause?.message) {
    const since = site.heldSince ?? null;
    add(`updates are held: ${site.held}`, { since, warning: since === null ? null : "held" });
  }
  if (site.connection === "offline") add("not connected; it keeps running what it has", { since: site.lastHeard });
  if (site.connection === "never") add("has never connected");
  if (site.stale && site.connection === "online") add("connected, but sends no reports", { since: site.lastHeard });
  const isExplained = found.some(({ text }) => text === site.cause?.message || !isOfMachine(text));
  if (!isExplained && site.condition !== "moving") add(site.cause?.message);
  for (const { bundle, flags, epoch, ahead } of site.bundles) {
    for (const flag of flags) add(`${bundle}: ${flagText(flag, epoch)}`, { warning: "flagged" });
    if (ahead !== null)
      add(`${bundle} is newer than ${ahead.version} of run ${ahead.run}: not changed`, { warning: "ahead" });
  }
  if (site.unproven === true) add("connects without proof of its identity", { warning: "unproven" });
  if (site.proxy) add(`a proxy can read the connection: ${site.proxy}`);
  return found;
}
