import type { Hono } from "hono";
import { DOCTOR_PATH } from "../../admin/local-hub.ts";
import { dependencyViews } from "../../views/fleet/fleet-view.ts";
import { json } from "../api-route.ts";
import type { ApiOptions } from "../options.ts";
import { hasToken } from "../request-guard.ts";

/** Add this route before those that identify the caller, which need the database. */
export function addDoctorRoute(app: Hono, { doctorToken, hub }: ApiOptions): void {
  if (doctorToken === undefined) return;
  app.get(DOCTOR_PATH, async (context, next) => {
    if (!hasToken(context.req.header("authorization"), doctorToken)) return next();
    hub.pollRepository();
    return json(context, { dependencies: dependencyViews(hub.read()) });
  });
}
