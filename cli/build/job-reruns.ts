import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, groupKindOf, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../shared/kubernetes/object-selector.ts";
import { actionOfFile } from "../../shared/render/action-jobs.ts";
import { RERUN_ANNOTATION, rerunAnnotationOf, secretReadsOf } from "../../shared/render/job-reruns.ts";
import { keysWithVariables } from "../../shared/render/secret-variables.ts";
import type { BundleSource } from "./bundle-source.ts";
import { locationIn, type ObjectFile } from "./content/manifests.ts";
import { workOf } from "./harm-details.ts";
import type { Harm } from "./harms.ts";

/**
 * Marks the Jobs that run again when a secret variable gets a new value. A hook runs again, as it
 * would with Helm. A Job in a phase with `noReturn` is a migration, and does not. For other Jobs,
 * only the bundle's owner can decide.
 */
export function markReruns(
  files: readonly ObjectFile[],
  { policy, rerunOnSecretChange: answers, where }: BundleSource,
  overlays: NonNullable<BundleManifest["overlays"]>,
): { files: ObjectFile[]; faults: AppError[]; harms: Harm[] } {
  const { secretVariables = [], phases = [] } = policy;
  const byName = Map.groupBy(files, ({ object }) => formatRef(refOf(object)));
  const secretKeys = new Map(
    [...byName].map(([name, forms]) => [
      name,
      forms.flatMap(({ object }) => keysWithVariables(object, secretVariables)),
    ]),
  );
  const jobs = files.filter(
    ({ object, path }) =>
      groupKindOf(object) === "Job.batch" &&
      overlays.every(({ patch }) => patch !== path) &&
      actionOfFile(policy.actions, path) === undefined,
  );
  const harms: Harm[] = [];
  const runsAgain = (job: ObjectFile): boolean => {
    const ref = refOf(job.object);
    if (Object.hasOwn(answers, ref.name)) return answers[ref.name] === true;
    // A patch may add the Secret at some sites.
    const [read] = (byName.get(formatRef(ref)) ?? []).flatMap(({ object }) => secretReadsOf(object, secretKeys));
    if (read === undefined || rerunAnnotationOf(job.object) !== undefined) return false;
    const phase = phases[phaseOf(ref, phases)];
    // A hook that no phase selects gets a phase of its own.
    if (phase?.noReturn === true && (job.hook === undefined || phase.objects !== undefined)) return false;
    if (job.hook !== undefined) return true;
    harms.push({
      kind: "stale-job",
      subject: ref.name,
      details: workOf(job.object),
      message: `the Job ${ref.name} reads a secret variable from the Secret ${read.ref.name}, and would not run again when that gets a new value`,
      fix: `write \`rerunOnSecretChange: { ${ref.name}: true }\` in bundle.yaml if it sets the password on a server, or \`false\` if it only logs in`,
      where: locationIn(job, ""),
    });
    return false;
  };
  const unknown = Object.keys(answers).filter((name) => jobs.every(({ object }) => object.metadata.name !== name));
  return {
    files: files.map((file) => (jobs.includes(file) && runsAgain(file) ? marked(file) : file)),
    faults: unknown.map(
      (name) =>
        new AppError("config", `the bundle has no Job named ${name}`, {
          where: where(jsonPointer(["rerunOnSecretChange", name])),
          fix: "correct the name, or remove it",
        }),
    ),
    harms,
  };
}

function marked(file: ObjectFile): ObjectFile {
  const annotations = { ...objectAt(file.object.metadata, "annotations"), [RERUN_ANNOTATION]: "true" };
  const object = { ...file.object, metadata: { ...file.object.metadata, annotations } };
  return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}
