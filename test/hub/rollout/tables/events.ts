/** This file lists what can happen in a row of the tables. */

import { expect } from "vitest";
import { versionKey } from "../../../../hub/fleet/commits.ts";
import { withGap } from "../../../../hub/fleet/gaps.ts";
import { recordRestart } from "../../../../hub/fleet/reconnects.ts";
import type { TroubleKind } from "../../../../hub/fleet/site.ts";
import { askAgain, revertSite } from "../../../../hub/rollout/requests/site-requests.ts";
import { durationMs, shortenDigest } from "../../../../shared/contract/documents/schema-types.ts";
import type { BlockReason } from "../../../../shared/contract/messages/blocked.ts";
import type { OwnerWait } from "../../../../shared/contract/messages/owner.ts";
import type { ReportedState, ReportItem } from "../../../../shared/contract/messages/report.ts";
import { AppError } from "../../../../shared/errors.ts";
import type { RunVerb } from "../../../../shared/run-verbs.ts";
import { reportOf } from "../samples.ts";
import { ScenarioSite } from "../scenario-site.ts";
import { TableHub } from "./table-hub.ts";
import { TableSite } from "./table-site.ts";
import { lookUp, OTHER_BUNDLES, PROPERTIES, VERSIONS } from "./vocabulary.ts";

/** Each key is a regular expression, whose groups become the further arguments. */
type Events<Subject> = Readonly<Record<string, (subject: Subject, ...words: string[]) => void>>;

const STOPPED_WORKLOAD = { object: "apps/v1 Deployment shop/db", replicas: 0, wanted: 1 };

/** These events follow the name of a site, which is one letter. */
const DAYS_AGO = { once: [3], often: [6, 4, 2], daily: [7, 6, 5, 4, 3, 2, 1] };

