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
