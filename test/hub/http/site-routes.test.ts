import { expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { siteDetails, siteList, siteObjectList } from "../../../shared/contract/api/site.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import { held, updating } from "../rollout/outlook.ts";
import { digestOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const short = (version: number) => digestOf(version).slice(0, 32);

function shop(id: string, region: string, version: number, site: Partial<FleetMember["site"]> = {}): FleetMember {
  return siteOf(id, { digest: short(version) }, { labels: { region }, site });
}

function hubWith(members: readonly FleetMember[]): ScriptedHub {
  return new ScriptedHub(snapshotOf({ members, runs: [seen(runOf({ "s-1": [0, "succeeded"] }))] }));
}

const MEMBERS = [
  shop("s-3", "south", 2, { presence: "offline" }),
  shop("s-1", "north", 2),
  shop("s-4", "south", 1),
  shop("s-2", "north", 1),
  siteOf("s-5"),
];

it("pages through sites by id, and counts all of them", async () => {
  const { read } = await serveApi(hubWith(MEMBERS));
  const first = await read(siteList, "/api/v1/sites?limit=2&by=region");
  expect(first.sites.map(({ id }) => id)).toEqual(["s-1", "s-2"]);
  expect(first).toMatchObject({ next: "s-2", total: 5, states: { healthy: 4, offline: 1 } });
  expect(first.groups).toEqual([
    { value: "north", total: 2, states: { healthy: 2 } },
    { value: "south", total: 2, states: { healthy: 1, offline: 1 } },
    { value: null, total: 1, states: { healthy: 1 } },
  ]);
  const second = await read(siteList, `/api/v1/sites?limit=2&cursor=${first.next}`);
  const last = await read(siteList, `/api/v1/sites?limit=2&cursor=${second.next}`);
  expect([...second.sites, ...last.sites].map(({ id }) => id)).toEqual(["s-3", "s-4", "s-5"]);
  expect(last.next).toBeNull();
});

it.each([
  ["selector=region=north", ["s-1", "s-2"]],
  ["selector=region notin (north),region", ["s-3", "s-4"]],
  ["selector=!region", ["s-5"]],
  ["version=1.2.0", ["s-1", "s-3"]],
  ["bundle=pos&version=1.2.0&state=healthy", ["s-1"]],
  ["bundle=other", []],
  ["state=offline,failed", ["s-3"]],
])("filters by %s", async (query, expected) => {
  const { read } = await serveApi(hubWith(MEMBERS));
  const list = await read(siteList, `/api/v1/sites?${encodeURI(query)}`);
  expect([list.sites.map(({ id }) => id), list.total]).toEqual([expected, expected.length]);
});

it("names all faults of a query at once", async () => {
  const { refusal } = await serveApi(hubWith(MEMBERS));
  const { code, detail, fix } = await refusal("/api/v1/sites?state=ill&limit=5000&selector=a in b&nosuch=1");
  expect(code).toBe("bad-request");
  for (const part of ["state", "limit", "selector", "nosuch"]) expect(detail).toContain(part);
  expect(fix).toContain("cursor");
});

it("says why a site does not run what it should", async () => {
  const members = [shop("s-1", "north", 1), shop("s-2", "north", 1), shop("s-3", "north", 1)];
  const run = runOf({ "s-1": [0, "applying"], "s-2": [1, "pending"] });
  const hub = new ScriptedHub(snapshotOf({ members, runs: [seen(run, held(updating()))] }));
  const { read } = await serveApi(hub);
  const list = await read(siteList, "/api/v1/sites?waiting=true");
  expect(list.sites.map(({ id, bundles }) => [id, bundles[0]?.why])).toEqual([
    ["s-1", "installs 1.2.0"],
    ["s-2", 'waits for wave rest of pos-2, which brings 1.2.0. In wave "lab", 0 of 1 sites are updated and healthy'],
  ]);
});

it("one site has its past versions and its last failure", async () => {
  const hub = hubWith(MEMBERS);
  const events: Omit<SiteEvent, "number">[] = [
    { at: "2026-10-01T08:00:00Z", kind: "committed", bundle: "pos", digest: short(1) },
    { at: "2026-10-02T08:00:00Z", kind: "committed", bundle: "other", digest: short(1) },
    { at: "2026-10-03T08:00:00Z", kind: "reverting", bundle: "pos", digest: short(2), code: "kube", words: "denied" },
    { at: "2026-10-03T08:05:00Z", kind: "reverted", bundle: "pos", digest: short(1) },
    { at: "2026-10-09T08:00:00Z", kind: "committed", bundle: "pos", digest: short(2) },
  ];
  for (const [index, event] of events.entries()) {
    hub.stored.push({ row: index + 1, site: "s-1", at: NOW, event: { number: index + 1, ...event } });
  }
  const { read, refusal } = await serveApi(hub);
  hub.changes.set("s-1", [{ at: NOW - 3_600_000, isOnline: true }]);
  const site = await read(siteDetails, "/api/v1/sites/s-1");
  expect(site.connections).toEqual([{ state: "online", from: "2026-11-02T07:00:00Z", until: null }]);
  expect(site.bundles[0]?.history).toEqual([
    { version: "1.2.0", digest: short(2), how: "committed", from: "2026-10-09T08:00:00Z", until: null },
    { version: null, digest: short(1), how: "reverted", from: "2026-10-03T08:05:00Z", until: "2026-10-09T08:00:00Z" },
    { version: null, digest: short(1), how: "committed", from: "2026-10-01T08:00:00Z", until: "2026-10-03T08:05:00Z" },
  ]);
  expect(site.bundles[0]?.lastFailure).toMatchObject({ version: "1.2.0", code: "kube", message: "denied" });
  expect(site.actions.find(({ verb }) => verb === "sync")?.roles).toEqual(["operator", "admin"]);
  expect(await refusal("/api/v1/sites/s-9")).toMatchObject({ code: "not-found", detail: "there is no site s-9" });
});

it("the objects of a site have their health and drift, or the reason why there are none", async () => {
  const hub = hubWith(MEMBERS);
  const { read } = await serveApi(hub);
  const path = "/api/v1/sites/s-1/objects";
  expect(await read(siteObjectList, path)).toMatchObject({ at: null, missing: "the site is offline", bundles: [] });
  const waiting = { name: "till-5d", phase: "Pending", health: "progressing", reason: "ImagePullBackOff" } as const;
  const first = [{ ...waiting, ready: [0, 2] as [number, number], restarts: 1 }];
  const objects = [
    {
      object: "apps/v1 Deployment shop/till",
      health: "failed",
      reason: "no image",
      pods: { total: 3, first },
    } as const,
    { object: "v1 Namespace shop", drift: "labels were changed" },
  ];
  const bundle = { total: 9, healthy: 8, drifted: 1, objects };
  hub.siteObjects = {
    at: NOW,
    objects: [{ bundle: "pos", ...bundle, podsMissing: "RBAC does not allow it" }],
  };
  expect(await read(siteObjectList, path)).toEqual({
    site: "s-1",
    at: "2026-11-02T08:00:00Z",
    missing: null,
    bundles: [
      {
        bundle: "pos",
        total: 9,
        healthy: 8,
        drifted: 1,
        objects: [
          {
            apiVersion: "apps/v1",
            kind: "Deployment",
            namespace: "shop",
            name: "till",
            health: "failed",
            reason: "no image",
            drift: null,
            pods: [{ ...waiting, ready: 0, containers: 2, restarts: 1 }],
            morePods: 2,
          },
          {
            apiVersion: "v1",
            kind: "Namespace",
            namespace: "",
            name: "shop",
            health: "healthy",
            reason: null,
            drift: "labels were changed",
            pods: [],
            morePods: 0,
          },
        ],
        more: 7,
        podsMissing: "RBAC does not allow it",
      },
    ],
  });
});