const OF_SITE: Events<TableSite> = {
  "has a record": () => {},
  "(?:opens|reports)": (site) => site.report(),
  "(?:opens in the|moves) (north|south|west)": (site, region) => {
    site.changeRecord({ labels: { id: site.id, region } });
    site.report();
  },
  leaves: (site) => {
    site.isOnline = false;
    site.store({ presence: "offline", offlineAt: site.hub.now });
  },
  "is unknown to a new hub": (site) => site.store({ presence: "unknown" }),
  returns: (site) => {
    site.isOnline = true;
    site.report();
  },
  "says hello": (site) => site.store({ heardAt: site.hub.now }),
  accepts: (site) => site.accept(),
  begins: (site) => advance(site, "applying"),
  verifies: (site) => advance(site, "verifying"),
  commits: (site) => advance(site, "committed"),
  fails: (site) => fail(site, "reverted"),
  "gets stuck": (site) => fail(site, "stuck"),
  "gets stuck with (\\S+)": (site, name) => {
    site.disk = new ScenarioSite();
    site.disk.fail({ ...site.hub.version(name), record: 1 }, "unhealthy", "stuck", true);
    site.accept();
  },
  "waits for a node": (site) => {
    site.disk.update(site.update(), "verifying");
    site.accept({ items: site.disk.item(0, 1).map((item) => ({ ...item, awaitedNode: "box-3" })) });
  },
  "falls ill": (site) => {
    site.unhealthyObjects = 1;
    site.accept();
  },
  "has a broken till": (site) => {
    [site.unhealthyObjects, site.brokenWorkload] = [1, "apps/v1 Deployment shop/till"];
    site.accept();
  },
  recovers: (site) => {
    [site.unhealthyObjects, site.brokenWorkload] = [0, undefined];
    site.accept();
  },
  "begins to roll back": (site) => fail(site, "reverting"),
  "(ends|cannot end) its rollback": (site, verb) => {
    site.disk.endRollback(verb === "ends" ? "reverted" : "stuck");
    site.accept();
  },
  restarts: (site) => {
    const before = site.state.member.site;
    site.store(recordRestart({ ...before, boot: site.hub.now.toString(16) }, before, site.hub.now));
  },
  "has been healthy for (\\S+)": (site, duration) => {
    site.healthyFor = durationMs(duration) / 1000;
    site.accept();
  },
  // In each of these, the trouble began in the next minute on earlier days.
  "(often|daily|once) had (silence|restarts|bundle \\w+)(?: for (\\S+))?": (site, howOften, kind, duration = "0") =>
    site.addHistory(kind as TroubleKind, lookUp(DAYS_AGO, howOften), durationMs(duration)),
  refuses: (site) => site.accept({ refused: [{ ...site.wanted(), code: "digest" }] }),
  "has a conflict": (site) =>
    site.accept({
      refused: [{ ...site.wanted(), code: "claimed" }],
      blocked: [{ bundle: "pos", reason: "claimed", code: "claimed" }],
    }),
  "is blocked by (.+)": (site, reason) => site.accept({ blocked: [{ bundle: "pos", reason: reason as BlockReason }] }),
  downloads: (site) => site.accept({ images: [{ ...site.wanted(), state: "downloading", message: "" }] }),
  "commits it (untested|tested) without Pods": (site, state) => {
    site.disk.update(site.update(), "committed");
    const scaled = [{ ...STOPPED_WORKLOAD, ...(state === "untested" && { untested: true as const }) }];
    site.accept({ items: site.disk.item(86_400, 0).map((item) => ({ ...item, scaled })) });
  },
  "commits it without data for its check": (site) => {
    site.disk.update(site.update(), "committed");
    site.accept({ items: site.disk.item(86_400, 0).map((item) => ({ ...item, checkWithoutData: "errors" })) });
  },
  "loses a claim with (\\S+)": (site, name) => {
    const { digest, values } = site.hub.version(name);
    const lostClaim = { digest: digest.slice(0, 32), values };
    site.accept({ items: site.disk.item(86_400, 0).map((item) => ({ ...item, lostClaim })) });
  },
  "has lost (.+)": (site, names) => {
    const services = names.split(" and ").map((name) => `v1 Service shop/${name}`);
    site.losses = names === "nothing" ? undefined : services.map((object) => ({ kind: "pods", object, what: "" }));
  },
  "no longer has its losses": (site) => {
    site.losses = undefined;
    site.accept({ items: site.disk.item(86_400, 0) });
  },
  "no longer has its first loss": (site) => {
    const losses = (site.losses = site.losses?.slice(1) ?? []);
    site.accept({ items: site.disk.item(86_400, 0).map((item) => ({ ...item, losses })) });
  },
  "is ready": (site) => site.accept({ prepared: [site.wanted()] }),
  "would change (\\d) values?": (site, count) =>
    site.accept({ prepared: [{ ...site.wanted(), diff: count.repeat(16), ...(count === "0" && { harmless: true }) }] }),
  "is not ready": (site) => site.accept({ prepared: [{ ...site.wanted(), code: "kube" }] }),
  "installs (an unknown )?(\\S+) by USB": (site, unknown, name) => {
    const target = unknown ? lookUp(VERSIONS, name) : site.hub.version(name);
    site.disk.update({ ...target, record: site.state.member.record }, "committed");
    site.report();
  },
  "is visited": (site) => site.importReport(),
  "is sent a drive": (site) => site.writeDrive(),
  "(adopts|begins) its drive( without a report)?": (site, verb, unreported) => {
    const { targets = [], record = 1 } = site.writeDrive() ?? {};
    for (const target of targets) site.disk.update({ ...target, record }, verb === "adopts" ? "committed" : "applying");
    if (!unreported) site.importReport();
  },
  "has an owner": (site) => {
    site.offers = [];
    site.report();
  },
  "waits for its owner's (approval|hold|window)": (site, waitsFor) => {
    site.offers = [{ ...site.wanted(), waitsFor: waitsFor as OwnerWait }];
    site.accept();
  },
  "is approved": (site) => {
    site.offers = [site.wanted()];
    site.accept();
  },
  "is approved for another bundle": (site) => {
    site.offers = [{ ...site.wanted(), bundle: "web" }];
    site.accept();
  },
  "begins an unknown (\\S+)": (site, name) => {
    site.disk.update({ ...lookUp(VERSIONS, name), record: 1 }, "applying");
    site.report();
  },
  "runs (\\S+)": (site, name) => {
    const target = lookUp(OTHER_BUNDLES, name);
    site.hub.publish(target);
    site.otherBundles.push(
      ...reportOf({ bundle: target.bundle, digest: shortenDigest(target.digest) }, undefined).items,
    );
    site.report();
  },
  "sees (\\w+) (healthy|unhealthy|verifying|reverting|stuck)": (site, bundle, state) => {
    const item = site.otherBundles.find((each) => each.bundle === bundle) as ReportItem;
    site.otherBundles[site.otherBundles.indexOf(item)] = {
      ...item,
      state: state.endsWith("healthy") ? "committed" : (state as ReportedState),
      objects: { total: 1, healthy: state === "healthy" ? 1 : 0, drifted: 0 },
    };
    site.report();
  },
  "loses its disk": (site) => {
    site.disk = new ScenarioSite();
    site.report();
  },
  "has a new record": (site) => site.changeRecord({ record: site.state.member.record + 1 }),
  "has a new secret": (site) => site.changeValues(),
  "has a new secret with --no-return": (site) => site.changeRecord({ recordFloors: { pos: site.changeValues() } }),
  "drops the bundle": (site) => site.changeRecord({ bundles: [] }),
  "is retired": (site) => site.changeRecord({ retired: true }),
  "is deleted": ({ hub, id }) => hub.fleet.delete(id),
  "is cloned": (site) => site.store({ cloned: { since: 0, connectedAt: 0 } }),
  "is held": (site) => site.store({ hold: { who: "ada", reason: "sale", at: 0 } }),
  "is held on site": (site) => site.accept({ held: "stock-taking" }),
  "is suspended(?: for (\\w+))?": (site, bundle = "pos") => {
    site.suspended = [{ bundle, by: "hub", note: "an experiment", seconds: 7_200 }];
    site.accept();
  },
  "is no longer suspended": (site) => {
    site.suspended = undefined;
    site.accept();
  },
  "is released": (site) => {
    const { hold: _, ...released } = site.state.member.site;
    site.hub.addSite({ ...site.state.member, site: released });
  },
  "is pinned": (site) => site.storeAnswer(revertSite(site.state, site.hub.facts())),
  "is retried": (site) => site.storeAnswer(askAgain("retry", site.state, site.hub.facts())),
  "is redeployed": (site) => site.storeAnswer(askAgain("redeploy", site.state, site.hub.facts())),
  "waits after an upgrade for (\\S+) of (\\S+)": (site, name, run) =>
    site.store({ asked: { pos: { upgrade: { run, version: versionKey(site.hub.version(name)) } } } }),
};

