import * as z from "zod/mini";
import { actionAnswer, actionResultRequest, actionRunRequest } from "../../shared/api/actions.ts";
import { agentList } from "../../shared/api/agents.ts";
import { bundleRevertQuery, bundleRevertRequest, bundleRevertView } from "../../shared/api/bundle-revert.ts";
import { driveContent, visitAnswer, visitRequest } from "../../shared/api/drives.ts";
import { fleetView, revertView } from "../../shared/api/fleet.ts";
import { fleetExport } from "../../shared/api/fleet-export.ts";
import { imageFileList, imageFileQuery, uploadAnswer, uploadQuery } from "../../shared/api/images.ts";
import { joinBatchView, joinList, newJoinBatch } from "../../shared/api/joins.ts";
import { knownAnswer, knownRequest } from "../../shared/api/known.ts";
import { logList, logRequest } from "../../shared/api/logs.ts";
import { auditList, peopleList } from "../../shared/api/people.ts";
import { repairAnswer, restartRequest, resumeRequest, suspendRequest } from "../../shared/api/repair.ts";
import { diffView } from "../../shared/api/rollout.ts";
import { statusView } from "../../shared/api/status.ts";
import {
  fleetVerbAnswer,
  fleetVerbRequest,
  meView,
  siteRevertRequest,
  siteVerbAnswer,
  siteVerbRequest,
  statedNameSchema,
  verbAnswer,
  verbRequest,
} from "../../shared/api/verb.ts";
import { FLEET_VERBS, SITE_VERBS, VERBS, type Verb } from "../../shared/run-verbs.ts";
import type { Permission } from "../../shared/user-roles.ts";
import type { ReadRoute } from "./api-route.ts";
import { auditQuery } from "./routes/audit-routes.ts";
import { BUNDLE_ROUTES } from "./routes/bundle-routes.ts";
import { EVENT_ROUTES } from "./routes/event-routes.ts";
import { HISTORY_ROUTES } from "./routes/history-routes.ts";
import { ROLLOUT_ROUTES } from "./routes/rollout-routes.ts";
import { SITE_ROUTES } from "./routes/site-routes.ts";

/** Describes a route of the API for the OpenAPI document. */
export interface ApiRoute extends Pick<ReadRoute, "name" | "path" | "summary"> {
  /** The default is `get`. */
  method?: "post" | "delete";
  query?: z.ZodMiniObject;
  body?: z.ZodMiniType;
  /** `events` stands for a stream of server-sent events. */
  answer: z.ZodMiniType | "events";
  /** Lists the permissions that the caller of the route needs. */
  verbs?: readonly Permission[];
}

const runPath = "/api/v1/rollouts/{name}/runs/{id}";

