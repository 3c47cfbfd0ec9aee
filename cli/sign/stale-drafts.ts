/**
 * A fleet may have drafts that were edited long before `skerry apply` first ran there. This file
 * of the fleet repository names them, so that they are not signed unasked.
 */
export const STALE_DRAFTS_FILE = "stale-drafts.txt";

export function formatStaleDrafts(files: readonly string[]): string {
  const head = [
    "# `skerry apply` does not sign the drafts below.",
    "# They already had unsigned changes when this fleet began to use `skerry apply`.",
    "# Delete a line to have its draft signed. Keep this file, even if it lists nothing.",
  ];
  return `${[...head, ...files].join("\n")}\n`;
}

export function parseStaleDrafts(text: string): string[] {
  return text.match(/^sites\/\S+/gm) ?? [];
}