const OF_FLEET: Events<TableFleet> = {
  "the hub refuses that (.+)": (fleet, event) => expect(() => dispatch(OF_FLEET, fleet, event)).toThrow(AppError),
  "in one commit (.+)": (fleet, events) =>
    fleet.hub.inOneCommit(() => {
      for (const event of events.split(" and ")) dispatch(OF_FLEET, fleet, event);
    }),
  "([a-f]) (.+)": (fleet, id, event) => dispatch(OF_SITE, fleet.site(id), event),
  "each of ([a-f]+) (.+)": (fleet, ids, event) => {
    for (const id of ids) dispatch(OF_SITE, fleet.site(id), event);
  },
  "each of s1 to s(\\d+) (.+)": (fleet, last, event) => {
    for (let number = 1; number <= Number(last); number += 1) dispatch(OF_SITE, fleet.site(`s${number}`), event);
  },
  "apply gives (\\w+) (\\S+)(.*)": ({ hub }, rollout, name, settings) =>
    hub.commitFile(rollout, name, settings.split(" ").slice(1), { isOfApply: true }),
  "ada gives (\\w+) (\\S+)(.*)": ({ hub }, rollout, name, settings) =>
    hub.commitFile(rollout, name, settings.split(" ").slice(1), { startedBy: "ada" }),
  "(v\\S+) (.+)": ({ hub }, name, property) => hub.publish({ ...hub.version(name), ...lookUp(PROPERTIES, property) }),
  "(\\w+) names (\\S+)(.*)": ({ hub }, rollout, name, settings) =>
    hub.commitFile(rollout, name, settings.split(" ").slice(1)),
  "(\\w+) completes (.+)": (fleet, rollout, file) => fleet.complete(rollout, file),
  "(\\w+) loses its file": ({ hub }, rollout) => hub.deleteFile(rollout),
  "(\\w+) gets its file back": ({ hub }, rollout) => hub.restoreFile(rollout),
  "(\\w+) is renamed (\\w+)": ({ hub }, from, to) => hub.renameFile(from, to),
  "the mirror lacks (\\S+)": ({ hub }, name) =>
    Object.assign(hub.overrides, { unavailable: new Set([hub.version(name).digest]) }),
  "the hub blames (\\S+) for crashes": ({ hub }, name) => hub.blame(name),
  "the repository is emptied": ({ hub }) => Object.assign(hub.overrides, { published: new Map() }),
  "sites follow": (fleet) => fleet.follow(),
  "(\\S+) pass": ({ hub }, duration) => {
    hub.now += durationMs(duration);
  },
  "start (\\w+)": ({ hub }, rollout) => hub.start(rollout),
  "start (\\w+) --records-only": ({ hub }, rollout) => hub.startRecordsOnly(rollout),
  "skerry revert(?: --to (\\S+))?(?: as (\\w+))?": ({ hub }, to, who = "ada") => hub.revertBundle(to, who),
  "resume the catching up of (\\w+)": ({ hub }, rollout) => hub.resumeCatchingUp(rollout),
  "(pause|resume|approve|promote|skip|retry|revert|abort) (\\S+)(?: --wave (\\w+))?(?: --site (\\w))?(?: as (\\w+))?": (
    { hub },
    verb,
    run,
    wave,
    site,
    who = "ada",
  ) => hub.command(run, { verb: verb as RunVerb, who, reason: "test", wave, site, lacksSites: who === "customer" }),
  "the fleet is (paused|frozen)": ({ hub }, state) => {
    const pause = { who: "bob", reason: "sale", ...(state === "frozen" && { isFreeze: true as const }) };
    hub.overrides.fleetPauses = [...hub.state().fleetPauses, pause];
  },
  "the fleet resumes": ({ hub }) => Object.assign(hub.overrides, { fleetPauses: [] }),
  "the hub is restored": ({ hub }) => Object.assign(hub.overrides, { term: 2, restored: "the hub was restored" }),
  // Each run keeps its own pause until it is resumed.
  "the restore ends": ({ hub }) => Object.assign(hub.overrides, { restored: null }),
  "the hub suspects its clock": ({ hub }) => Object.assign(hub.overrides, { suspectsClock: true }),
  "the hub has history": (fleet) => {
    for (const id of fleet.hub.fleet.keys()) fleet.site(id).addHistory();
  },
  "the hub is down for (\\S+)": ({ hub }, duration) => {
    hub.overrides.gaps = withGap(hub.overrides.gaps, hub.now, (hub.now += durationMs(duration)));
  },
  "the hub restarts": ({ hub }) =>
    Object.assign(hub.overrides, { returning: { reconnected: 1, of: 2, missing: ["b"] } }),
  "all sites have reconnected": ({ hub }) => Object.assign(hub.overrides, { returning: null }),
};

