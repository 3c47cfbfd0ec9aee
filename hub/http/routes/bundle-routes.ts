import type { Hono } from "hono";
import * as z from "zod/mini";
import { bundleDetails as detailsSchema, bundleList as listSchema } from "../../common/contract/bundle.ts";
import { bundleDetails, bundleList } from "../../views/bundle-details.ts";
import { addReadRoute, type ReadRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const LIST = {
  name: "listBundles",
  path: "/api/v1/bundles",
  summary: "All bundles, and how many sites run which version",
  query: z.strictObject({}),
  answer: listSchema,
} satisfies ReadRoute;

const DETAILS = {
  name: "getBundle",
  path: "/api/v1/bundles/{name}",
  summary: "The versions of a bundle: who published and signed them, and where they run",
  query: z.strictObject({}),
  answer: detailsSchema,
} satisfies ReadRoute;

export const BUNDLE_ROUTES: readonly ReadRoute[] = [LIST, DETAILS];

export function addBundleRoutes(app: Hono): void {
  addReadRoute(app, LIST, ({ seen }) => bundleList(seen.hub.read()));
  addReadRoute(app, DETAILS, async ({ seen, parameters: { name = "" } }) => {
    const snapshot = await seen.hub.readWithArchived(({ target }) => target.bundle === name);
    return bundleDetails(name, snapshot) ?? problemResponse("not-found", `there is no bundle ${name}`);
  });
}
