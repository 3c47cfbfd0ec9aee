import { rememberCommits } from "../../../hub/fleet/commits.ts";
import { rememberHealthyTime } from "../../../hub/fleet/healthy-time.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { rememberOutages, rememberTrouble } from "../../../hub/fleet/trouble-record.ts";
import { factsOfBundle, type HubFacts } from "../../../hub/rollout/facts/bundle-facts.ts";
import type { NotCounted } from "../../../hub/rollout/model/reason.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { type RunOrder, startRun } from "../../../hub/rollout/requests/start-run.ts";
import type { SiteSample } from "../../../shared/contract/api/run-status.ts";
import {
  type Rollout,
  rolloutFile,
  type SiteOutcome,
  withRolloutDefaults,
} from "../../../shared/contract/documents/rollout.ts";
import type { Labels, VariableValues } from "../../../shared/contract/documents/schema-types.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import { VERSION } from "../../../shared/version.ts";
import type { Target } from "../../../shared/waves/plan.ts";

/** Version 2 is 1.2.0, with pair 1.2 and floor 1.1. */
export function targetOf(number: number, given: VariableValues = {}): Target {
  const floor = Math.max(1, number - 1);
  return {
    bundle: "pos",
    version: `1.${number}.0`,
    digest: digestOf(number),
    pair: [1, number],
    floor: [1, floor],
    given,
    values: hashValues(given),
  };
}

export function digestOf(number: number): string {
  return sha256Hex(new TextEncoder().encode(`version ${number}`));
}

/** Unless `more` has waves, all sites update at once. */
export function specOf(more: object = {}): Rollout {
  const file = { kind: "Rollout/v1", bundle: "pos", version: "1.2.0", sites: {}, waves: [], ...more };
  return withRolloutDefaults(validate(rolloutFile, file, "rollouts/pos.yaml"));
}

/** Of a hub that has no runs, and is neither paused nor restored. */
export const NO_FACTS: HubFacts = {
  members: new Map(),
  term: 1,
  restored: null,
  fleetPauses: [],
  files: new Map(),
  published: new Map(),
  runs: new Map(),
  archive: new Map(),
};

/** A run before its first step. */
export function runOf(members: readonly FleetMember[], more: Partial<RunOrder> = {}, now = 0): Run {
  const common = {
    id: "pos-1",
    rollout: "pos",
    commit: "c",
    spec: specOf(),
    target: targetOf(2),
    liftsStops: false,
    seed: "x",
  };
  const order = { ...common, ...more };
  return startRun(order, factsOfBundle(order.target.bundle, NO_FACTS, now), members);
}

export function memberOf(id: string, labels: Labels = {}, more: Partial<FleetMember> = {}): FleetMember {
  const site = {
    id,
    boot: "00000000000000aa",
    agent: VERSION,
    heardAt: 0,
    presence: "unknown",
    report: null,
    event: 0,
  } as const;
  return { id, labels, record: 1, bundles: ["pos"], floors: {}, site, assigned: {}, ...more };
}

export function sampleOf(outcome: SiteOutcome, ...sites: string[]): SiteSample {
  return { count: sites.length, first: sites.map((site) => ({ site, outcome, code: null })) };
}

export const ALL_COUNTED: NotCounted = {
  offline: sampleOf("offline"),
  held: sampleOf("held"),
  deferred: sampleOf("deferred"),
};

export function reportOf(item: Partial<ReportItem>, assignment: [number, number] | undefined): Report {
  return {
    number: 1,
    boot: "00000000000000aa",
    ...(assignment === undefined ? {} : { assignment }),
    root: 1,
    record: 1,
    at: "2026-01-01T00:00:00Z",
    synced: true,
    items: [
      {
        bundle: "pos",
        digest: digestOf(1).slice(0, 32),
        values: "",
        record: 1,
        state: "committed",
        since: "2026-01-01T00:00:00Z",
        healthyFor: 0,
        ...item,
      },
    ],
  };
}

export function withReport(member: FleetMember, body: Report, at: number): FleetMember {
  const known = rememberCommits(rememberHealthyTime(rememberOutages(member.site, body, at), body), body);
  return { ...member, site: rememberTrouble({ ...known, heardAt: at, report: { body, at } }, member.site, at) };
}
