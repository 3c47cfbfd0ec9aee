/** Two customers share a hub. The bundle and the commits of the second one are not for the first. */
import { expect, onTestFinished, test } from "vitest";
import { API_ROUTES } from "../../../hub/http/route-table.ts";
import { dependencyStates } from "../../../hub/views/dependencies/dependency-states.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch, type VersionRef } from "../../../shared/source/source.ts";
import { line, signedFiles, signedSite } from "../../support/fleet.ts";
import { siteKey } from "../engine/hub-lab.ts";
import { ShopLab } from "../views/shop-lab.ts";
import { startApi } from "./start-api.ts";

const [SHARED = "", FOREIGN = ""] = ["5be0d13", "f0e1a2b"].map((id) => id.padEnd(40, "0"));
const SECRETS = /pos-merger|f0e1a2b|Prepare the takeover/g;
const DRAFT = "{ kind: Rollout/v1, bundle: BUNDLE, version: 1.0.0, sites: {} }";
const PAGES = ["map", "sites", "applications", "site&name=s-1", "bundle&name=BUNDLE", "rollout&name=BUNDLE"];
const UI_PATHS = [
  ...PAGES.map((part) => `/api/ui/changes?page=${encodeURIComponent(`part=${part}`)}`),
  "/api/ui/sites?find=merger",
  "/api/ui/sites.csv",
  "/api/ui/events",
  "/api/ui/event-counts",
  "/api/ui/site-verbs?ids=s-1,s-2",
  "/api/ui/names?ids=s-1,s-2",
  "/api/ui/fleet-verbs",
  "/api/ui/unfinished",
  "/api/ui/audit.csv",
  "/api/ui/rollouts/BUNDLE/runs/BUNDLE-1",
];
const QUERIES = [
  "/api/v1/fleet/export",
  "/api/v1/rollouts?commit=5be0d13",
  ...["takeover", "merger", "f0e1a", "prices"].map((words) => `/api/v1/commits?search=${words}`),
];

/** Either the record of s-1 or the signed scope keeps the bundle `pos-merger` from that site. */
async function twoCustomers(keptBy: string): Promise<ShopLab> {
  const lab = new ShopLab();
  onTestFinished(() => lab.end());
  const bundles = keptBy === "record" ? ["pos"] : ["pos*"];
  const record = signedSite({ id: "s-1", labels: { customer: "a" }, bundles, reportKeys: [line(siteKey("s-1"))] });
  lab.repository.add(recordBranch(sha256Hex("s-1")), signedFiles("sites/s-1.json", record), "s-1");
  lab.addBox("s-1", siteKey("s-1"));
  lab.addSite("s-2", { customer: "b" });
  const source = (commit: string) => ({ repo: "", commit, path: "bundles", inputs: {} });
  lab.publish(1, undefined, { source: source(SHARED) });
  const scope = [{ sites: keptBy === "scope" ? { customer: "b" } : {} }];
  const files = lab.bundleFiles(1, { name: "pos-merger", scope, source: source(FOREIGN) });
  lab.repository.commit("bundles/pos-merger", files, "1.0.0");

  const { versions } = lab.repository.source;
  const author = { name: "Ada", email: "ada@example.com" };
  const commits: VersionRef[] = [
    { id: FOREIGN, version: "Prepare the takeover", branch: "main", author },
    { id: SHARED, version: "Round the prices in pos and pos-merger", branch: "main", author },
  ];
  lab.repository.source.versions = async (head) => (head.startsWith("main") ? commits : versions(head));
  lab.repository.changed.set("rollouts/pos.yaml", { commit: SHARED, ...author });
  lab.repository.changed.set("rollouts/pos-merger.yaml", { commit: FOREIGN, ...author });
  const well = { failure: null, isLeaseValid: true, hasMessages: true };
  const repository = { failure: null, result: null, read: { commit: FOREIGN, at: lab.clock.now() } };
  lab.dependencies = dependencyStates({ database: well, repository, broker: well }, lab.clock.now());
  await lab.start();
  // Both files select all sites, so the hub lists s-1 as left out of the other customer's run.
  await lab.push({ pos: { version: "1.0.0" }, "pos-merger": { bundle: "pos-merger", version: "1.0.0" } });
  const digest = shortenDigest(lab.run("pos-merger-1").run.target.digest);
  const at = formatTimestamp(lab.clock.now());
  if (keptBy === "scope")
    await lab.site("s-1").event({ number: 1, at, kind: "refused", bundle: "pos-merger", digest, code: "scope" });
  return lab;
}

/** Of a stream, this reads only the first event. */
async function textOf(response: Response): Promise<string> {
  let text = "";
  for await (const piece of response.body ?? []) {
    text += Buffer.from(piece);
    if (/^data:.*\n/m.test(text)) break;
  }
  return text;
}

test.each(["record", "scope"])("no answer names a bundle that the %s keeps from a customer's sites", async (keptBy) => {
  const lab = await twoCustomers(keptBy);
  expect([lab.site("s-1").version("pos-merger"), lab.site("s-2").version("pos-merger")]).toEqual([undefined, "1.0.0"]);
  const findPerson = async (hash: string) => {
    const customer = hash === sha256Hex("token-a") ? "a" : "b";
    return { name: customer, hash, emails: [], createdAt: 0, roles: ["admin" as const], sites: { customer } };
  };
  const api = await startApi(Object.assign(lab.hub, { findPerson }));
  onTestFinished(() => api.stop());
  const routes = API_ROUTES.filter(({ method }) => method === undefined).map(({ path }) =>
    path
      .replace("sites/{id}", "sites/s-1")
      .replace("{name}", "BUNDLE")
      .replace("{id}", "BUNDLE-1")
      .replace("bundles/BUNDLE/changes", "$&?from=1.0.0&to=1.0.0")
      .replace(/\/preview$/, `$&?file=${encodeURIComponent(DRAFT)}`),
  );
  const secretsFor = async (customer: string): Promise<Record<string, string[]>> => {
    const found: Record<string, string[]> = {};
    for (const pattern of [...routes, ...UI_PATHS, ...QUERIES]) {
      for (const path of new Set(["pos", "pos-merger"].map((bundle) => pattern.replaceAll("BUNDLE", bundle)))) {
        const response = await fetch(api.url + path, { headers: { authorization: `Bearer token-${customer}` } });
        const text = await textOf(response);
        // A refusal may repeat the name that the caller has guessed.
        const secrets = response.status === 404 ? null : text.match(SECRETS);
        expect(response.status, `${path}: ${text}`).toBeOneOf([200, 403, 404]);
        if (secrets !== null) found[path] = [...new Set(secrets)];
      }
    }
    return found;
  };
  expect(await secretsFor("a")).toEqual({});
  expect(await secretsFor("b")).toMatchObject({
    "/api/ui/changes?page=part%3Dapplications": expect.arrayContaining(["pos-merger", "Prepare the takeover"]),
    "/api/v1/commits?search=takeover": expect.arrayContaining(["f0e1a2b"]),
  });
  const own = await fetch(`${api.url}/api/v1/commits?search=prices`, { headers: { authorization: "Bearer token-a" } });
  expect(await own.json()).toMatchObject({ commits: [{ id: SHARED, subject: "Round the prices in pos and …" }] });
});
