/** This file ends the scheduled job: it asks the hub whether each site follows `main`. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { readHistory } from "../git/bundle-history.ts";
import { lastChange } from "../git/repository.ts";
import { querySites } from "../inspect/site-query.ts";
import type { Comparison } from "./comparison.ts";
import { refusalOf } from "./rollout-edits.ts";
import type { RunPreview } from "./run-preview.ts";
import { siteDifferences, type Wanted } from "./site-differences.ts";

/** The hub polls the repository, so it may take this long to read a change. */
const UNREAD_MS = 3_600_000;

export async function compareSites({ hub, signing, notice, rollouts }: Comparison, preview: RunPreview): Promise<void> {
  if (hub === null) return;
  const { repository } = signing.checkout;
  const isRecent = (time: number): boolean => signing.context.now - time < UNREAD_MS;
  // The runs are read first, because a run may complete in between.
  const { runs, commit, unread, ...seen } = await hub.client.rollouts({ last: 1, commit: repository.commit });
  const rows = new Map((await querySites(hub.client, {})).map((row) => [row.id, row]));
  const wanted: Wanted[] = [];
  for (const rollout of rollouts) {
    const { name, file, spec } = rollout;
    const { versions } = await readHistory(repository, spec.bundle);
    const published = versions.find(({ manifest }) => manifest.version === spec.version);
    // A token with a limited role does not see every rollout that the hub has read.
    const isLeftOut =
      preview.starting.has(name) ||
      (commit?.read === true
        ? commit.changedSince.includes(name) || !seen.rollouts.some((each) => each.name === name)
        : isRecent(1000 * (await lastChange(repository, [file])).committedAt));
    const run = runs.findLast((each) => each.rollout === name);
    wanted.push({ name, spec, published, isCompared: !isLeftOut, refusal: refusalOf(seen, rollout), run });
  }
  const sites = [...preview.records.values()].flatMap(({ before, record }) => {
    const row = rows.get(record.id);
    const isNew = before !== record || isRecent(Date.parse(record.createdAt));
    if (row === undefined || record.retired === true) return [];
    return isNew && !equalJson(row.labels, record.labels) ? [] : { record, row };
  });
  for (const { text, isDecided } of siteDifferences(wanted, sites, unread))
    notice(isDecided ? "warning" : "waiting", [], text);
}
