import * as z from "zod/mini";
import { agentList } from "../../../shared/contract/api/agents.ts";
import { fleetView } from "../../../shared/contract/api/fleet.ts";
import { fleetExport } from "../../../shared/contract/api/fleet-export.ts";
import { statusView } from "../../../shared/contract/api/status.ts";
import { exportFleet } from "../../views/fleet/fleet-export.ts";
import { currentFleet } from "../../views/fleet/fleet-view.ts";
import { currentStatus } from "../../views/fleet/status-view.ts";
import { listAgents } from "../../views/sites/agent-list.ts";
import { type ApiRoute, readRoute } from "../api-route.ts";

const bundleQuery = z.object({ bundle: z.optional(z.string()) });

const STATUS = readRoute({
  name: "getStatus",
  path: "/api/v1/status",
  summary: "What needs a person, and the stages of each bundle, without lists of sites",
  answer: statusView,
  handle: async ({ seen, options }) => {
    await options.refresh?.();
    return currentStatus(seen).status;
  },
});

const FLEET = readRoute({
  name: "getFleet",
  path: "/api/v1/fleet",
  summary: "All sites, rollouts and current runs",
  answer: fleetView,
  isLarge: true,
  handle: async ({ seen, options }) => {
    await options.refresh?.();
    return currentFleet(seen);
  },
});

const AGENTS = readRoute({
  name: "listAgents",
  path: "/api/v1/agents",
  summary: "The sites, grouped by agent version, architectures, and the committed digest of `?bundle=`",
  query: bundleQuery,
  answer: agentList,
  handle: ({ seen, query }) => listAgents(seen.hub.read(), query.bundle),
});

const EXPORT = readRoute({
  name: "exportFleet",
  path: "/api/v1/fleet/export",
  summary: "What `skerry rollout plan` needs to work without a hub; `bundle` limits what sites run to one bundle",
  query: bundleQuery,
  answer: fleetExport,
  isLarge: true,
  handle: ({ seen, query }) => exportFleet(seen.hub.read(), query.bundle),
});

export const FLEET_ROUTES: readonly ApiRoute[] = [STATUS, FLEET, AGENTS, EXPORT];