export const API_ROUTES: readonly ApiRoute[] = [
  ...SITE_ROUTES,
  ...ROLLOUT_ROUTES,
  ...BUNDLE_ROUTES,
  ...EVENT_ROUTES,
  ...HISTORY_ROUTES,
  {
    name: "getStatus",
    path: "/api/v1/status",
    summary: "What needs a person, and the stages of each bundle, without lists of sites",
    answer: statusView,
  },
  { name: "getFleet", path: "/api/v1/fleet", summary: "All sites, rollouts and current runs", answer: fleetView },
  {
    name: "listAgents",
    path: "/api/v1/agents",
    summary: "The sites, grouped by agent version, architectures, and the committed digest of `?bundle=`",
    query: z.object({ bundle: z.optional(z.string()) }),
    answer: agentList,
  },
  {
    name: "exportFleet",
    path: "/api/v1/fleet/export",
    summary: "What `skerry rollout plan` needs to work without a hub; `bundle` limits what sites run to one bundle",
    query: z.object({
      bundle: z.optional(z.string()),
    }),
    answer: fleetExport,
  },
  {
    name: "getDiff",
    path: `${runPath}/diffs/{hash}`,
    summary: "What a run would change at the sites that reported this hash",
    answer: diffView,
  },
  { name: "getReturn", path: `${runPath}/return`, summary: "What the verb `revert` would do", answer: revertView },
  {
    name: "previewBundleRevert",
    path: "/api/v1/bundles/{name}/revert",
    summary: "What each site would run after a revert of the bundle",
    query: bundleRevertQuery,
    answer: bundleRevertView,
  },
  {
    name: "streamFleet",
    path: "/api/v1/stream",
    summary: "`fleet` events, each with the whole fleet, after changes",
    answer: "events",
  },
  {
    name: "streamChanges",
    path: "/api/v1/changes",
    summary: "The whole fleet once as an event `fleet`, then `change` events with what differs",
    answer: "events",
  },
  {
    name: "streamStatus",
    path: "/api/v1/status/changes",
    summary: "The same events with only the status, and the labels and state of each site",
    answer: "events",
  },
  { name: "getMe", path: "/api/v1/me", summary: "Who is signed in, and their roles", answer: meView },
  { name: "listPeople", path: "/api/v1/people", summary: "Who may do what", answer: peopleList },
  {
    name: "listAudit",
    path: "/api/v1/audit",
    summary: "Who changed what, from where and why, the newest first. Needs the role auditor or admin",
    query: auditQuery,
    answer: auditList,
  },
  { name: "listJoins", path: "/api/v1/joins", summary: "Join files, and machines that wait", answer: joinList },
  {
    name: "createJoin",
    method: "post",
    path: "/api/v1/joins",
    summary: "Let machines join with the tokens of a join file",
    body: newJoinBatch,
    answer: joinBatchView,
    verbs: ["join"],
  },
  {
    name: "revokeJoin",
    method: "delete",
    path: "/api/v1/joins/{batch}",
    summary: "End a join file",
    query: z.object({ who: z.optional(statedNameSchema) }),
    answer: joinBatchView,
    verbs: ["join"],
  },
  {
    name: "getSiteDrive",
    path: "/api/v1/sites/{id}/drive",
    summary: "What a USB drive should bring to a site, with the hub's signed assignment",
    answer: driveContent,
    verbs: ["drive"],
  },
  {
    name: "importVisit",
    method: "post",
    path: "/api/v1/visits",
    summary: "Import a site's report, or a machine's request to join, from a USB drive",
    body: visitRequest,
    answer: visitAnswer,
    verbs: ["drive"],
  },
  {
    name: "listImageFiles",
    path: "/api/v1/images",
    summary: "The files of images in the hub's mirror",
    answer: imageFileList,
  },
  {
    name: "uploadImageFile",
    method: "post",
    path: "/api/v1/images",
    summary: "Add the body, at most 1 MiB, to a file of an image",
    query: uploadQuery,
    answer: uploadAnswer,
    verbs: ["images"],
  },
  {
    name: "deleteImageFile",
    method: "delete",
    path: "/api/v1/images",
    summary: "Delete a file of an image",
    query: imageFileQuery,
    answer: imageFileQuery,
    verbs: ["images"],
  },
  {
    name: "changeRun",
    method: "post",
    path: `${runPath}/{verb}`,
    summary: "Pause, resume, approve or otherwise change a run",
    body: verbRequest,
    answer: verbAnswer,
    verbs: Object.keys(VERBS) as Verb[],
  },
  {
    name: "revertBundle",
    method: "post",
    path: "/api/v1/bundles/{name}/revert",
    summary: "Revert all versions of a bundle after `to`, in all rollouts that the caller may change",
    body: bundleRevertRequest,
    answer: bundleRevertView,
    verbs: ["revert"],
  },
  {
    name: "changeFleet",
    method: "post",
    path: "/api/v1/fleet/{verb}",
    summary: "Pause or resume all rollouts; with dates, a pause is a freeze",
    body: fleetVerbRequest,
    answer: fleetVerbAnswer,
    verbs: FLEET_VERBS,
  },
  {
    name: "markKnown",
    method: "post",
    path: "/api/v1/known",
    summary: "Mark the trouble of sites as known until a time, or remove such marks",
    body: knownRequest,
    answer: knownAnswer,
    verbs: ["mark-known"],
  },
  {
    name: "readSiteLogs",
    method: "post",
    path: "/api/v1/sites/{id}/logs",
    summary: "Ask a site for the last log lines of a workload, or of a version that failed",
    body: logRequest,
    answer: logList,
    verbs: ["logs"],
  },
  {
    name: "restartWorkload",
    method: "post",
    path: "/api/v1/sites/{id}/restart",
    summary: "Ask a site to restart the Pods of a workload",
    body: restartRequest,
    answer: repairAnswer,
    verbs: ["restart"],
  },
  {
    name: "suspendSite",
    method: "post",
    path: "/api/v1/sites/{id}/suspend",
    summary: "Ask a site to let manual changes stay for a time",
    body: suspendRequest,
    answer: repairAnswer,
    verbs: ["suspend"],
  },
  {
    name: "resumeSite",
    method: "post",
    path: "/api/v1/sites/{id}/resume",
    summary: "Ask a site to end the hub's suspension",
    body: resumeRequest,
    answer: repairAnswer,
    verbs: ["suspend"],
  },
  {
    name: "runAction",
    method: "post",
    path: "/api/v1/sites/{id}/run",
    summary: "Ask a site to run an action of a bundle; a request with a known id starts nothing",
    body: actionRunRequest,
    answer: actionAnswer,
    verbs: ["run"],
  },
  {
    name: "readActionResult",
    method: "post",
    path: "/api/v1/sites/{id}/result",
    summary: "Ask a site for the state, exit code and output of an action",
    body: actionResultRequest,
    answer: actionAnswer,
    verbs: ["run"],
  },
  {
    name: "changeSite",
    method: "post",
    path: "/api/v1/sites/{id}/{verb}",
    summary: "Act on a single site",
    body: siteVerbRequest,
    answer: siteVerbAnswer,
    verbs: SITE_VERBS,
  },
  {
    name: "revertSite",
    method: "post",
    path: "/api/v1/sites/{id}/revert",
    summary: "Revert one site to its previous version of a bundle",
    body: siteRevertRequest,
    answer: siteVerbAnswer,
    verbs: ["revert"],
  },
];
