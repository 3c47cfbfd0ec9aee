import { describe, expect, it } from "vitest";
import { newCounters } from "../../../agent/status/counters.ts";
import { metricsText } from "../../../agent/status/metrics.ts";
import { renderPage } from "../../../agent/status/page.ts";
import { headlineOf } from "../../../agent/status/plain-facts.ts";
import { isAtRest } from "../../../agent/status/status.ts";
import { resultText, statusText } from "../../../agent/status/text.ts";
import { describeBlocked, RUNNING_NOT_ON_DISK } from "../../../shared/contract/messages/blocked.ts";
import { formatDuration } from "../../../shared/format-duration.ts";
import { bundleAt, SCENES, siteAt } from "./sample.ts";

const page = (name: keyof typeof SCENES) => renderPage(SCENES[name] ?? siteAt());

describe("the headline", () => {
  it.each([
    ["Up to date and healthy", siteAt(), true],
    ["Healthy, but updates are on hold", SCENES["held"], false],
    ["Healthy, but not connected to the operator since 2026-11-02T09:10:00Z", SCENES["cutOff"], true],
    ["Healthy, but the update to pos 1.5.0 has failed, so 1.4.2 runs again", SCENES["rolledBack"], false],
    [
      "Healthy, but the operator has not given pos 1.5.0 to this site",
      siteAt({ bundles: [bundleAt({ newer: "1.5.0" })] }),
      true,
    ],
    ["Healthy, but this site cannot tell whether it is up to date", siteAt({ hub: null, sources: [] }), true],
    ["pos 1.4.2 is not healthy", SCENES["down"], false],
    ["pos 1.4.2 is being checked", siteAt({ bundles: [bundleAt({ objects: null })] }), false],
    ["pos 1.4.1 is not healthy", SCENES["sick"], false],
    ["pos 1.5.0 has crashed in the last hour", SCENES["crashing"], true],
    ["Healthy, but pos 1.5.0 waits for your approval", SCENES["approval"], true],
    ["Nothing is installed yet", SCENES["empty"], true],
    ["The agent is not running", siteAt({ running: null }), false],
    ["pos 1.5.0 is stuck", siteAt({ bundles: [bundleAt({ state: "stuck", version: "1.5.0" })] }), true],
    ["pos 1.5.0 is being installed", siteAt({ bundles: [bundleAt({ state: "verifying", version: "1.5.0" })] }), false],
    [
      "pos 1.5.0 cannot be checked",
      siteAt({ bundles: [bundleAt({ version: "1.5.0", objects: null, waitingOn: RUNNING_NOT_ON_DISK })] }),
      false,
    ],
    [
      "Healthy, but the update to pos 1.5.0 cannot start yet",
      siteAt({
        bundles: [bundleAt({ wanted: "1.5.0", waitingOn: "not-on-disk", blocked: { reason: "not-on-disk" } })],
      }),
      false,
    ],
  ])("%s", (text, status = siteAt(), atRest) => {
    expect([headlineOf(status).text, isAtRest(status)]).toEqual([text, atRest]);
  });
});

it("the terminal shows all facts, one in each line", () => {
  expect(statusText(SCENES["sick"] ?? siteAt())).toBe(`pos 1.4.1 is not healthy.

  site       s-0017 (fleet shops)
  agent      0.1.0, since 2026-11-01T10:00:00Z
  hub        mqtt://hub.example.com:1883: not connected, no answer yet
  problem    no connection to the hub: the certificate is issued by CN=Proxy Inc, which is not pinned (hub.example.com)
  clock      the clock is not known to be synced: versions that wait for a time (\`after\`) do not start
  source     https://git.example.com/fleet.git: unreachable
  source     /mnt/stick: quarantined, because it served wrong content
  updates    possibly withheld since 2026-10-30T00:00:00Z
  documents  root 2, site record 3 (the site is retired), head 5, assignment 1.4
  outbox     14 events wait for the hub
  time       2026-11-02T10:00:00Z (the clock may be wrong)

pos 1.4.1: reverted since 2026-11-02T08:00:00Z
  desired    1.5.0
  waiting    1.5.0 has failed here, and no retry was requested
  objects    11 of 12 healthy, 1 drifted
  committed  1.4.2
  previous   1.4.1
  failed     1.5.0 (unhealthy)
  marks      1.7, floor 1.6

base: not installed
  desired    2.0.0
  waiting    not all of its files are downloaded and verified yet

refused
  2026-11-02T07:00:00Z pos threshold: 1 of 2 keys that the delegation pos* asks for signed it
`);
});

