import { load } from "js-yaml";
import { summariseHealth } from "../../../agent/observe/observe-object.ts";
import type { Revision } from "../../../agent/store/store.ts";
import { applyChanges } from "../../../hub/engine/apply-changes.ts";
import { type FleetMember } from "../../../hub/fleet/site.ts";
import { isFinal, type Run } from "../../../hub/rollout/model/run.ts";
import type { RolloutChange } from "../../../hub/rollout/requests/apply-file.ts";
import { applyVerb } from "../../../hub/rollout/requests/apply-verb.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { refusalReason } from "../../../hub/rollout/requests/verb-rules.ts";
import { durationMs, type VariableValues } from "../../../shared/contract/documents/schema-types.ts";
import { REPORTED_STATES, type Report } from "../../../shared/contract/messages/report.ts";
import { AppError, ERROR_CODES, formatError } from "../../../shared/errors.ts";
import { formatRef } from "../../../shared/kubernetes/kube-object.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import { type RunVerb, VERBS } from "../../../shared/run-verbs.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { digestOf, memberOf, reportOf, specOf, targetOf, withReport } from "./samples.ts";
import { describePlan, describeSet, describeSites, describeTurn } from "./scenario-output.ts";
import { ScenarioSite } from "./scenario-site.ts";
import { TableHub } from "./tables/table-hub.ts";

/**
 * Runs the scripts in test/golden/rollout, which work like the interaction-driven tests of etcd's
 * raft. A script has blocks: commands, a line `----`, and what they print. Indented lines belong to
 * the command above them. `v2` is version 1.2.0 with pair 1.2.
 *
 *  fleet                    adds sites, one a line: `ID LABEL=VALUE...`, with these options:
 *                           runs=v1 (with highest=v2, floor=v1, previous=v1), sets=VARIABLE of its record, bundles=pos,web
 *  join ID ...              adds one site
 *  leave ID                 removes a site from the fleet
 *  rollout v2 [seed=x] [by=WHO] [name=pos] [start]
 *                           commits this YAML, without kind, bundle and version; `start`: a person starts the run
 *  step [+10s]              takes a step of all runs, after this time
 *  clock TIME               sets the hub's clock
 *  report ID STATE [vN] ... the site acknowledges its set, gets to this state as an agent does, and reports. Options:
 *                           healthy=SECONDS, down=N objects, values=N|none|HASH, failed=CODE (of the newest run's version),
 *                           failedValues=N, refused=CODE, floor=vN, job=NAME, node=AWAITED, held, irreversible (a phase was completed), unacknowledged,
 *                           lost (the report does not reach the hub)
 *                           sick=NAME (the Deployment that is down), stopped=NAME (scaled to zero, with new Pods)
 *                           base=N (the site also runs the bundle `base`, of which so many objects are down)
 *  explain ID NAME [late]   the site's reports now say that this Deployment made the newest version fail; `late`: at the deadline
 *  prepared ID [CODE]       the site is ready, or why it is not
 *  downloading ID           the site acknowledges its set, and adds to its report that it waits for images
 *  disconnect ID            the broker reports that the site is gone
 *  lose-disk ID [record=N] [unacknowledged]
 *                           the site runs nothing; `record`: it is a new box with a newer site record
 *  file TEXT                the rollout file is invalid or deleted
 *  pause|resume|approve|promote|skip|retry|revert|abort WHO [wave=W] [site=S] [run=R] REASON
 *  show-sites               prints outcomes and assignments
 *  show-rollback            prints what a rollback of the newest run would do
 */
export class Scenario {
  readonly hub = new TableHub(0);
  readonly #sites = new Map<string, ScenarioSite>();
  /** Events of commands, which the next step prints. */
  #notices: string[] = [];
  /** The keys are `site digest`. */
  readonly #causes = new Map<string, { unhealthy: string; isLate?: true }>();
  /** The runs as the last step printed them. */
  readonly #printed = new Map<string, Run>();

