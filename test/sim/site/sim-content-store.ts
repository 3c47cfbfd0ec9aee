import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { SimContext } from "../sim-context.ts";
import { behaviourOf, REFUSED_WITH, type Version } from "../versions.ts";

/** The verified versions on the disk of a site, and the refused ones. */
export class SimContentStore {
  private readonly kept = new Map<string, Version>();
  private readonly forged = new Set<string>();

  stored(digest: string): Version | null {
    return this.kept.get(digest) ?? null;
  }

  isForged(digest: string): boolean {
    return this.forged.has(digest);
  }

  take(version: Version, site: string): void {
    if (behaviourOf(version, site) === "forged") this.forged.add(version.digest);
    else this.kept.set(version.digest, version);
  }

  /** Refused versions that are assigned. */
  refused(set: AssignmentSet | null): { bundle: string; digest: string; code: ErrorCode }[] {
    const assigned = set?.items.filter(({ digest }) => this.forged.has(digest)) ?? [];
    return assigned.map(({ bundle, digest }) => ({ bundle, digest, code: REFUSED_WITH }));
  }
}

/** The downloads of one agent process. */
export class SimDownloads {
  private readonly context: SimContext;
  private readonly site: string;
  private readonly shelf: SimContentStore;
  private readonly sources: { isCutOff(): boolean; onCame(): void };
  private readonly underway = new Set<string>();
  private over = false;

  constructor(context: SimContext, site: string, shelf: SimContentStore, sources: SimDownloads["sources"]) {
    this.context = context;
    this.site = site;
    this.shelf = shelf;
    this.sources = sources;
  }

  begin(version: Version): void {
    const { underway, shelf, context, site, sources } = this;
    const isVain = behaviourOf(version, site) === "unfetched" || shelf.isForged(version.digest);
    if (isVain || sources.isCutOff() || underway.has(version.digest)) return;
    underway.add(version.digest);
    context.queue.after(context.isInstant ? 0 : context.random.delay(4_000), () => {
      if (this.over) return;
      underway.delete(version.digest);
      if (sources.isCutOff()) return;
      shelf.take(version, site);
      sources.onCame();
    });
  }

  end(): void {
    this.over = true;
  }
}
