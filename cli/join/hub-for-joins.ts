import { type RootDocument, webAddressOf } from "../../shared/documents/root.ts";

type Hub = RootDocument["hubs"][number];

/**
 * Chooses the hub in the root that new machines ask. The first entry may be an MQTT cluster, so the
 * address at which the operator reaches the hub is preferred.
 */
export function hubForJoins(hubs: readonly Hub[], reachedAt: string | undefined): Hub | undefined {
  const secure = hubs.filter((hub) => webAddressOf(hub) !== null);
  const origin = URL.parse(reachedAt ?? "")?.origin;
  return secure.find((hub) => webAddressOf(hub) === origin) ?? secure[0];
}
