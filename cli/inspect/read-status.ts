import { type StatusView, statusView } from "../../shared/contract/api/status.ts";
import type { HubClient } from "../hub-client.ts";

export function readStatus(hub: HubClient): Promise<StatusView> {
  return hub.get(statusView, "/api/v1/status");
}
