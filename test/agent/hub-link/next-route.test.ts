import { expect, test } from "vitest";
import {
  afterFailure,
  afterSuccess,
  firstSearch,
  type Progress,
  progressOf,
} from "../../../agent/hub-link/next-route.ts";

const HUB = ["mqtts://a"];

/** Returns the routes of the next attempts, if each of them comes this far. */
function attempts(progress: Progress, count: number, from = firstSearch(HUB), hubs = HUB): string[] {
  let search = from;
  return Array.from({ length: count }, () => {
    const { hub, transport } = search.route;
    search = afterFailure(search, progress, hubs);
    return hubs.length === 1 ? transport : `${hub} ${transport}`;
  });
}

test.each<[string, Progress, string]>([
  ["a proxy removes the upgrade", "no-upgrade", "websocket https websocket https"],
  ["a proxy passes nothing after the upgrade", "upgraded", "websocket https websocket https"],
  ["a proxy closes the connection or stays silent", "connected", "websocket mqtts https websocket"],
  ["a server does not know the path", progressOf(404), "websocket mqtts https websocket"],
  ["a proxy says that the hub is down", "gateway", "websocket https websocket websocket"],
  ["the hub cannot be reached", "nothing", "websocket mqtts websocket mqtts"],
  ["the hub refuses the login", "broker", "websocket websocket websocket websocket"],
])("the order of attempts if %s", (_, progress, expected) => {
  expect(attempts(progress, 4).join(" ")).toBe(expected);
});

test("a restart of the hub sends no site to the last resort, but a new proxy does", () => {
  const connected = afterSuccess(firstSearch(HUB));
  for (const progress of ["gateway", "connected", "upgraded"] as const) {
    expect(attempts(progress, 8, connected)).not.toContain("https");
    expect(attempts(progress, 10, connected)).toContain("https");
  }
  expect(attempts("no-upgrade", 2, connected)).toEqual(["websocket", "https"]);
});

test("every hub gets its turn", () => {
  const hubs = ["mqtts://a", "mqtts://b", "mqtt://c"];
  expect(attempts("no-upgrade", 6, firstSearch(hubs), hubs).join(", ")).toBe(
    "0 websocket, 0 https, 1 websocket, 1 https, 2 mqtt, 0 websocket",
  );
});
