import type { StatusWithMap } from "../../../shared/contract/api/status.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { type UsualVersions, usualVersions } from "../../../shared/findings/status/unusual-bundles.ts";
import { namesIn } from "../../../shared/texts/site-words.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { bundleList } from "../bundles/bundle-details.ts";
import type { SiteFindings } from "../findings/site-findings.ts";
import { siteFindings } from "../findings/site-findings.ts";
import { currentStatus } from "../fleet/status-view.ts";
import type { SiteContext } from "../sites/site-view.ts";
import { siteContext } from "../sites/site-view.ts";
import type { Snapshot } from "../snapshot.ts";

export interface FoundSite extends SiteFindings, Pick<FleetMember, "id" | "labels"> {
  /** This is the display name, or else the id. */
  name: string;
  member: FleetMember;
  /** Holds what the site runs. */
  bundles: readonly ReportItem[];
}

/** Holds the fleet at one moment for all open pages. Each part is computed on first use. */
export class FleetMoment {
  readonly now: string;
  readonly snapshot: Snapshot;
  readonly #sources: Parameters<typeof currentStatus>[0];
  #status: StatusWithMap | undefined;
  #context: SiteContext | undefined;
  #members: ReadonlyMap<string, FleetMember> | undefined;
  #sites: readonly FoundSite[] | undefined;
  #usualVersions: UsualVersions | undefined;

  constructor(sources: Parameters<typeof currentStatus>[0]) {
    this.snapshot = sources.hub.read();
    this.now = formatTimestamp(this.snapshot.now);
    this.#sources = { ...sources, hub: { read: () => this.snapshot } };
  }

  get overview(): StatusWithMap {
    this.#status ??= currentStatus(this.#sources);
    return this.#status;
  }

  get context(): SiteContext {
    this.#context ??= siteContext(this.snapshot, this.#sources.connections());
    return this.#context;
  }

  get members(): ReadonlyMap<string, FleetMember> {
    this.#members ??= new Map(this.snapshot.members.map((member) => [member.id, member]));
    return this.#members;
  }

  get sites(): readonly FoundSite[] {
    this.#sites ??= this.snapshot.members.map((member) => {
      const { id, labels, site } = member;
      const bundles = (site.report?.body.items ?? []).filter(
        ({ digest, state }) => state !== "committed" || !this.context.removals.has(digest),
      );
      return { id, name: this.nameOf(id), labels, member, bundles, ...siteFindings(member, this.context) };
    });
    return this.#sites;
  }

  get usualVersions(): UsualVersions {
    this.#usualVersions ??= usualVersions(bundleList(this.snapshot));
    return this.#usualVersions;
  }

  nameOf(id: string): string {
    return this.members.get(id)?.description?.displayName || id;
  }

  /** Returns the names of the sites whose ids occur in the text. */
  namesIn(text: string): Record<string, string> {
    return namesIn(text, (id) => (this.members.has(id) ? this.nameOf(id) : undefined));
  }
}
