import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { SiteLogin } from "../../../hub/http/auth/site-login.ts";
import { FleetAccess } from "../../../hub/http/fleet-access.ts";
import type { ApiOptions } from "../../../hub/http/options.ts";
import { apiRoutes } from "../../../hub/http/routes.ts";
import { apiServer } from "../../../hub/http/server.ts";
import { staticFiles } from "../../../hub/http/static-files.ts";
import { FleetStream } from "../../../hub/http/stream/fleet-stream.ts";
import type { Person } from "../../../hub/store/store.ts";
import type { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import type { FleetView } from "../../../shared/contract/api/fleet.ts";
import type { StatusWithMap } from "../../../shared/contract/api/status.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { TestProvider } from "../people/provider.ts";
import { runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { DESCRIBED_ROUTES, expectDescribed } from "./api-document.ts";
import { ScriptedHub } from "./hub.ts";
import { siteJoins } from "./joins.ts";
import { peopleOf } from "./people.ts";

/** Everybody who may send a request. `north` is an operator of the team that has site s-1. */
const CALLERS = ["nobody", "viewer", "operator", "approver", "admin", "shared", "north"] as const;
type Caller = (typeof CALLERS)[number];

interface Row {
  /** The request; the default is the route itself. */
  path?: string;
  body?: object;
  /** For the callers in their order, or for all of them. */
  answers: number | readonly [number, number, number, number, number, number, number];
}

const reason = { reason: "a test" };
const run = "/api/v1/rollouts/pos/runs/pos-2";
const ASKED = `/login/command?machine=laptop&challenge=${"a".repeat(64)}`;
const BLOB = `images/blobs/sha256/${"a".repeat(64)}`;
const VERB: Pick<Row, "answers"> = { answers: [401, 403, 200, 403, 200, 200, 404] };

/**
 * What each caller gets from each route of the hub. The site s-2 and the run belong to the team
 * south.
 */
const ROUTES: Readonly<Record<string, Row | readonly Row[]>> = {
  "GET /livez": { answers: 200 },
  "GET /readyz": { answers: 200 },
  // On the port without TLS. `metrics-route.test.ts` has the other.
  "GET /metrics": { answers: 200 },
  "GET /": { answers: 200 },
  "GET /rollouts/*": { path: "/rollouts/pos", answers: 200 },
  "GET /sites/*": { path: "/sites/s-2", answers: 200 },
  "GET /bundles/*": { path: "/bundles/pos", answers: 200 },
  "GET /applications": { answers: 200 },
  "GET /commits/*": { path: "/commits/2f81c04", answers: 200 },
  "GET /events": { answers: 200 },
  "GET /audit": { answers: 200 },
  "GET /icon.svg": { answers: 200 },
  "GET /app.js": { answers: 200 },
  "GET /app.css": { answers: 200 },
  "GET /mirror/*": { path: "/mirror/file", answers: [200, 200, 200, 200, 200, 200, 403] },
  "GET /api/v1/fleet": { answers: 200 },
  "GET /api/v1/agents": { answers: 200 },
  "GET /api/v1/fleet/export": { answers: 200 },
  "GET /api/v1/rollouts": { answers: 200 },
  "GET /api/v1/rollouts/:name/runs/:id/diffs/:hash": [
    { path: `${run}/diffs/${"a".repeat(32)}`, answers: [200, 200, 200, 200, 200, 200, 404] },
    { path: `${run}/diffs/a%00`, answers: 404 },
  ],
  "GET /api/v1/rollouts/:name/runs/:id/return": {
    path: `${run}/return`,
    answers: [200, 200, 200, 200, 200, 200, 404],
  },
  "GET /api/v1/rollouts/:name/runs/:id/changes": {
    path: `${run}/changes`,
    answers: [200, 200, 200, 200, 200, 200, 404],
  },
  "GET /api/v1/rollouts/:name/preview": [
    {
      path: `/api/v1/rollouts/pos/preview?file=${encodeURIComponent("{ kind: Rollout/v1, bundle: pos, version: 1.1.0, sites: {} }")}`,
      answers: [200, 200, 200, 200, 200, 200, 404],
    },
    { path: "/api/v1/rollouts/pos/preview?file=kind", answers: [400, 400, 400, 400, 400, 400, 404] },
  ],
  "GET /api/v1/rollouts/:name": { path: "/api/v1/rollouts/pos", answers: [200, 200, 200, 200, 200, 200, 404] },
  "GET /api/v1/rollouts/:name/runs/:id": { path: run, answers: [200, 200, 200, 200, 200, 200, 404] },
  "GET /api/v1/sites": { answers: 200 },
  "GET /api/v1/sites/:id": { path: "/api/v1/sites/s-2", answers: [200, 200, 200, 200, 200, 200, 404] },
  "GET /api/v1/bundles": { answers: 200 },
  "GET /api/v1/bundles/:name": { path: "/api/v1/bundles/pos", answers: 200 },
  "GET /api/v1/bundles/:name/changes": { path: "/api/v1/bundles/pos/changes?from=0.1.0&to=0.2.0", answers: 404 },
  "GET /api/v1/bundles/:name/revert": {
    path: "/api/v1/bundles/pos/revert",
    answers: [200, 200, 200, 200, 200, 200, 404],
  },
  "GET /api/v1/sites/:id/objects": {
    path: "/api/v1/sites/s-2/objects",
    answers: [200, 200, 200, 200, 200, 200, 404],
  },
  "GET /api/v1/openapi.json": { answers: 200 },
  "GET /api/v1/events": { answers: 200 },
  "GET /api/v1/timeline": [
    { answers: 200 },
    { path: "/api/v1/timeline?since=2026-02-01T00:00:00Z&until=2026-01-01T00:00:00Z", answers: 400 },
  ],
  "GET /api/v1/commits": { answers: 200 },
  "GET /api/v1/sites/:id/past": { path: "/api/v1/sites/s-2/past", answers: [200, 200, 200, 200, 200, 200, 404] },
  "POST /api/v1/known": {
    body: { ...reason, sites: ["s-2"], cause: "offline", until: "2026-12-01T00:00:00Z" },
    ...VERB,
  },
  "GET /api/v1/stream": { answers: 200 },
  "GET /api/v1/changes": { answers: 200 },
  "GET /api/v1/status": { answers: 200 },
  "GET /api/v1/status/changes": { answers: 200 },
  "GET /api/ui/changes": { answers: 200 },
  "GET /api/ui/names": { answers: 200 },
  "GET /api/ui/fleet-verbs": { answers: 200 },
  "GET /api/ui/unfinished": { answers: 200 },
  "GET /api/ui/events": { answers: 200 },
  "GET /api/ui/event-counts": { answers: 200 },
  "GET /api/ui/sites": { answers: 200 },
  "GET /api/ui/site-verbs": { answers: 200 },
  "GET /api/ui/sites.csv": { answers: 200 },
  "GET /api/ui/rollouts/:name/runs/:run": {
    path: "/api/ui/rollouts/pos/runs/pos-2",
    answers: [200, 200, 200, 200, 200, 200, 404],
  },
  "GET /api/v1/me": { answers: [401, 200, 200, 200, 200, 200, 200] },
  "GET /api/v1/joins": { answers: 200 },
  "POST /api/v1/joins": {
    body: { name: "spring", until: "2026-12-01T00:00:00Z", tokens: [{ hash: "a".repeat(64), limit: 1 }] },
    answers: [401, 403, 200, 403, 200, 200, 403],
  },
  "DELETE /api/v1/joins/:batch": { path: "/api/v1/joins/none?who=ann", answers: [401, 403, 404, 403, 404, 404, 403] },
  "POST /api/v1/rollouts/:name/runs/:id/:verb": [
    { path: `${run}/abort`, body: reason, ...VERB },
    { path: `${run}/pause`, body: reason, answers: [401, 403, 200, 200, 200, 200, 404] },
    { path: `${run}/approve`, body: reason, answers: [401, 403, 403, 409, 409, 403, 403] },
  ],
  "POST /api/v1/bundles/:name/revert": {
    path: "/api/v1/bundles/pos/revert",
    body: reason,
    answers: [401, 403, 200, 403, 200, 200, 404],
  },
  "POST /api/v1/fleet/:verb": {
    path: "/api/v1/fleet/pause",
    body: reason,
    answers: [401, 403, 200, 200, 200, 200, 403],
  },
  "POST /api/v1/sites/:id/:verb": { path: "/api/v1/sites/s-2/sync", body: reason, ...VERB },
  "POST /api/v1/sites/:id/revert": { path: "/api/v1/sites/s-2/revert", body: { ...reason, bundle: "pos" }, ...VERB },
  "POST /api/v1/sites/:id/logs": { path: "/api/v1/sites/s-2/logs", body: { workload: "till" }, ...VERB },
  "POST /api/v1/sites/:id/restart": {
    path: "/api/v1/sites/s-2/restart",
    body: { ...reason, workload: "till" },
    ...VERB,
  },
  "POST /api/v1/sites/:id/suspend": { path: "/api/v1/sites/s-2/suspend", body: { ...reason, for: "2h" }, ...VERB },
  "POST /api/v1/sites/:id/resume": { path: "/api/v1/sites/s-2/resume", body: reason, ...VERB },
  "POST /api/v1/sites/:id/run": {
    path: "/api/v1/sites/s-2/run",
    body: { ...reason, bundle: "pos", action: "test", id: "a" },
    ...VERB,
  },
  "POST /api/v1/sites/:id/result": {
    path: "/api/v1/sites/s-2/result",
    body: { bundle: "pos", action: "test" },
    ...VERB,
  },
  "GET /api/v1/sites/:id/drive": { path: "/api/v1/sites/s-1/drive", answers: [401, 403, 200, 403, 200, 200, 403] },
  "POST /api/v1/visits": {
    body: { visit: { kind: "Report/v1", site: "s-1", hello: "AA==", report: "AA==", events: [] } },
    answers: [401, 403, 200, 403, 200, 200, 403],
  },
  "GET /api/v1/images": { answers: [200, 200, 200, 200, 200, 200, 403] },
  "POST /api/v1/images": {
    path: `/api/v1/images?path=${BLOB}&sha256=${"a".repeat(64)}&size=9&offset=5`,
    body: {},
    answers: [401, 403, 200, 403, 200, 200, 403],
  },
  "DELETE /api/v1/images": { path: `/api/v1/images?path=${BLOB}`, answers: [401, 403, 200, 403, 200, 200, 403] },
  "GET /api/v1/people": { answers: [401, 200, 200, 200, 200, 200, 403] },
  "GET /api/v1/audit": { answers: [401, 403, 403, 403, 200, 200, 403] },
  "GET /api/ui/audit.csv": { answers: [401, 403, 403, 403, 200, 200, 403] },
  "GET /login": { answers: [200, 303, 303, 303, 303, 303, 303] },
  "GET /login/provider": { answers: 303 },
  "GET /login/callback": { answers: 400 },
  // With a token in a header, a browser still has to sign in.
  "GET /login/command": { path: ASKED, answers: 200 },
  // Only the hub's own page may send these.
  "POST /login": { body: {}, answers: 403 },
  "POST /login/command": { path: ASKED, answers: 403 },
  // Ends the session of `skerry login`, and does nothing to a token.
  "POST /logout": { answers: [403, 204, 204, 204, 204, 204, 204] },
  // These have proofs of their own.
  "POST /login/command/session": { body: { code: "", verifier: "" }, answers: 403 },
  "POST /hooks/git": { body: {}, answers: 401 },
  "POST /join": { body: {}, answers: 400 },
  "GET /roots": { answers: 200 },
};

const assets = mkdtempSync(join(tmpdir(), "skerry-roles-"));
for (const file of ["app.js", "app.css", "file"]) writeFileSync(join(assets, file), "");
afterAll(() => rmSync(assets, { recursive: true, force: true }));

let provider: TestProvider;
beforeAll(async () => {
  provider = await TestProvider.start("http://127.0.0.1/login/callback");
});
afterAll(() => provider.stop());

const SHARED = "the-shared-random-word";

function hubOptions(): ApiOptions & { hub: ScriptedHub } {
  const labels = (team: string) => ({ labels: { team } });
  const members = [siteOf("s-1", {}, labels("north")), siteOf("s-2", {}, labels("south"))];
  const runs = [seen(runOf({ "s-2": [0, "applying"] }))];
  const rollouts = [{ name: "pos", commit: "c", sha256: "", version: "1.2.0", refused: null }];
  const hub = new ScriptedHub(snapshotOf({ members, runs, rollouts }));
  // The hash with a NUL shows that the store is not asked for it.
  for (const hash of ["a".repeat(32), "a\0"]) hub.diffs.set(`pos-2 ${hash}`, { objects: [], unchanged: 0 });
  for (const role of ["viewer", "auditor", "operator", "approver", "admin"] as const)
    know(hub, role, { roles: [role] });
  know(hub, "north", { roles: ["operator"], sites: { team: "north" } });
  const joins = siteJoins();
  const fixed = { host: "127.0.0.1", port: 0, token: SHARED, hookSecret: "a-long-random-word" };
  const folders = { assets, mirror: assets };
  const people = peopleOf(hub, provider.issuer);
  const metrics = async () => "";
  return {
    ...fixed,
    ...folders,
    hub,
    joins,
    people,
    connections: () => new Map(),
    metrics,
    clock: systemClock,
    log: quiet,
  };
}

function know(hub: ScriptedHub, name: string, more: Pick<Person, "roles" | "sites">): void {
  const hash = createHash("sha256").update(tokenOf(name)).digest("hex");
  hub.people.set(hash, { name, hash, emails: [], createdAt: 0, ...more });
}

function tokenOf(name: string): string {
  return name === "shared" ? SHARED : `the-own-token-of-${name}`;
}

it("the table has every route of the hub, and no other", () => {
  const options = hubOptions();
  const unused = { ...options, openView: never, changeOf: never, subscribe: () => () => {} };
  const access = new FleetAccess(options, () => ({
    fleet: new FleetStream<FleetView>(unused),
    status: new FleetStream<StatusWithMap>(unused),
    pages: new FleetStream<FleetMoment>(unused),
  }));
  const routes = apiRoutes(options, staticFiles(assets), access).routes.filter(({ method }) => method !== "ALL");
  access.stop();
  expect(Object.keys(ROUTES).toSorted()).toEqual(
    [...new Set(routes.map(({ method, path }) => `${method} ${path}`))].toSorted(),
  );
});

it("the API document has every route of the API", () => {
  const routes = Object.keys(ROUTES).filter((route) => route.includes(" /api/v1/") && !route.includes("openapi"));
  expect(DESCRIBED_ROUTES.toSorted()).toEqual(routes.map(described).toSorted());
});

/** A route as the API document names it. */
function described(route: string): string {
  return route.replaceAll(/:(\w+)/g, "{$1}");
}

function never(): never {
  throw new Error("nobody listens");
}

const cases = Object.entries(ROUTES).flatMap(([route, rows]) =>
  [rows].flat().map((row) => ({ route, path: row.path ?? route.split(" ")[1], ...row })),
);

it.each(cases)("$route: $path", async ({ route, path, body, answers }) => {
  const [method = ""] = route.split(" ");
  const statuses: [Caller, number][] = [];
  for (const caller of CALLERS) {
    const api = await apiServer(hubOptions());
    try {
      const sent = { ...body, ...(caller === "shared" && "reason" in (body ?? {}) && { who: "ann" }) };
      const claims =
        caller === "shared" && /^POST .*\/(?:joins|logs|result|visits)$/.test(route) ? { ...sent, who: "ann" } : sent;
      const headers = caller === "nobody" ? {} : { authorization: `Bearer ${tokenOf(caller)}` };
      const url = api.url + (caller === "shared" ? path : path?.replace("?who=ann", ""));
      const response = await fetch(url, {
        method,
        headers,
        redirect: "manual",
        ...(body && { body: JSON.stringify(claims) }),
      });
      statuses.push([caller, response.status]);
      if (DESCRIBED_ROUTES.includes(described(route))) await expectDescribed(described(route), response);
      else await response.body?.cancel();
    } finally {
      await api.stop();
    }
  }
  const expected = CALLERS.map((caller, index) => [caller, typeof answers === "number" ? answers : answers[index]]);
  expect(statuses).toEqual(expected);
});

it("an auditor gets what a viewer gets, and the audit log", async () => {
  const api = await apiServer(hubOptions());
  const headers = { authorization: `Bearer ${tokenOf("auditor")}` };
  try {
    for (const { route, path, body, answers } of cases) {
      const sent = { method: route.split(" ")[0] ?? "", headers, ...(body && { body: JSON.stringify(body) }) };
      const response = await fetch(api.url + path?.replace("?who=ann", ""), { ...sent, redirect: "manual" });
      await response.body?.cancel();
      const ofViewer = typeof answers === "number" ? answers : answers[CALLERS.indexOf("viewer")];
      expect(response.status, route).toBe(/\/api\/.*\/audit/.test(route) ? 200 : ofViewer);
    }
    for (const path of ["me", "people"])
      expect(await (await fetch(`${api.url}/api/v1/${path}`, { headers })).text()).toMatch(/"roles":\["auditor"/);
  } finally {
    await api.stop();
  }
});

it("the routes of the web UI need a login wherever the API does", async () => {
  const siteLogin = new SiteLogin({
    fleet: "shops",
    keysOf: () => undefined,
    mayRead: () => false,
    clock: systemClock,
  });
  const api = await apiServer({ ...hubOptions(), siteLogin });
  try {
    for (const { path } of cases.filter(({ route }) => route.includes("/api/ui/")))
      expect((await fetch(api.url + path)).status, path).toBe(401);
  } finally {
    await api.stop();
  }
});

it("the routes of the web UI name only the sites that a limited role may see", async () => {
  const api = await apiServer(hubOptions());
  const headers = { authorization: `Bearer ${tokenOf("north")}` };
  try {
    for (const path of ["sites", "sites.csv", "names?ids=s-1,s-2", "changes?part=map", "changes?part=sites"]) {
      const response = await fetch(`${api.url}/api/ui/${path}`, { headers });
      let text = "";
      for await (const piece of response.body ?? []) {
        text += Buffer.from(piece);
        if (text.includes("\n\n")) break;
      }
      expect(new Set(text.match(/\bs-\d/g)), path).toEqual(new Set(["s-1"]));
    }
  } finally {
    await api.stop();
  }
});

it("every command tells the audit log how its sender proved who they are, and from where", async () => {
  const options = hubOptions();
  const api = await apiServer(options);
  const headers = { authorization: `Bearer ${tokenOf("admin")}` };
  try {
    for (const path of [`${run}/pause`, "/api/v1/fleet/pause", "/api/v1/sites/s-2/sync"]) {
      const sent = { method: "POST", headers, body: JSON.stringify(reason) };
      expect((await fetch(api.url + path, sent)).status).toBe(200);
    }
  } finally {
    await api.stop();
  }
  const { acts, fleetActs, siteActs } = options.hub;
  const expected = { by: "token", address: "127.0.0.1", claimedAddress: null };
  for (const acted of [acts, fleetActs, siteActs])
    expect(acted).toEqual([expect.objectContaining({ origin: expected })]);
});
