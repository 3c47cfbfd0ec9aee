import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "../../../shared/kubernetes/kube-object.ts";
import { waitUntil } from "../../support/wait.ts";
import type { Interface } from "./interface.ts";
import type { Release, StoredFleet } from "./stored-fleet.ts";

/** After its start, a hub notifies no site for so long, unless all sites have connected again. */
const RECONNECT_WAIT_MS = 60_000;

const json = (...commands: string[]): string[] => commands.map((command) => `${command} -o json`);
const csv = (...commands: string[]): string[] => commands.map((command) => `${command} -o csv`);
const gets = (...paths: string[]): string[] => paths.map((path) => `GET /api/v1/${path}`);

const SINCE_0_1_0 = [
  ...["/", "/livez", "/readyz"].map((path) => `GET ${path}`),
  ...gets("fleet", "fleet/export", "rollouts", "events?limit=1000", "events?limit=x", "me", "stream"),
  ...gets("rollouts/pos/runs/pos-3/return"),
  ...json("skerry rollout ls", "skerry rollout status pos", "skerry rollout watch pos --for 1s"),
  "skerry rollout plan rollouts/pos.yaml --json",
  "skerry bundle render pos@1.0.0 --site s-1",
  "skerry-hub run --config ../hub.yaml --print-config",
];

const SINCE_0_2_0 = [
  ...SINCE_0_1_0,
  ...["/metrics", "/roots?after=0", "/mirror/index.zst", "/login", "/login/command"].map((path) => `GET ${path}`),
  ...["/rollouts/pos", "/sites/s-1", "/bundles/pos", "/events", "/audit"].map((path) => `GET ${path}`),
  ...["/hooks/git", "/join", "/login", "/login/command", "/login/command/session", "/logout"].map(
    (path) => `POST ${path}`,
  ),
  ...gets("openapi.json", "changes", "sites", "sites/s-1", "bundles", "bundles/pos", "people", "audit", "joins"),
  ...gets("rollouts/pos", "rollouts/pos/runs/pos-2"),
  "skerry audit export",
  ...json(
    "skerry-hub doctor --config ../hub.yaml",
    "skerry-agent doctor --config ../s-1.yaml",
    "skerry doctor",
    "skerry fleet status",
    "skerry fleet events --since 1d",
    "skerry root show",
    "skerry join ls",
    "skerry site ls",
    "skerry site ls --waiting",
    "skerry site show s-1",
    "skerry bundle where pos@1.2.0",
    "skerry rollout history pos",
    "skerry who-can approve --rollout pos",
  ),
];

const CHANGES_SINCE_0_2_0 = json(
  "skerry join create summer --from ../spare.csv --for 1d --each",
  "skerry join revoke summer",
  "skerry site hold s-2 --reason x",
  "skerry rollout pause pos --reason x",
  "skerry fleet pause --reason x",
);

const SINCE_0_8_0 = [
  ...SINCE_0_2_0,
  ...gets("fleet/export?with=scope", "sites/s-2", "sites/ship", "rollouts/pos/runs/pos-3"),
  ...[json, csv].flatMap((format) =>
    format(
      "skerry site show s-2",
      "skerry site show ship",
      "skerry rollout status signage",
      "skerry bundle show pos@1.2.0",
      "skerry secret ls",
      "skerry drive write ../drive ship",
    ),
  ),
  ...csv(
    ...["fleet status", "fleet events --since 1d", "site ls", "bundle where pos@1.2.0", "join ls", "root show"].map(
      (command) => `skerry ${command}`,
    ),
    ...["ls", "status pos", "history pos", "plan rollouts/pos.yaml"].map((command) => `skerry rollout ${command}`),
    ...["status", "plan"].map((command) => `skerry-agent ${command} --config ../s-2.yaml`),
  ),
  ...json("skerry drive read ../drive-returned"),
  ...CHANGES_SINCE_0_2_0,
  ...json("skerry fleet resume --reason x"),
  ...csv("skerry rollout resume pos --reason x"),
];

