import { HubSession } from "../../../agent/hub-link/hub-session.ts";
import type * as reportOf from "../../../agent/hub-link/report.ts";
import type * as assignOf from "../../../hub/assignments/assignment-sets.ts";
import { Outbox } from "../../../hub/assignments/outbox.ts";
import type * as decideOf from "../../../hub/engine/decide.ts";
import { Engine } from "../../../hub/engine/engine.ts";
import type * as intakeOf from "../../../hub/engine/process-messages.ts";
import type * as evidence from "../../../hub/rollout/facts/evidence.ts";
import { LeaderLease } from "../../../hub/store/leader-lease.ts";
import type { Batch } from "../../../hub/store/store.ts";
import type * as states from "../../../hub/views/dependencies/dependency-states.ts";
import type * as detector from "../../../hub/views/findings/detector.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { PlantedBug } from "./planted-bugs.ts";

/** Bugs in the messages between hub and sites, and in what the hub stores. */
export const HUB_BUGS: readonly PlantedBug[] = [
  {
    name: "a hub continues after its decision could not be stored",
    breaks: ["stored"],
    often: ["hub-disk-full"],
    methods: () => {
      const prototype = Engine.prototype as unknown as { commit(effect: string, batch: Batch): Promise<void> };
      const { commit } = prototype;
      prototype.commit = function regardless(effect, batch) {
        const done = commit.call(this, effect, batch);
        return effect === "decide" ? done.catch(() => {}) : done;
      };
      return () => {
        prototype.commit = commit;
      };
    },
  },
  {
    name: "the hub believes the presence that it stored before its start",
    breaks: ["proof"],
    often: ["hub-killed"],
    functions: {
      "hub/views/findings/detector.ts fleetContext":
        (real: typeof detector.fleetContext): typeof detector.fleetContext =>
        (snapshot) => ({ ...real(snapshot), connected: undefined }),
    },
  },
  {
    name: "the hub takes itself for well while it has its lease",
    breaks: ["proof"],
    often: ["hub-disk-full"],
    functions: {
      "hub/views/dependencies/dependency-states.ts dependencyStates":
        (real: typeof states.dependencyStates): typeof states.dependencyStates =>
        (facts, now) =>
          real({ ...facts, database: { ...facts.database, failure: null } }, now),
    },
  },
  {
    name: "an agent whose cycles fail repeats its last report",
    breaks: ["proof"],
    often: ["cycles-fail"],
    functions: {
      "agent/hub-link/report.ts withProblem": (): typeof reportOf.withProblem => (report) => report,
    },
  },
  {
    name: "the hub reads the age of a report that does not exist",
    breaks: ["noFault"],
    functions: {
      "hub/rollout/facts/evidence.ts freshUntil": (): typeof evidence.freshUntil => (site, everyMs) =>
        (site.report as NonNullable<typeof site.report>).at + 3 * everyMs,
    },
  },
  {
    name: "the hub acknowledges events that it does not store",
    breaks: ["events"],
    functions: {
      "hub/engine/process-messages.ts processMessages":
        (real: typeof intakeOf.processMessages): typeof intakeOf.processMessages =>
        (...args) => {
          const processed = real(...args);
          return { ...processed, events: processed.events.slice(1) };
        },
    },
  },
  {
    name: "a set is renewed only if its content changed",
    breaks: ["lapsed"],
    weeks: true,
    functions: {
      "hub/assignments/assignment-sets.ts changedSets":
        (real: typeof assignOf.changedSets): typeof assignOf.changedSets =>
        (input) =>
          real(input).filter(({ site, set }) => {
            const { expires: _, number: __, ...before } = input.current.get(site)?.set ?? { expires: "", number: 0 };
            const { expires: ___, number: ____, ...after } = set;
            return !equalJson(before, after);
          }),
    },
  },
  {
    name: "the numbers of sets start again",
    breaks: ["heard", "settled", "numbers"],
    functions: {
      "hub/assignments/assignment-sets.ts changedSets":
        (real: typeof assignOf.changedSets): typeof assignOf.changedSets =>
        (input) =>
          real(input).map((changed) =>
            changed.set.number === 3 ? { ...changed, set: { ...changed.set, number: 1 } } : changed,
          ),
    },
  },
  {
    name: "a hub that starts does not publish the stored sets",
    breaks: ["heard", "settled"],
    methods: () => {
      const { enqueue } = Outbox.prototype;
      const started = new WeakSet<Outbox>();
      Outbox.prototype.enqueue = function quietAtStart(sets) {
        if (started.has(this)) enqueue.call(this, sets);
        started.add(this);
      };
      return () => {
        Outbox.prototype.enqueue = enqueue;
      };
    },
  },
  {
    name: "a site does not repeat messages without acknowledgement",
    breaks: ["heard", "settled"],
    methods: () => {
      const { wakeIn } = HubSession.prototype;
      HubSession.prototype.wakeIn = () => null;
      return () => {
        HubSession.prototype.wakeIn = wakeIn;
      };
    },
  },
  {
    name: "a hub continues with an expired lease",
    breaks: ["oneHub"],
    often: ["hub-stopped", "hub-second", "broker-faulty"],
    methods: () => {
      const { isValid } = LeaderLease.prototype;
      LeaderLease.prototype.isValid = () => true;
      return () => {
        LeaderLease.prototype.isValid = isValid;
      };
    },
  },
  {
    name: "a hub does not detect that it was restored",
    breaks: ["heard", "settled"],
    often: ["hub-restored"],
    functions: {
      "hub/engine/process-messages.ts processMessages":
        (real: typeof intakeOf.processMessages): typeof intakeOf.processMessages =>
        (...args) => ({ ...real(...args), restored: null }),
    },
  },
  {
    name: "a restored hub continues without a person",
    breaks: ["restored"],
    often: ["hub-restored"],
    functions: {
      "hub/engine/decide.ts decide":
        (real: typeof decideOf.decide): typeof decideOf.decide =>
        (fleet, ...rest) =>
          real({ ...fleet, restored: null }, ...rest),
    },
  },
  {
    name: "a hub that starts does not wait for its sites to reconnect",
    breaks: ["returned"],
    often: ["hub-killed", "hub-restored"],
    functions: {
      "hub/engine/decide.ts decide":
        (real: typeof decideOf.decide): typeof decideOf.decide =>
        (fleet, ...rest) =>
          real({ ...fleet, returning: null }, ...rest),
    },
  },
  {
    name: "a restored hub starts new rollouts from Git",
    breaks: ["restored"],
    often: ["hub-restored"],
    functions: {
      "hub/engine/decide.ts decide":
        (real: typeof decideOf.decide): typeof decideOf.decide =>
        (fleet, input, ...rest) =>
          real({ ...fleet, restored: (input.changes ?? []).length === 0 ? fleet.restored : null }, input, ...rest),
    },
  },
];