  run(commands: string): string {
    const output = parseCommands(commands).flatMap(({ words, body }) => this.#command(words, body));
    return output.map((line) => `${line}\n`).join("");
  }

  #command([command, ...args]: string[], body: string): string[] {
    const [first = ""] = args;
    switch (command) {
      case "fleet":
        for (const line of body.trim().split("\n")) this.#join(line.trim().split(/\s+/));
        return [];
      case "join":
        this.#join(args);
        return [];
      case "leave":
        this.hub.fleet.delete(first);
        return [];
      case "rollout":
        return this.#startRollout(args, body);
      case "step":
        this.hub.now += durationMs((args[0] ?? "+0").slice(1));
        return this.#step();
      case "clock":
        this.hub.now = Date.parse(first);
        return [];
      case "report":
        this.#report(args);
        return [];
      case "explain":
        this.#explain(args);
        return [];
      case "prepared":
        this.#prepared(args);
        return [];
      case "downloading":
        this.#downloading(args);
        return [];
      case "disconnect": {
        const member = this.hub.member(first);
        this.hub.fleet.set(first, {
          ...member,
          site: { ...member.site, presence: "offline", offlineAt: this.hub.now },
        });
        return [];
      }
      case "lose-disk":
        this.#loseDisk(args);
        return [];
      case "file":
        this.#changeFile({
          kind: "stopped",
          seen: { ...seenOf(this.#runOf().rollout, "broken"), refused: args.join(" ") },
          message: args.join(" "),
          code: null,
        });
        return [];
      case "show-sites":
        return describeSites(this.#runOf(), this.hub.sets);
      case "show-rollback": {
        const { sites, left, jobs } = rollbackPreview(this.#runOf(), this.hub.facts(), this.hub.fleet.values());
        return [
          `${sites} go back`,
          ...left.map(({ site, why }) => `cannot go back ${site}: ${why}`),
          ...jobs.map(({ job, sites: count }) => `not undone at ${count}: ${job}`),
        ];
      }
      default:
        return this.#act(oneOf(Object.keys(VERBS) as RunVerb[], command), args);
    }
  }

  #changeFile(change: RolloutChange): void {
    const { hub } = applyChanges([change], this.hub.state(), this.hub.fleet, this.hub.now);
    this.hub.runs = new Map(hub.runs);
    this.hub.files = hub.files;
  }

  #act(verb: RunVerb, [who = "", ...words]: string[]): string[] {
    const isOption = (word: string) => /^(?:wave|site|run)=/.test(word);
    const { wave, site, run } = optionsOf(words.filter(isOption));
    const reason = words.filter((word) => !isOption(word)).join(" ");
    const [action, before, facts] = [{ verb, who, reason, wave, site }, this.#runOf(run), this.hub.facts()];
    const refusal = refusalReason(before, action, facts.runs.get(before.id)?.blockers ?? []);
    if (refusal !== null) return [`refused ${refusal}`];
    const applied = applyVerb(before, action, facts, this.hub.fleet);
    this.hub.runs.set(before.id, applied.run);
    if (applied.news !== null) this.#notices.push(`${applied.news} by ${who}: ${reason}`);
    return [];
  }

  #join([id = "", ...words]: string[]): void {
    const { runs, bundles = "pos", highest = runs, floor, previous, sets, ...labels } = optionsOf(words);
    const more = { bundles: bundles.split(","), ...(sets !== undefined && { sets: { pos: sets.split(",") } }) };
    const member = memberOf(id, labels, more);
    if (runs === undefined || highest === undefined) {
      this.hub.addSite(member);
      return;
    }
    const site = this.#site(id);
    for (const version of [previous, highest, runs].filter((each) => each !== undefined)) {
      const target = targetOf(versionNumber(version));
      this.hub.publish(target);
      site.update(revisionOf(target, 1, version === highest ? floor : undefined), "committed");
    }
    this.hub.addSite(withReport(member, { ...reportOf({}, undefined), items: site.item(86_400, 0) }, -86_400_000));
  }

