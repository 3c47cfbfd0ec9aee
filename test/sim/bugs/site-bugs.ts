import type * as heldOf from "../../../agent/features/hold/maintenance-hold.ts";
import type { BundleState } from "../../../agent/store/store.ts";
import type * as holdOf from "../../../agent/target/bundle-state.ts";
import type * as wantedOf from "../../../agent/target/desired-state.ts";
import type * as mayStart from "../../../agent/target/start-checks.ts";
import type * as admissionOf from "../../../hub/rollout/desired/admission.ts";
import type * as desiredOf from "../../../hub/rollout/desired/desired-version.ts";
import type * as verifyAssignment from "../../../shared/verify/assignment.ts";
import type * as eligible from "../../../shared/waves/eligibility.ts";
import { AT_ONCE } from "../people/rollout-files.ts";
import type { PlantedBug } from "./planted-bugs.ts";

/** Bugs in what sites are assigned, and start. */
export const SITE_BUGS: readonly PlantedBug[] = [
  {
    name: "the hub assigns an earlier version",
    breaks: ["authorised"],
    functions: {
      "hub/rollout/desired/admission.ts admission":
        (real: typeof admissionOf.admission): typeof admissionOf.admission =>
        (owner, site, facts, takeSlot) => {
          const found = real(owner, site, facts, takeSlot);
          const [first] = facts.history.lastRuns.values();
          const isLaterWave = owner.run.stage.kind === "rolling" && owner.run.stage.wave > 0;
          return "target" in found && isLaterWave && first ? { ...found, target: first.target } : found;
        },
    },
  },
  {
    name: "a site starts something else than its set says",
    breaks: ["authorised"],
    functions: {
      "agent/target/desired-state.ts fromAssignment":
        (real: typeof wantedOf.fromAssignment): typeof wantedOf.fromAssignment =>
        (...args) => {
          const wanted = real(...args);
          return { ...wanted, record: wanted.record + 1 };
        },
    },
  },
  {
    name: "hub and sites ignore floors",
    breaks: ["floor"],
    often: ["floor"],
    rollout: AT_ONCE,
    functions: {
      "shared/waves/eligibility.ts ineligibleReason":
        (real: typeof eligible.ineligibleReason): typeof eligible.ineligibleReason =>
        (...args) => {
          const why = real(...args);
          return why?.code === "floor" ? null : why;
        },
      "agent/target/start-checks.ts firstBlocker":
        (real: typeof mayStart.firstBlocker): typeof mayStart.firstBlocker =>
        (...args) => {
          const why = real(...args);
          return why?.reason === "below-floor" ? null : why;
        },
    },
  },
  {
    name: "a site starts an expired assignment",
    breaks: ["lapsed"],
    rollout: AT_ONCE,
    weeks: true,
    often: ["sites-stranded"],
    functions: {
      "agent/target/start-checks.ts firstBlocker":
        (real: typeof mayStart.firstBlocker): typeof mayStart.firstBlocker =>
        ({ startWindow, ...wanted }, site) =>
          real({ ...wanted, startWindow: startWindow && { ...startWindow, expires: "9999-12-31T23:59:59Z" } }, site),
    },
  },
  {
    name: "a site starts an ended assignment",
    breaks: ["authorised"],
    functions: {
      "agent/target/start-checks.ts firstBlocker":
        (real: typeof mayStart.firstBlocker): typeof mayStart.firstBlocker =>
        (wanted, site) =>
          real({ ...wanted, ended: false }, site),
    },
  },
  {
    name: "the hub does not end assignments of a stopped run",
    breaks: ["withdrawn", "stopped"],
    often: ["abort", "sources-away"],
    rollout: AT_ONCE,
    functions: {
      "hub/rollout/desired/desired-version.ts desiredVersion":
        (real: typeof desiredOf.desiredVersion): typeof desiredOf.desiredVersion =>
        (...args) => {
          const desired = real(...args);
          return { ...desired, revision: desired.revision && { ...desired.revision, mayStart: true } };
        },
    },
  },
  {
    name: "a site forgets its retry",
    breaks: ["retryOnce"],
    often: ["bad-version", "retry"],
    rollout: AT_ONCE,
    functions: {
      "agent/target/bundle-state.ts giveUp":
        (real: typeof holdOf.giveUp): typeof holdOf.giveUp =>
        (...args) => {
          const hold: BundleState = real(...args);
          return { ...hold, failed: hold.failed.map((entry) => ({ ...entry, retried: "another run" })) };
        },
    },
  },
  {
    name: "a site accepts an older set",
    breaks: ["numbers"],
    functions: {
      "shared/verify/assignment.ts verifyAssignment":
        (real: typeof verifyAssignment.verifyAssignment): typeof verifyAssignment.verifyAssignment =>
        (frame, view) =>
          real(frame, { ...view, last: null }),
    },
  },
  {
    name: "a held site starts a new version",
    breaks: ["held"],
    often: ["site-held"],
    functions: {
      "agent/target/start-checks.ts firstBlocker":
        (real: typeof mayStart.firstBlocker): typeof mayStart.firstBlocker =>
        (...args) => {
          const why = real(...args);
          return why?.reason === "held" ? null : why;
        },
    },
  },
  {
    name: "a hold has no time limit",
    breaks: ["held"],
    rollout: AT_ONCE,
    often: ["site-held"],
    functions: {
      "agent/features/hold/maintenance-hold.ts remainingMs": (): typeof heldOf.remainingMs => (held) =>
        held === null ? 0 : Number.POSITIVE_INFINITY,
    },
  },
  {
    name: "the hub assigns a version to a held site",
    breaks: ["held"],
    often: ["site-held"],
    functions: {
      "hub/rollout/desired/admission.ts admission":
        (real: typeof admissionOf.admission): typeof admissionOf.admission =>
        (owner, site, ...more) => {
          const { member } = site;
          const { report } = member.site;
          if (report === null) return real(owner, site, ...more);
          const { held: _, ...body } = report.body;
          return real(
            owner,
            { ...site, member: { ...member, site: { ...member.site, report: { ...report, body } } } },
            ...more,
          );
        },
    },
  },
];
