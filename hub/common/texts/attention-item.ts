import type { SentenceView } from "../contract/run-status.ts";
import type { Label } from "./labels.ts";

/** Describes one thing that needs a person, for `skerry fleet status` and the web UI. */
export interface AttentionItem {
  key: string;
  sign: Pick<Label, "tone" | "icon">;
  title: string;
  reason: string;
  /** Has a further line for each group of sites that has other problems than those in `reason`. */
  more?: readonly string[];
  /** Lists the sites that the item is about. */
  sites?: readonly string[];
  /** Says what a person can do about the item, if the hub knows. */
  next?: string | undefined;
  since: string | null;
  href: string;
}

/** Describes an item about a run or a rollout, before the sites are shared out among the items. */
export interface DraftItem extends AttentionItem {
  /** Holds `reason` sentence by sentence. */
  sentences?: readonly SentenceView[] | undefined;
  /** Says by site what these sentences report. */
  told?: ReadonlyMap<string, Told>;
}

/** Says what an item has reported about one of its sites. */
export interface Told {
  /** The update of this bundle has failed there. */
  failed?: string | undefined;
  /** The site stays behind in this rollout. */
  behindIn?: string;
}

/** Returns the sentences that name no site which another part of the output has named. */
export function withoutRepeats(sentences: readonly SentenceView[], isNamed: (site: string) => boolean): SentenceView[] {
  return sentences.filter(({ sites = [] }) => !sites.some(isNamed));
}