  #site(id: string): ScenarioSite {
    const site = this.#sites.get(id) ?? new ScenarioSite();
    this.#sites.set(id, site);
    return site;
  }

  #startRollout([version = "", ...words]: string[], body: string): string[] {
    const { seed = "a", name: rollout = "pos", by: startedBy } = optionsOf(words);
    const file = (body === "" ? {} : load(body)) as { values?: VariableValues };
    const target = targetOf(versionNumber(version), file.values);
    this.hub.publish(targetOf(versionNumber(version)));
    const before = this.hub.runs.size;
    try {
      const order = {
        spec: specOf({ ...file, version: target.version }),
        ...(startedBy !== undefined && { startedBy }),
        ...(words.includes("start") && { reason: "once more" }),
      };
      this.#changeFile({
        kind: "start",
        seen: seenOf(rollout, seed),
        target,
        order,
        wentUp: false,
        where: (pointer) => pointer,
      });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return [`refused ${formatError(error)}`];
    }
    if (this.hub.runs.size === before) return [`refused ${this.hub.files.get(rollout)?.refused}`];
    this.#printed.set(this.#runOf().id, this.#runOf());
    return describePlan(this.#runOf().plan);
  }

  #report([id = "", state, ...words]: string[]): void {
    const member = this.hub.member(id);
    const before = member.site.report?.body;
    const target = this.#newestTarget();
    const options = optionsOf(words);
    const version = words.find((word) => /^v\d+$/.test(word)) ?? target.version;
    const { values, failed, failedValues, refused, floor, job } = options;
    const [site, to] = [this.#site(id), oneOf(REPORTED_STATES, state)];
    const hash = values === undefined ? this.#assignedValues(version) : valuesHash(values);
    const revision = revisionOf({ ...targetOf(versionNumber(version)), values: hash }, member.record, floor);
    if (failed !== undefined || to === "stuck") {
      if (site.state === null && revision.digest !== target.digest) site.update(revision, "committed");
      const code = oneOf(ERROR_CODES, failed ?? "unhealthy");
      const failing = { ...target, ...(failedValues !== undefined && { values: valuesHash(failedValues) }) };
      site.fail(revisionOf(failing, member.record), code, to, "irreversible" in options);
    } else site.update(revision, oneOf(["applying", "verifying", "committed"], to));
    if ("lost" in options) return;
    const jobs = job === undefined ? {} : { jobs: [`shop/${job} of 1.${versionNumber(version)}.0: complete`] };
    const node = options["node"] === undefined ? {} : { awaitedNode: options["node"] };
    const { sick } = options;
    const items = site.item(Number(options["healthy"] ?? 0), Number(options["down"] ?? (sick === undefined ? 0 : 1)));
    const waitingOn =
      sick === undefined ? {} : { waitingOn: unhealthyVerdict(sick).reason, unhealthy: deploymentName(sick) };
    const stopped = { object: `apps/v1 Deployment shop/${options["stopped"]}`, replicas: 0, wanted: 2 };
    const scaled = "stopped" in options ? { scaled: [{ ...stopped, untested: true as const }] } : {};
    const base = "base" in options ? this.#baseItem(Number(options["base"])) : [];
    const body: Report = {
      ...reportOf({}, "unacknowledged" in options ? before?.assignment : this.#setNumber(id)),
      items: [...items.map((item) => ({ ...item, ...jobs, ...node, ...waitingOn, ...scaled })), ...base],
      record: member.record,
      ...(refused !== undefined && {
        refused: [{ bundle: "pos", digest: shortDigest(target.version), code: oneOf(ERROR_CODES, refused) }],
      }),
      ...("held" in options && { held: "stock-taking" }),
    };
    const online = { ...member, site: { ...member.site, presence: "online" as const } };
    this.hub.fleet.set(id, this.#withCauses(withReport(online, body, this.hub.now)));
  }

  /** Until a site has explained a failure, its reports are short ones, which leave the cause out. */
  #withCauses(member: FleetMember): FleetMember {
    const { report } = member.site;
    if (report === null) return member;
    const items = report.body.items.map((item) => {
      const cause = this.#causes.get(`${member.id} ${item.failed?.digest}`);
      return item.failed === undefined ? item : { ...item, failed: { ...item.failed, ...cause } };
    });
    const whole = { body: { ...report.body, items }, at: report.at };
    const isShort = items.some(({ failed }) => failed !== undefined && failed.unhealthy === undefined);
    return { ...member, site: { ...member.site, report: isShort ? { ...whole, isShort } : whole } };
  }

  #baseItem(down: number): Report["items"] {
    const site = new ScenarioSite();
    site.update(revisionOf(targetOf(1), 1), "committed");
    return site.item(0, down).map((item) => ({ ...item, bundle: "base" }));
  }

  #explain([id = "", name = "", late]: string[]): void {
    const unhealthy = deploymentName(name);
    const digest = shortDigest(this.#newestTarget().version);
    this.#causes.set(`${id} ${digest}`, late === undefined ? { unhealthy } : { unhealthy, isLate: true });
    const member = this.hub.member(id);
    const refusals = [{ bundle: "pos", digest, words: unhealthyVerdict(name).reason }];
    this.hub.fleet.set(id, this.#withCauses({ ...member, site: { ...member.site, refusals } }));
  }

  #prepared([id = "", code]: string[]): void {
    const member = this.hub.member(id);
    const { version, values } = this.#newestTarget();
    const prepared = {
      bundle: "pos",
      digest: shortDigest(version),
      values,
      record: member.record,
      ...(code !== undefined && { code: oneOf(ERROR_CODES, code) }),
    };
    const body = { ...reportOf({}, this.#setNumber(id)), items: member.site.report?.body.items ?? [] };
    this.hub.fleet.set(id, withReport(member, { ...body, prepared: [prepared] }, this.hub.now));
  }

  #downloading([id = ""]: string[]): void {
    const member = this.hub.member(id);
    const digest = shortDigest(this.#newestTarget().version);
    const { items = [], prepared = [] } = member.site.report?.body ?? {};
    const images = [{ bundle: "pos", digest, state: "downloading" as const, message: "till:2 to node box" }];
    const body = { ...reportOf({}, this.#setNumber(id)), items, prepared, images };
    this.hub.fleet.set(id, withReport(member, body, this.hub.now));
  }

  #loseDisk([id = "", ...words]: string[]): void {
    const options = optionsOf(words);
    const record = Number(options["record"] ?? 1);
    this.#sites.delete(id);
    const report = reportOf({}, "unacknowledged" in options ? undefined : this.#setNumber(id));
    const member = { ...this.hub.member(id), record };
    this.hub.fleet.set(id, withReport(member, { ...report, record, items: [] }, this.hub.now));
  }

  #step(): string[] {
    const { states, changed } = this.hub.turn();
    const commands = this.#notices;
    this.#notices = [];
    return states.flatMap((state) => {
      const { run } = state;
      const before = this.#printed.get(run.id) ?? run;
      this.#printed.set(run.id, run);
      const sets = changed.flatMap((change) => describeSet(change, run));
      const own = commands.filter((words) => words.split(/[ :]/)[0] === run.id);
      return isFinal(before) && sets.length === 0 ? [] : describeTurn(before, state, this.hub.now, sets, own);
    });
  }

  #setNumber(site: string): [number, number] | undefined {
    const set = this.hub.sets.get(site)?.set;
    return set === undefined ? undefined : [set.term, set.number];
  }

  #newestTarget(): Target {
    return [...this.hub.runs.values()].at(-1)?.target ?? targetOf(1);
  }

  #assignedValues(version: string): string {
    const target = this.#newestTarget();
    return versionNumber(version) === versionNumber(target.version) ? target.values : "";
  }

  /** Left out: the newest run. */
  #runOf(id?: string): Run {
    const run = id === undefined ? [...this.hub.runs.values()].at(-1) : this.hub.runs.get(id);
    if (run === undefined) throw new Error("there is no such run");
    return run;
  }
}

