import type { FleetView } from "../../shared/api/fleet.ts";
import { type StatusView, statusView } from "../../shared/api/status.ts";
import { AppError } from "../../shared/errors.ts";
import { statusOf } from "../../shared/findings/status/fleet-status.ts";
import type { HubClient } from "../hub-client.ts";
import { fleetWithFindings } from "../old-releases/older-hub.ts";

/** A hub before 0.9.0 can only send the whole fleet. */
export async function readStatus(hub: HubClient): Promise<StatusView> {
  try {
    return await hub.get(statusView, "/api/v1/status");
  } catch (error) {
    if (error instanceof AppError && error.code === "unsupported") return statusOf(await readFleet(hub));
    throw error;
  }
}

export async function readFleet(hub: HubClient): Promise<FleetView> {
  const answer = await hub.sites();
  return answer.findings ? answer : fleetWithFindings(answer, await hub.metrics());
}