const EARLIER_SIGNAGE = encodeURIComponent(
  "{ kind: Rollout/v1, bundle: signage, version: 1.0.0, sites: {}, waves: [{ name: all }] }",
);

const SINCE_0_10_0 = [
  ...gets("rollouts/menu-south/runs/menu-south-2", "rollouts/dns/runs/dns-2", "rollouts/printer/runs/printer-2"),
  ...gets("rollouts/kiosk/runs/kiosk-2", "rollouts/pos/runs/pos-3/changes", "bundles/menu", "sites/s-3"),
  ...gets("sites/s-4", "sites/s-4/past", "sites?name=MS%20Skerry", "status", "timeline", "commits?search=pos"),
  ...json(...["menu-south", "dns", "printer", "kiosk"].map((name) => `skerry rollout status ${name}`)),
  ...json("skerry rollout plan menu", "skerry site show s-4", "skerry site ls --cause offline-reverted"),
  "skerry plan --exit-code",
  ...SINCE_0_8_0,
];

/**
 * Requests and commands, in this order. Those that change the fleet come last. `site`: its agent
 * is asked, too.
 */
const USES: Record<Release, { site: string; uses: readonly string[] }> = {
  "0.1.0": {
    site: "s-3",
    uses: [
      ...SINCE_0_1_0,
      ...json("skerry rollout pause pos --reason x"),
      "POST /api/v1/rollouts/pos/runs/pos-3/abort",
    ],
  },
  "0.2.0": {
    site: "s-4",
    uses: [
      ...SINCE_0_2_0,
      ...gets("rollouts/pos/runs/pos-4/diffs/84a379f8f32cde5417d2b2f242e438fb"),
      ...json(
        "skerry bundle show pos@1.3.0",
        "skerry site accept s-5 --batch spring --key ../keys/site --group-key north=../keys/north.key --dry-run",
      ),
      ...CHANGES_SINCE_0_2_0,
    ],
  },
  "0.3.0": {
    site: "s-4",
    uses: [
      ...SINCE_0_2_0,
      ...gets("rollouts?rollout=pos&last=1", "rollouts?run=pos-1", "rollouts/pos/runs/pos-1", "sites/s-4"),
      "GET /mirror/images/blobs/sha256/326145130cb96484dbfec7563b617af0208781047ec35e9ea5d64da803a4c396",
      ...json(
        "skerry bundle show pos@1.2.0",
        "skerry rollout status pos --run pos-1",
        "skerry rollout status signage",
        "skerry rollout history signage",
      ),
      "skerry release signage --version 1.3.0 --dry-run",
      "skerry site label s-1 town=bonn --dry-run",
      ...CHANGES_SINCE_0_2_0,
      ...json("skerry rollout revert pos --reason x"),
    ],
  },
  "0.4.0": {
    site: "s-3",
    uses: [
      ...SINCE_0_2_0,
      ...gets("fleet/export?with=scope", "sites/s-2", "sites/s-3", "sites/s-4", "rollouts/kiosk/runs/kiosk-2"),
      ...gets("rollouts/loyalty/runs/loyalty-2", "rollouts/loyalty/runs/loyalty-2/return"),
      ...gets("rollouts/signage/runs/signage-3", "rollouts/stock/runs/stock-2"),
      ...json(
        ...["kiosk", "loyalty", "signage", "stock"].map((name) => `skerry rollout status ${name}`),
        "skerry rollout history signage",
        "skerry site show s-2",
        "skerry site show s-3",
        "skerry secret ls",
        "skerry fleet pause --from 2027-04-01 --until 2027-04-06 --reason x",
        "skerry fleet resume --freeze 2027-04-02 --reason x",
        "skerry site revert s-1 stock --reason x",
      ),
      // `pos` is paused already.
      ...CHANGES_SINCE_0_2_0.map((command) => command.replace("pause pos", "pause loyalty")),
      ...json("skerry rollout revert pos --reason x", "skerry fleet resume --reason x"),
    ],
  },
  "0.5.0": {
    site: "s-3",
    uses: [
      ...SINCE_0_2_0,
      ...gets("fleet/export?with=scope", "sites/s-2", "sites/s-4", "rollouts/signage/runs/signage-1"),
      ...gets("rollouts/pos/runs/pos-4", "rollouts/kiosk/runs/kiosk-3", "rollouts/stock/runs/stock-4/return"),
      ...json(
        ...["kiosk", "loyalty-north", "menu", "stock"].map((name) => `skerry rollout status ${name}`),
        "skerry rollout history kiosk",
        "skerry site show s-2",
        "skerry site show s-4",
      ),
      // `pos` is reverted.
      ...CHANGES_SINCE_0_2_0.map((command) => command.replace("pause pos", "pause stock")),
      // These end the pause, repeat that request, and end the freeze.
      ...json(...["x", "x", "y"].map((reason) => `skerry fleet resume --reason ${reason}`)),
    ],
  },
  "0.6.0": {
    site: "s-3",
    uses: [
      ...SINCE_0_2_0.map((use) => use.replace("pos-3", "pos-2").replace("pos@1.2.0", "pos@1.1.0")),
      ...gets("fleet/export?with=scope", "sites/s-2", "sites/s-4", "rollouts/menu", "rollouts/screens/runs/screens-2"),
      ...json(
        ...["kiosk", "kiosk-remove", "menu", "screens"].map((name) => `skerry rollout status ${name}`),
        "skerry rollout history signage",
        "skerry bundle show pos@1.1.0",
        "skerry site show s-2",
        "skerry site show s-4",
        "skerry network status",
      ),
      "skerry network set s-1 --keepalive 30s --dry-run",
      ...CHANGES_SINCE_0_2_0,
      ...json("skerry fleet resume --reason x", "skerry rollout revert pos --reason x"),
    ],
  },
  "0.7.0": {
    site: "s-1",
    uses: [
      ...SINCE_0_2_0.map((use) => use.replace("pos-3", "pos-2").replace("pos@1.2.0", "pos@1.1.0")),
      ...gets("fleet/export?with=scope", "sites/s-2", "sites/s-4", "bundles/printer", "rollouts/screens"),
      ...gets("rollouts/printer/runs/printer-2", "rollouts/screens/runs/screens-1/return"),
      ...json(
        ...["kiosk", "printer", "screens"].map((name) => `skerry rollout status ${name}`),
        ...["crashing", "offline", "healthy"].map((state) => `skerry site ls --state ${state}`),
        "skerry rollout history signage",
        "skerry bundle show printer@1.1.0",
        "skerry site show s-4",
        "skerry network status",
      ),
      // `pos` is paused already.
      ...CHANGES_SINCE_0_2_0.map((command) => command.replace("pause pos", "pause printer")),
      ...json("skerry fleet resume --reason x", "skerry rollout resume pos --reason x"),
    ],
  },
  "0.8.0": { site: "s-2", uses: SINCE_0_8_0 },
  "0.9.0": {
    site: "s-2",
    uses: [
      ...gets("rollouts/menu-south/runs/menu-south-2", "bundles/menu", "sites/s-3"),
      ...json("skerry rollout status menu-south", "skerry rollout plan menu"),
      "skerry plan --exit-code",
      ...SINCE_0_8_0,
    ],
  },
  "0.10.0": { site: "s-2", uses: SINCE_0_10_0 },
  "0.11.0": {
    site: "s-2",
    uses: [
      ...gets("rollouts/scale/runs/scale-2", `rollouts/signage/preview?file=${EARLIER_SIGNAGE}`, "audit?who=ada"),
      ...json("skerry rollout status scale"),
      ...SINCE_0_10_0,
    ],
  },
};