/** A scenario after these commands. In them, a semicolon separates lines. */
export function played(...commands: string[]): Scenario {
  const scenario = new Scenario();
  scenario.run(commands.join("\n").replaceAll("; ", "\n"));
  return scenario;
}

const CRASH = "container app exited with code 139";

function deploymentName(name: string): string {
  return formatRef({ apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name });
}

/** Says in the words of the agent that a Deployment crashes. */
function unhealthyVerdict(name: string): { reason: string } {
  const { verdict } = summariseHealth([[deploymentName(name), { health: "failed", reason: `is not ready: ${CRASH}` }]]);
  return { reason: verdict.health === "healthy" ? "" : verdict.reason };
}

/** The hash of a file is the seed of its plan. */
function seenOf(name: string, sha256: string): RolloutChange["seen"] {
  return { name, commit: "0".repeat(40), sha256, version: null, refused: null };
}

function parseCommands(text: string): { words: string[]; body: string }[] {
  const commands: { words: string[]; body: string }[] = [];
  for (const line of text.split("\n")) {
    if (line.trim() === "" || line.startsWith("#")) continue;
    const last = commands.at(-1);
    if (!line.startsWith("  ")) commands.push({ words: line.trim().split(/\s+/), body: "" });
    else if (last !== undefined) last.body += `${line}\n`;
  }
  return commands;
}

function optionsOf(words: readonly string[]): Record<string, string> {
  return Object.fromEntries(words.map((word) => word.split("=")));
}

/** `none` or a number of replicas, or the hash itself. */
function valuesHash(text: string): string {
  if (text === "none") return "";
  return /^[0-9a-f]{16}$/.test(text) ? text : hashValues({ REPLICAS: Number(text) });
}

function revisionOf({ digest, version, pair, floor, values, given }: Target, record: number, own?: string): Revision {
  return { digest, version, pair, floor: own === undefined ? floor : [1, versionNumber(own)], values, given, record };
}

function shortDigest(version: string): string {
  return digestOf(versionNumber(version)).slice(0, 32);
}

/** Of `v2` or `1.2.0`. */
function versionNumber(text: string): number {
  return Number(/^(?:v|1\.)(\d+)/.exec(text)?.[1]);
}

function oneOf<T extends string>(values: readonly T[], text: string | undefined): T {
  const value = values.find((candidate) => candidate === text);
  if (value === undefined) throw new Error(`${text} is none of ${values.join(", ")}`);
  return value;
}