export class TableFleet {
  readonly hub = new TableHub();
  readonly #sites = new Map<string, TableSite>();

  /** A site joins the fleet when an event first names it. */
  site(id: string): TableSite {
    const site = this.#sites.get(id) ?? new TableSite(id, this.hub);
    this.#sites.set(id, site);
    return site;
  }

  play(event: string): void {
    this.hub.now += 1_000;
    this.hub.news = [];
    const { decision } = this.hub;
    dispatch(OF_FLEET, this, event);
    if (this.hub.decision === decision) this.hub.settle();
  }

  /** The sites that are online commit what they are offered, until nothing more is offered. */
  follow(sites: readonly TableSite[] = [...this.#sites.values()]): void {
    const online = sites.filter(({ isOnline }) => isOnline);
    do {
      for (const site of online) {
        if (site.offered() === undefined) site.accept();
        else advance(site, "committed");
      }
      this.hub.settle();
    } while (online.some((site) => site.offered() !== undefined));
  }

  complete(rollout: string, file: string): void {
    this.play(`${rollout} names ${file}`);
    const sites = [...this.hub.run(rollout).sites].map(([id]) => this.site(id));
    // A gate waits five minutes for a site that has left.
    if (sites.some(({ isOnline }) => !isOnline)) this.hub.now += durationMs("5m");
    this.follow(sites);
    const { id, phase } = this.hub.run(rollout);
    if (phase.kind !== "completed") throw new Error(`${id} has not completed, but is ${phase.kind}`);
  }
}

function advance(site: TableSite, state: "applying" | "verifying" | "committed"): void {
  site.disk.update(site.update(), state);
  site.accept();
}

function fail(site: TableSite, state: ReportedState): void {
  site.disk.fail(site.update(), "unhealthy", state, false);
  site.accept();
}

const PATTERNS = new Map(Object.keys({ ...OF_SITE, ...OF_FLEET }).map((key) => [key, new RegExp(`^${key}$`)]));

function dispatch<Subject>(events: Events<Subject>, subject: Subject, event: string): void {
  for (const [key, happen] of Object.entries(events)) {
    const match = PATTERNS.get(key)?.exec(event);
    if (match) return happen(subject, ...match.slice(1));
  }
  throw new Error(`the tables have no event "${event}"`);
}

/** Plays events that are separated by commas, for tests that look at more than a row can. */
export function fleetAfter(events: string): TableFleet {
  const fleet = new TableFleet();
  for (const event of events.split(", ")) fleet.play(event);
  return fleet;
}