/** Uses a stored fleet as scripts do, and notes what they get. Its clock must stand still. */
export async function useFleet(fleet: StoredFleet, release: Release, found: Interface): Promise<void> {
  const { site, uses } = USES[release];
  const use = async (what: string, subject = what): Promise<void> => {
    const { result, text } = await (what.startsWith("skerry") ? runCommand(fleet, what) : sendRequest(fleet, what));
    // What a doctor finds depends on this machine.
    if (what.includes(" doctor "))
      return found.add(`${subject} > []`, ...(JSON.parse(text) as object[]).flatMap(Object.keys));
    found.add(subject, result);
    if (what.endsWith("openapi.json")) found.addOpenApi(JSON.parse(text) as Json);
    else if (what.endsWith("-o csv")) found.addCsv(subject, text);
    else for (const value of jsonIn(text)) found.addJson(subject, value);
  };
  const atSite = (command: string) => `skerry-agent ${command} --config ../${site}.yaml`;
  const until = (command: string, pattern: RegExp) =>
    waitUntil(async () => pattern.test((await fleet.run(command)).out), `${command} prints ${pattern}`, {
      everyMs: 1_000,
    });

  for (const id of new Set(["s-1", site])) await fleet.addCluster(id);
  for (const command of [...json("status", "plan", "diff"), "run --print-config"]) await use(atSite(command));
  await fleet.startHub();
  // A hub of 0.1.0 does not tell whether it has read a commit.
  const commit = (await fleet.run("git rev-parse origin/main")).out.trim();
  await until(release === "0.1.0" ? "skerry rollout ls" : `skerry rollout status pos --commit ${commit}`, /pos-\d/);
  const waitEndsAt = performance.now() + RECONNECT_WAIT_MS;
  // This run asks for its approval only after the hub's wait for the sites.
  if (release === "0.7.0") await until("skerry rollout status printer", /An approver must/);
  for (const what of uses) {
    // The records of these reverts have notified sites. No status there shows the hub's wait.
    const isLateRevert = ["0.4.0", "0.6.0"].includes(release) && what.includes("rollout revert");
    if (isLateRevert) await sleep(Math.max(0, waitEndsAt - performance.now()));
    await use(what);
  }
  fleet.startAgent(site);
  await until(atSite("status -o json"), /^(?=.*"connected": true)(?=.*"sourcedAt": ")(?=.*"healthy": [1-9])/s);
  await use(atSite("status -o json"), "the status of an agent that runs");
}

/** `helpOf` returns the text of `--help`. */
export async function readHelp(helpOf: (command: string) => Promise<string>, found: Interface): Promise<void> {
  const commands = ["skerry", "skerry-agent", "skerry-hub"];
  for (const command of commands) {
    commands.push(...found.addHelp(command, await helpOf(command)).map((name) => `${command} ${name}`));
  }
}

async function runCommand(fleet: StoredFleet, command: string): Promise<{ result: string; text: string }> {
  const { code, out, err } = await fleet.run(command);
  if (out === "") throw new Error(`${command} printed nothing: ${err}`);
  return { result: `exit=${code}`, text: out };
}

async function sendRequest({ hubUrl, token }: StoredFleet, request: string): Promise<{ result: string; text: string }> {
  const [method = "", path = ""] = request.split(" ");
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json", connection: "close" };
  const content = method === "POST" && { body: '{"reason":"x"}' };
  const response = await fetch(hubUrl + path, { method, headers, redirect: "manual", ...content });
  const result = `status=${response.status}`;
  let text = "";
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk).toString();
    // A stream has no end.
    const firstEvent = /^data: (.*)\n/m.exec(text)?.[1];
    if (firstEvent !== undefined) return { result, text: firstEvent };
  }
  return { result, text };
}

/** One value, or one in each line. */
function jsonIn(text: string): Json[] {
  return /^[[{]/.test(text) ? text.split(/\n(?=\{)/).map((part) => JSON.parse(part) as Json) : [];
}
