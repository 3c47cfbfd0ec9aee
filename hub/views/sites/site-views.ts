import type { SiteView } from "../../../shared/contract/api/fleet.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { type SiteContext, siteView } from "./site-view.ts";

/** A view expires, because time alone can change it. For example, a silent site becomes offline. */
const MAX_AGE_MS = 60_000;

interface Entry {
  view: SiteView;
  at: number;
  /** Holds everything that the view was built from. */
  inputs: readonly unknown[];
}

/**
 * Caches the views of sites, and rebuilds a view only if something that it shows may have changed.
 */
export class SiteViews {
  private readonly entries = new WeakMap<FleetMember, Entry>();
  private context: SiteContext | null = null;
  private versions = "";

  viewOf(member: FleetMember, context: SiteContext): SiteView {
    if (context !== this.context) this.setContext(context);
    const { now, root, runs, rollbacks, lagging, connected, connections } = context;
    const inputs: unknown[] = [root, this.versions, connections.get(member.id), connected?.has(member.id)];
    for (const { behind, stable, candidate } of lagging) {
      const found = behind.get(member.id);
      if (found !== undefined) inputs.push(found.reason, found.why, stable?.run, candidate?.run);
    }
    for (const { run, openWave } of runs) inputs.push(run.id, openWave, run.sites.get(member.id));
    for (const { sites } of rollbacks) inputs.push(sites.get(member.id));
    const known = this.entries.get(member);
    if (known !== undefined && Math.abs(now - known.at) < MAX_AGE_MS && areSame(known.inputs, inputs)) {
      return known.view;
    }
    const view = siteView(member, context);
    // All views expire together. Without this, the hub would hold their largest part twice.
    if (known !== undefined && equalJson(known.view.bundles, view.bundles)) view.bundles = known.view.bundles;
    this.entries.set(member, { view, at: now, inputs });
    return view;
  }

  /**
   * Keeps the old string if the new one is equal, because comparing a string with itself is faster.
   */
  private setContext(context: SiteContext): void {
    this.context = context;
    const { explanations, suspectsClock, withheldAt } = context;
    const versions = JSON.stringify([...context.versions, ...explanations, suspectsClock, withheldAt === null]);
    if (versions !== this.versions) this.versions = versions;
  }
}

function areSame(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index]);
}
