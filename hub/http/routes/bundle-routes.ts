import * as z from "zod/mini";
import { bundleDetails as detailsSchema, bundleList as listSchema } from "../../../shared/contract/api/bundle.ts";
import { runChanges } from "../../../shared/contract/api/rollout.ts";
import { formatTimestamp, version } from "../../../shared/contract/documents/schema-types.ts";
import { bundleDetails, bundleList } from "../../views/bundles/bundle-details.ts";
import { changesBetween } from "../../views/bundles/version-changes.ts";
import { type ApiRoute, positiveNumber, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const LIST = readRoute({
  name: "listBundles",
  path: "/api/v1/bundles",
  summary: "All bundles, and how many sites run which version",
  query: z.strictObject({}),
  answer: listSchema,
  handle: ({ seen }) => bundleList(seen.hub.read()),
});

const DETAILS = readRoute({
  name: "getBundle",
  path: "/api/v1/bundles/{name}",
  summary: "The versions of a bundle: who published and signed them, and where they run",
  query: z.strictObject({
    /** Selects only this many of the newest versions, and the older ones that sites still run. */
    last: z.optional(positiveNumber(1000)),
  }),
  answer: detailsSchema,
  hasEtag: true,
  handle: async ({ seen, versionLog, parameters: { name }, query: { last = Number.POSITIVE_INFINITY } }) => {
    // All callers share the log, but the history counts only the sites that the caller may see.
    const changes = await versionLog.changesOf(name);
    const details = bundleDetails(name, seen.hub.read(), changes);
    if (details === null) return problemResponse("not-found", `there is no bundle ${name}`);
    const complete = versionLog.readSince ?? (await seen.hub.eventsCompleteSince());
    const versions = details.versions.filter(({ sites }, index) => index < last || sites.count > 0);
    const history = {
      ...details.history,
      versions: details.history.versions.filter(
        ({ sites }, index, all) => index >= all.length - last || (sites.at(-1) ?? 0) > 0,
      ),
      ...(complete !== null && { completeSince: formatTimestamp(complete) }),
    };
    return { ...details, versions, history };
  },
});

const CHANGES = readRoute({
  name: "compareVersions",
  path: "/api/v1/bundles/{name}/changes",
  summary: "The objects and images that differ between two versions of a bundle",
  query: z.strictObject({ from: version, to: version }),
  answer: runChanges,
  handle: ({ seen, parameters: { name }, query }) => {
    const snapshot = seen.hub.read();
    const [from, to] = [query.from, query.to].map((wanted) => {
      const found = snapshot.bundles.get(name)?.get(wanted);
      return found?.kind === "accepted" ? { version: wanted, digest: found.digest } : undefined;
    });
    if (from === undefined || to === undefined)
      return problemResponse("not-found", `${name} has no version ${from === undefined ? query.from : query.to}`);
    return changesBetween(name, [from, to], snapshot, seen.mirrorFor(name));
  },
});

export const BUNDLE_ROUTES: readonly ApiRoute[] = [LIST, DETAILS, CHANGES];
