import type { ApiRoute } from "./api-route.ts";
import { AUDIT_ROUTES } from "./routes/audit-routes.ts";
import { BUNDLE_REVERT_ROUTES } from "./routes/bundle-revert.ts";
import { BUNDLE_ROUTES } from "./routes/bundle-routes.ts";
import { DRIVE_ROUTES } from "./routes/drive-routes.ts";
import { EVENT_ROUTES } from "./routes/event-routes.ts";
import { FLEET_ROUTES } from "./routes/fleet-routes.ts";
import { CHANGE_FLEET } from "./routes/fleet-verb.ts";
import { HISTORY_ROUTES } from "./routes/history-routes.ts";
import { IMAGE_ROUTES } from "./routes/image-routes.ts";
import { JOIN_ROUTES } from "./routes/join-routes.ts";
import { MARK_KNOWN } from "./routes/mark-known.ts";
import { PEOPLE_ROUTES } from "./routes/people-routes.ts";
import { ROLLOUT_ROUTES } from "./routes/rollout-routes.ts";
import { CHANGE_RUN } from "./routes/run-verb.ts";
import { READ_SITE_LOGS } from "./routes/site-logs.ts";
import { SITE_OPERATION_ROUTES } from "./routes/site-operation.ts";
import { SITE_ROUTES } from "./routes/site-routes.ts";
import { SITE_VERB_ROUTES } from "./routes/site-verb.ts";
import { STREAM_ROUTES } from "./routes/stream-routes.ts";

/** The first route that matches answers, so `/sites/{id}/{verb}` comes last. */
export const API_ROUTES: readonly ApiRoute[] = [
  ...SITE_ROUTES,
  ...ROLLOUT_ROUTES,
  ...BUNDLE_ROUTES,
  ...EVENT_ROUTES,
  ...HISTORY_ROUTES,
  ...FLEET_ROUTES,
  ...STREAM_ROUTES,
  ...PEOPLE_ROUTES,
  ...AUDIT_ROUTES,
  ...JOIN_ROUTES,
  ...DRIVE_ROUTES,
  ...IMAGE_ROUTES,
  CHANGE_RUN,
  ...BUNDLE_REVERT_ROUTES,
  CHANGE_FLEET,
  MARK_KNOWN,
  READ_SITE_LOGS,
  ...SITE_OPERATION_ROUTES,
  ...SITE_VERB_ROUTES,
];
