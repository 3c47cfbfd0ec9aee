import * as z from "zod/mini";
import { commitList } from "../../../shared/contract/api/commits.ts";
import { sitePast } from "../../../shared/contract/api/site-past.ts";
import { timelineView } from "../../../shared/contract/api/timeline.ts";
import { siteId, timestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { commitsAtSite } from "../../views/bundles/commit-at-site.ts";
import { findCommits } from "../../views/bundles/find-commits.ts";
import { type Range, timeline } from "../../views/fleet/timeline.ts";
import { pastOfSite } from "../../views/sites/site-past.ts";
import { type ApiRoute, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const DAY_MS = 86_400_000;

const period = z.strictObject({ since: z.optional(timestamp), until: z.optional(timestamp) });

const TIMELINE = readRoute({
  name: "getTimeline",
  path: "/api/v1/timeline",
  summary: "Past incidents and releases, and coming waves and freezes; by default from a day ago until a day from now",
  query: z.strictObject({ ...period.shape, kind: z.optional(z.literal("incident")) }),
  answer: timelineView,
  hasEtag: true,
  handle: ({ seen: { hub }, query }) => {
    const snapshot = hub.read();
    return timeline(hub, snapshot, { ...rangeOf(query, snapshot.now), only: query.kind });
  },
});

const COMMITS = readRoute({
  name: "findCommits",
  path: "/api/v1/commits",
  summary: "Commits of `main` by hash or by words of their subject, and how far each has come",
  query: z.strictObject({ search: z._default(z.string().check(z.maxLength(200)), ""), site: z.optional(siteId) }),
  answer: commitList,
  // Only people without limits get the mirror, and they may also see all commits.
  handle: ({ seen, query: { search, site } }) => {
    const snapshot = seen.hub.read();
    const found = findCommits(search, snapshot, seen.mirror === null);
    if (site === undefined) return found;
    const member = snapshot.members.find(({ id }) => id === site);
    if (member === undefined) return problemResponse("not-found", `there is no site ${site}`);
    return commitsAtSite(found, member, snapshot);
  },
});

const SITE_PAST = readRoute({
  name: "getSitePast",
  path: "/api/v1/sites/{id}/past",
  summary: "What a site ran during a period, who had approved that, and the site's faults",
  query: period,
  answer: sitePast,
  handle: ({ seen: { hub }, parameters: { id }, query }) => {
    const { members, now } = hub.read();
    const member = members.find((site) => site.id === id);
    if (member === undefined) return problemResponse("not-found", `there is no site ${id}`);
    return pastOfSite(hub, member, rangeOf(query, now));
  },
});

export const HISTORY_ROUTES: readonly ApiRoute[] = [TIMELINE, COMMITS, SITE_PAST];

function rangeOf(query: z.output<typeof period>, now: number): Range {
  const since =
    query.since === undefined
      ? Math.min(now, query.until === undefined ? now : Date.parse(query.until)) - DAY_MS
      : Date.parse(query.since);
  const until = query.until === undefined ? Math.max(now, since) + DAY_MS : Date.parse(query.until);
  if (until < since) throw new AppError("schema", "`until` is earlier than `since`", { fix: "swap the two times" });
  return { since, until };
}
