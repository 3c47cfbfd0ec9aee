import type { PreviewView, RunView } from "../../shared/contract/api/fleet.ts";
import { diffView } from "../../shared/contract/api/rollout.ts";
import { diffLines } from "../../shared/contract/messages/diff.ts";
import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";
import { formatTable } from "../output/table.ts";

/** Only a few diffs are shown, because a diff can have thousands of lines. */
const SHOWN_DIFFS = 5;

/**
 * Returns a table with one row for all sites with the same dry-run result, followed by the rows'
 * diffs.
 */
export async function dryRunResults(hub: HubClient, { rollout, id, preview }: RunView): Promise<string[]> {
  if (preview === null) return [];
  const { rows, more, sites, of } = preview;
  const results = rows.map((row) => [
    `${row.sites}`,
    row.code === null ? "ready" : `not ready: ${row.code}`,
    row.diff ?? "-",
    namesOf(row),
  ]);
  const compared = rows.filter(({ diff }) => diff !== null);
  const differences = await Promise.all(
    compared.slice(0, SHOWN_DIFFS).map(async (row) => {
      const lines = await linesOfDiff(hub, `/api/v1/rollouts/${rollout}/runs/${id}/diffs/${row.diff}`);
      return ["", `differences at ${namesOf(row)}:`, ...lines];
    }),
  );
  const hidden = compared.length - differences.length;
  return [
    `dry run: ${sites} of ${of} sites`,
    ...formatTable([["SITES", "RESULT", "DIFF", "NAMES"], ...results]),
    ...(more === 0 ? [] : [`and ${more} more results, each of fewer sites`]),
    ...differences.flat(),
    ...(hidden === 0 ? [] : ["", `the run's page shows the differences of ${hidden} more rows`]),
  ];
}

function namesOf({ sites, first }: PreviewView["rows"][number]): string {
  return first.join(" ") + (sites > first.length ? " ..." : "");
}

async function linesOfDiff(hub: HubClient, path: string): Promise<string[]> {
  try {
    const lines = diffLines(await hub.get(diffView, path));
    return lines.length === 0 ? ["  none"] : lines;
  } catch (error) {
    if (error instanceof AppError && error.code === "not-found") return ["  no site has sent them to the hub yet"];
    throw error;
  }
}