it("a bundle that the cluster has run is not called missing if the agent's disk is an old copy", () => {
  const status = siteAt({ bundles: [bundleAt({ version: null, state: "absent", since: null, objects: null })] });
  for (const text of [statusText(status), resultText(status), renderPage(status)]) {
    expect(text).toContain("version unknown");
    expect(text).not.toContain("not installed");
  }
});

describe("the page", () => {
  it("shows the same facts as the terminal", () => {
    for (const text of ["1.4.1", "not connected", "unreachable", "1.5.0 (unhealthy)", "threshold: 1 of 2 keys"])
      expect(page("sick")).toContain(text);
    expect(page("sick")).toContain("<dt>waiting</dt><dd>1.5.0 has failed here, and no retry was requested</dd>");
    expect(page("sick")).not.toMatch(/failed-before|not-on-disk/);
  });

  it.each([
    [{}, ["End the hold"], false],
    [{ byLease: "also" }, ["End the other holds"], true],
    [{ byLease: "only" }, [], true],
  ] as const)("offers to end only the holds that it can end: %o", (lease, buttons, namesProgram) => {
    const html = renderPage(siteAt({ held: { words: "sale", heldForSeconds: 5, leftSeconds: null, ...lease } }));
    expect(html.match(/(?<=<button>)[^<]+/g) ?? []).toEqual(buttons);
    expect(html.includes("A program in the cluster")).toBe(namesProgram);
    expect(html.includes("until you end it")).toBe(!namesProgram);
  });

  it("does not claim to know what the operator has assigned while the site is cut off", () => {
    const html = renderPage({ ...(SCENES["cutOff"] ?? siteAt()), bundles: [bundleAt({ newer: "1.5.0" })] });
    expect(html).toContain("This site has downloaded pos 1.5.0, but cannot ask whether to start it");
    expect(html).not.toContain("has not given");
  });

  it("leads with what the owner wants to know, and folds the numbers away", () => {
    const [shown = "", folded] = page("approval").split("<details>");
    expect(shown).toMatch(
      /Müller Packaging.*waits for your approval.*may restart: till, scanner.*approve pos@1.5.0.*Hold updates/s,
    );
    expect(shown).not.toMatch(/floor|assignment|marks/);
    expect(folded).toMatch(/assignment 1\.4.*floor 1\.6/s);
  });

  const shownText = (name: string): string =>
    (page(name).split(/<main>|<details>/)[1] ?? "").replaceAll(/<[^>]*>/g, " ").replaceAll(/\s+/g, " ");

  it("gives a shop that is cut off a few lines for the help desk", () => {
    expect(shownText("cutOff")).toContain(
      "say This is Kiel 2, site s-0017. Not connected to the operator since 2026-11-02T09:10:00Z . " +
        "This site cannot tell whether it is up to date. The last attempt to connect has failed: connection refused. " +
        "This site has pos 1.4.2.",
    );
    expect(shownText("well")).not.toContain("help desk");
  });

  it("does not call a dead application running, also while it is suspended", () => {
    expect(page("down")).toContain('<span class="state bad">is not healthy</span>');
    expect(shownText("down")).not.toContain("running");
  });

  it("names a suspension on the page and in the terminal, also if the headline is about something worse", () => {
    const status = siteAt({ ...SCENES["cutOff"], suspended: "pos is suspended for 1 h" });
    expect(renderPage(status)).toContain("pos is suspended for 1 h");
    expect(statusText(status)).toContain("pos is suspended for 1 h");
  });

  it("says after a rollback that the old version runs, and that the new one has failed", () => {
    expect(shownText("rolledBack")).toMatch(
      /pos 1.4.2 is running .* update 1.5.0 has failed here, and was rolled back/,
    );
    expect(shownText("rolledBack")).not.toContain("waiting");
  });

  it("lists no bundle that was never meant for the site", () => {
    const refusals = ["pos", "rival"].map((bundle) => ({ bundle, code: "scope" as const, words: "", at: "" }));
    expect(renderPage(siteAt({ refusals })).match(/\w+(?= scope:)/g)).toEqual(["pos"]);
  });

  it("loads nothing, and runs only its own script", () => {
    for (const name of Object.keys(SCENES)) {
      const html = page(name);
      expect(html).not.toMatch(/<[^>]*\s(?:src|href|on[a-z]+)=/);
      expect(html.match(/<script>/g)).toHaveLength(1);
      expect(html).not.toMatch(/url\(|@import/);
    }
  });

  it("escapes text that others wrote", () => {
    expect(page("hostile")).not.toContain("<img");
    expect(page("hostile")).toContain("&#60;img src=x onerror=alert(1)&#62;");
    for (const shown of [page("hostile"), statusText(SCENES["hostile"] ?? siteAt())])
      expect(shown).not.toContain("\u202e");
  });

  it("offers either to hold or to release", () => {
    expect(page("well").match(/<form[^>]*>/g)).toEqual(['<form method="post" action="/hold">']);
    expect(page("held").match(/<form[^>]*>/g)).toEqual(['<form method="post" action="/release">']);
  });
});

it.each([
  [{ reason: "not-on-disk" }, "not all of its files are downloaded and verified yet"],
  [{ reason: "held", message: "stock-taking (command)" }, "updates are on hold: stock-taking (command)"],
  [{ reason: "requires", message: "needs base 2.0.0 or newer" }, "needs base 2.0.0 or newer"],
  [{ reason: "content", message: "PORT has no value" }, "it cannot be rendered for this site: PORT has no value"],
] as const)("the reason for waiting is a sentence: %j", (blocked, text) => {
  expect(describeBlocked(blocked)).toBe(text);
});

it("metrics have the text format of Prometheus, and only labels with fixed sets of values", () => {
  const counters = newCounters();
  Object.assign(counters, { cycles: 3, cycleSeconds: 0.25, driftHealed: 2 });
  counters.crashes.set("OOMKilled", 5);
  counters.requests.set("watch", 4).set("apply", 12);
  counters.lastSuccess.set("hub", 1_793_613_600_500);
  const text = metricsText(SCENES["held"] ?? siteAt(), counters, { up: 10, down: 20 });
  const lines = text.trimEnd().split("\n");
  for (const line of lines)
    expect(line).toMatch(/^(?:# (?:HELP|TYPE) skerry_agent_\w+ .+|skerry_agent_\w+(?:\{\w+="[\w.+-]+"\})? [\d.e+]+)$/);
  expect(lines.filter((line) => !line.startsWith("#") && !line.includes("{state="))).toEqual([
    'skerry_agent_build_info{version="0.1.0"} 1',
    "skerry_agent_held 1",
    'skerry_agent_problem{of="storage"} 0',
    'skerry_agent_problem{of="cycle"} 0',
    "skerry_agent_hub_connected 1",
    "skerry_agent_outbox_events 0",
    "skerry_agent_cycles_total 3",
    "skerry_agent_cycle_duration_seconds_total 0.25",
    "skerry_agent_drift_healed_total 2",
    'skerry_agent_crashes_total{reason="Error"} 0',
    'skerry_agent_crashes_total{reason="OOMKilled"} 5',
    'skerry_agent_crashes_total{reason="ProbeFailed"} 0',
    'skerry_agent_crashes_total{reason="JobFailed"} 0',
    'skerry_agent_crashes_total{reason="Evicted"} 0',
    'skerry_agent_kube_requests_total{verb="apply"} 12',
    'skerry_agent_kube_requests_total{verb="watch"} 4',
    'skerry_agent_link_bytes_total{direction="down"} 20',
    'skerry_agent_link_bytes_total{direction="up"} 10',
    'skerry_agent_last_success_timestamp_seconds{of="hub"} 1793613600.5',
  ]);
  expect(text).not.toContain("pos");
});

it("the status says how often a version has crashed, and why", () => {
  expect(statusText(SCENES["crashing"] ?? siteAt())).toContain(`
  crashes    7 with this version, 5 in the last day
  last crash 4 min ago: container till was killed for its memory (OOMKilled, exit code 137), in apps/v1 Deployment shop/till
`);
});

it("durations are readable", () => {
  expect([0, 59.9, 60, 3_599, 3_600, 90_000, 200_000].map(formatDuration)).toEqual([
    "0 s",
    "59 s",
    "60 s",
    "59 min",
    "60 min",
    "25 h",
    "2 d",
  ]);
});
