import type * as admissionOf from "../../../hub/rollout/desired/admission.ts";
import type * as desiredOf from "../../../hub/rollout/desired/desired-version.ts";
import type * as pace from "../../../hub/rollout/desired/pace.ts";
import type * as evidence from "../../../hub/rollout/facts/evidence.ts";
import type * as passedOf from "../../../hub/rollout/gates/passed-gate.ts";
import type * as troubleOf from "../../../hub/rollout/gates/trouble-gate.ts";
import type * as gateOf from "../../../hub/rollout/gates/wave-gate.ts";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import type * as wake from "../../../hub/rollout/progress/site-next-check.ts";
import type * as planOf from "../../../shared/waves/create-plan.ts";
import { AT_ONCE, WITH_WINDOWS } from "../people/rollout-files.ts";
import type { PlantedBug } from "./planted-bugs.ts";

/** The gate passes where it should wait for this. */
function passesAtOnce(name: string, isIt: (because: Reason) => boolean): PlantedBug {
  return {
    name,
    breaks: ["gate"],
    functions: {
      "hub/rollout/gates/wave-gate.ts waveGate":
        (real: typeof gateOf.waveGate): typeof gateOf.waveGate =>
        (input) => {
          const result = real(input);
          return "run" in result ? result : result.filter((reason) => !isIt(reason));
        },
    },
  };
}

/** Bugs in the gates and the pace of a run. */
export const WAVE_BUGS: readonly PlantedBug[] = [
  passesAtOnce(
    "a wave passes with one healthy site too few",
    (because) => because.kind === "updating" && because.healthy === because.needed - 1,
  ),
  passesAtOnce("a wave passes without its soak", ({ kind }) => kind === "soaking"),
  {
    ...passesAtOnce("a wave passes without a quorum", ({ kind }) => kind === "quorum"),
    often: ["site-dark"],
    rollout: { quorum: "100%" },
  },
  {
    name: "failures in earlier waves are ignored",
    breaks: ["gate"],
    often: ["bad-version"],
    rollout: {
      ...AT_ONCE,
      waves: [{ name: "early", take: "50%", success: "34%" }, ...AT_ONCE.waves],
      failure: { over: "0%", minSample: 1 },
    },
    functions: {
      "hub/rollout/gates/wave-gate.ts failureGate": (): typeof gateOf.failureGate => () => [],
    },
  },
  {
    name: "a wave that has passed is not looked at again",
    breaks: ["gate"],
    often: ["mayfly"],
    rollout: {
      ...AT_ONCE,
      waves: [
        { name: "early", take: "50%" },
        { name: "later", soak: "3m", success: "34%" },
      ],
      site: { deadline: "10m", reportEvery: "30s" },
    },
    functions: {
      "hub/rollout/gates/passed-gate.ts brokenGate": (): typeof passedOf.brokenGate => () => [],
      // The comparison looks at such a wave too, and would hold most of these runs.
      "hub/rollout/gates/trouble-gate.ts troubleGate": (): typeof troubleOf.troubleGate => () => [],
    },
  },
  {
    name: "reports from before the assignment count",
    breaks: ["gate", "withdrawn", "stopped", "evidence"],
    often: ["start", "site-dark"],
    rollout: AT_ONCE,
    functions: {
      "hub/rollout/facts/evidence.ts hasAcknowledged": (): typeof evidence.hasAcknowledged => () => true,
    },
  },
  {
    name: "one site more than the pace allows is updating",
    breaks: ["concurrent"],
    rollout: { pace: { concurrent: 1 } },
    functions: {
      "hub/rollout/desired/pace.ts freeSlots":
        (real: typeof pace.freeSlots): typeof pace.freeSlots =>
        (own, others, now) =>
          real(own, others, now) + (own.run.spec.pace?.perMinute === undefined ? 1 : 0),
    },
  },
  {
    name: "assignments of the last minute are not counted",
    breaks: ["perMinute"],
    rollout: { pace: { perMinute: 1 } },
    functions: {
      "hub/rollout/desired/pace.ts recordAssignments": (): typeof pace.recordAssignments => (run) => run,
    },
  },
  {
    name: "a paused run assigns versions",
    breaks: ["stopped", "withdrawn"],
    often: ["pause"],
    rollout: { ...AT_ONCE, ...WITH_WINDOWS },
    functions: {
      "hub/rollout/desired/admission.ts admission":
        (real: typeof admissionOf.admission): typeof admissionOf.admission =>
        (owner, ...more) =>
          real({ ...owner, blockers: owner.blockers.filter(({ kind }) => kind !== "person") }, ...more),
    },
  },
  {
    name: "assignments are not withdrawn",
    breaks: ["withdrawn"],
    often: ["pause", "site-dark"],
    rollout: AT_ONCE,
    functions: {
      "hub/rollout/desired/desired-version.ts desiredVersion":
        (real: typeof desiredOf.desiredVersion): typeof desiredOf.desiredVersion =>
        (site, facts, takeSlot) => {
          const desired = real(site, facts, takeSlot);
          const { sent } = site;
          const target = facts.runs.get(sent?.run ?? "")?.run.target;
          if (desired.reason !== "staying" || sent === undefined || sent.digest !== target?.digest) return desired;
          return {
            ...desired,
            revision: { target, record: sent.record, run: sent.run, mayStart: true, mayGoDown: false },
          };
        },
    },
  },
  {
    name: "a site is in two waves",
    breaks: ["oneWave"],
    functions: {
      "shared/waves/create-plan.ts createPlan":
        (real: typeof planOf.createPlan): typeof planOf.createPlan =>
        (...args) => {
          const plan = real(...args);
          const [first, last] = [plan.waves[0], plan.waves.at(-1)];
          if (first === undefined || last === undefined || first === last) return plan;
          return {
            ...plan,
            waves: [...plan.waves.slice(0, -1), { ...last, sites: [...last.sites, first.sites[0] ?? ""] }],
          };
        },
    },
  },
  {
    name: "sites are not evaluated at their deadline",
    breaks: ["whole", "settled"],
    functions: {
      "hub/rollout/progress/site-next-check.ts nextSiteCheck": (): typeof wake.nextSiteCheck => () =>
        Number.POSITIVE_INFINITY,
    },
  },
];
