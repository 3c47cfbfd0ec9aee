import { type RootDocument, webAddressOf } from "../../shared/documents/root.ts";

type Hub = RootDocument["hubs"][number];

/**
 * The entry of the root that new machines ask. The first one may be an MQTT cluster, so the one at
 * which the operator reaches the hub counts more.
 */
export function hubForJoins(hubs: readonly Hub[], reachedAt: string | undefined): Hub | undefined {
  const secure = hubs.filter((hub) => webAddressOf(hub) !== null);
  const origin = URL.parse(reachedAt ?? "")?.origin;
  return secure.find((hub) => webAddressOf(hub) === origin) ?? secure[0];
}
