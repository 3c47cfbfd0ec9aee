import * as z from "zod/mini";
import {
  siteDetails as detailsSchema,
  siteList as listSchema,
  siteObjectList as objectsSchema,
} from "../../../shared/contract/api/site.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import {
  dnsLabel,
  duration,
  durationMs,
  formatTimestamp,
  labelKey,
  siteId,
  textPattern,
  version,
} from "../../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../../shared/errors.ts";
import { CAUSE_WORDS, STATE_WORDS } from "../../../shared/findings/site-filter.ts";
import { IMAGE_PATTERN } from "../../../shared/image-search.ts";
import { isFinal } from "../../rollout/model/run.ts";
import { knownVersions } from "../../views/bundles/known-versions.ts";
import { FleetMoment } from "../../views/pages/fleet-moment.ts";
import { searchSites } from "../../views/pages/site-search.ts";
import { siteDetails } from "../../views/sites/site-details.ts";
import { siteList, siteRows } from "../../views/sites/site-list.ts";
import { siteObjectList } from "../../views/sites/site-objects.ts";
import { type ApiRoute, positiveNumber, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

/** More events would take long to read, and would show versions from years ago. */
const MAX_EVENTS = 1000;
/** Each page counts the whole fleet, so short rows come in few pages. */
const BRIEF_PAGE = 10_000;

const selector = z.pipe(
  z.string().check(z.maxLength(2000)),
  z.transform((text: string, context) => {
    try {
      return parseSelector(text);
    } catch (error) {
      context.issues.push({ code: "custom", input: text, message: formatError(error) });
      return z.NEVER;
    }
  }),
);

function listOf(words: readonly string[]) {
  const split = z.transform((text: string) => text.split(","));
  return z.pipe(z.pipe(z.string(), split), z.array(z.enum(words)));
}

const LIST = readRoute({
  name: "listSites",
  path: "/api/v1/sites",
  summary: "Sites by id, filtered and in pages",
  query: z.strictObject({
    /** The syntax is that of `kubectl get -l`, as in `ring=lab,region in (north,south),!closed`. */
    selector: z.optional(selector),
    /** Selects sites by words, as the web UI does: `Kiel 2 offline pos@1.4.0`. */
    find: z.optional(z.string().check(z.maxLength(500))),
    /** Selects the sites with this id or display name. */
    name: z.optional(z.string().check(z.maxLength(200))),
    /** Selects sites by a comma-separated list of states, also by `failed` and `moving`. */
    state: z.optional(listOf(STATE_WORDS)),
    /** Selects the sites that have a finding with one of these comma-separated causes. */
    cause: z.optional(listOf(CAUSE_WORDS)),
    /** Selects the sites that have been offline for more than this time, such as `7d`. */
    offlineFor: z.optional(duration),
    /** Selects only the sites that run this bundle or should run it. */
    bundle: z.optional(dnsLabel),
    /** Selects only the sites that run this version. */
    version: z.optional(version),
    /**
     * Selects only the sites that run a version with this image, given as `NAME[:TAG][@DIGEST]`.
     */
    image: z.optional(textPattern("must be an image such as till:1.2.0", IMAGE_PATTERN).check(z.maxLength(500))),
    /** `true` selects only the sites at which a bundle does not run as it should. */
    waiting: z.optional(z.enum(["true", "false"])),
    /** Names a label. The answer then also counts the sites for each value of the label. */
    by: z.optional(labelKey),
    /**
     * With `true`, a page has 10,000 sites. If sites have more than three bundles, the answer has
     * `usual`, and may leave out the bundles that run their usual version.
     */
    brief: z.optional(z.enum(["true", "false"])),
    limit: z._default(positiveNumber(1000), 100),
    /** This is `next` from the previous page. */
    cursor: z.optional(siteId),
  }),
  answer: listSchema,
  handle: ({ seen, query }) =>
    siteList(seen.hub.read(), seen.connections(), {
      ...query,
      found:
        query.find === undefined
          ? undefined
          : new Set(searchSites(new FleetMoment(seen), query.find).map(({ id }) => id)),
      selector: query.selector ?? {},
      states: query.state,
      causes: query.cause,
      offlineFor: query.offlineFor === undefined ? undefined : durationMs(query.offlineFor) / 1000,
      waiting: query.waiting === "true",
      brief: query.brief === "true",
      limit: query.brief === "true" ? BRIEF_PAGE : query.limit,
    }),
});

const DETAILS = readRoute({
  name: "getSite",
  path: "/api/v1/sites/{id}",
  summary: "One site: what runs there, why not something else, and what ran before",
  query: z.strictObject({}),
  answer: detailsSchema,
  handle: async ({ context, seen: { hub, connections }, parameters: { id } }) => {
    const events = await hub.events({ site: id, limit: MAX_EVENTS });
    const snapshot = hub.read();
    const member = snapshot.members.find((site) => site.id === id);
    if (member === undefined) return problemResponse("not-found", `there is no site ${id}`);
    const row = siteRows(snapshot, connections())(member);
    const changes = await hub.connectionChanges(id);
    const runs = snapshot.runs.filter(({ run }) => !isFinal(run));
    const { bundles, now } = snapshot;
    const preview = hub.previewSite(
      id,
      row.bundles.map(({ bundle }) => bundle),
    );
    const caller = context.get("caller");
    const details = siteDetails(row, {
      preview,
      grants: caller.kind === "person" ? caller.grants : undefined,
      member,
      events,
      versions: knownVersions(snapshot),
      bundles,
      runs,
      changes,
      now,
    });
    const complete = await hub.eventsCompleteSince(id);
    return { ...details, ...(complete !== null && { completeSince: formatTimestamp(complete) }) };
  },
});

const OBJECTS = readRoute({
  name: "getSiteObjects",
  path: "/api/v1/sites/{id}/objects",
  summary: "The objects of a site with their health and drift, as the site sees them now",
  query: z.strictObject({}),
  answer: objectsSchema,
  handle: async ({ seen: { hub }, parameters: { id } }) => {
    const isKnown = hub.read().members.some((site) => site.id === id);
    return isKnown ? siteObjectList(id, await hub.objects(id)) : problemResponse("not-found", `there is no site ${id}`);
  },
});

export const SITE_ROUTES: readonly ApiRoute[] = [LIST, DETAILS, OBJECTS];
