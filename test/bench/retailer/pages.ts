import type { RunningFleet } from "../../lab/demo/simulated-fleet.ts";
import { BUNDLE } from "./desk.ts";
import { get } from "./hub-work.ts";

/** An open page has one stream, and asks some routes once. */
type Page = readonly [stream: string, ...routes: string[]];

/** Lists what the pages ask for, beginning with those of the fleet, the sites and the rollouts. */
export function pagesOf({ sites }: RunningFleet): Page[] {
  const stream = (page: string): string => `/api/ui/changes?${new URLSearchParams({ page })}`;
  const [rollout, site] = [`${BUNDLE}-production`, sites[1]?.id];
  const versions = `/api/v1/bundles/${BUNDLE}?last=20`;
  return [
    [stream(""), "/api/v1/timeline"],
    [stream("part=sites")],
    [stream(`part=rollout&name=${rollout}`), `/api/v1/rollouts/${rollout}?last=11`, versions],
    [stream("part=applications")],
    [stream(`part=bundle&name=${BUNDLE}`), versions],
    [stream(`part=site&name=${site}`), `/api/v1/sites/${site}`],
    [stream(""), "/api/v1/events?limit=100"],
  ];
}

/** Returns the bytes of JSON that the page needs for its first screen, before compression. */
export async function firstScreenBytes(fleet: RunningFleet, [stream, ...routes]: Page): Promise<number> {
  let text = "";
  for await (const chunk of (await get(fleet, stream)).body ?? []) {
    const piece = Buffer.from(chunk).toString("latin1");
    text += piece;
    if (piece.includes("\n") && /^data:.*\n/m.test(text)) break;
  }
  let bytes = text.indexOf("\n", text.indexOf("data:"));
  for (const route of routes) bytes += (await (await get(fleet, route)).arrayBuffer()).byteLength;
  return bytes;
}
