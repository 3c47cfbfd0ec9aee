import type { ActionDeclaration } from "../../shared/contract/documents/action.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { jobLimits } from "../../shared/render/action-jobs.ts";
import { type BundleFolder, missingPath, readCommittedText } from "../git/repository.ts";
import type { BundleSource } from "./bundle-source.ts";
import { formatYamlWarning, type ObjectFile, readManifests } from "./content/manifests.ts";
import { dropNullFields } from "./content/null-fields.ts";
import { combineErrors } from "./error-list.ts";

/**
 * Reads the Job of each action. The file must be outside of `content`. Otherwise, removing an
 * action such as `reboot` from bundle.yaml would leave an ordinary Job, which every site runs.
 */
export async function readActionJobs(
  bundle: BundleFolder,
  source: BundleSource,
  content: readonly ObjectFile[],
): Promise<{ files: ObjectFile[]; warnings: string[] }> {
  const files: ObjectFile[] = [];
  const warnings: string[] = [];
  for (const { name, file, signed } of source.actions) {
    const [path, where] = [`${bundle.path}/${file}`, source.where(`/actions/${name}/job`)];
    const text = await readCommittedText(bundle, path);
    if (text === null) throw missingPath(path, where);
    const read = readManifests([{ path, text }]);
    if (read.faults.length > 0) throw combineErrors(read.faults);
    const [job, ...others] = dropNullFields(read.files);
    if (job === undefined || others.length > 0)
      throw new AppError("schema", `${file} must contain exactly one Job`, {
        where,
        fix: "put other objects into the bundle's content",
      });
    if (content.some(({ object }) => formatRef(refOf(object)) === formatRef(refOf(job.object))))
      throw new AppError("schema", `the Job in ${file} is also in the bundle's content, which every site applies`, {
        where,
        fix: "keep the content in its own folder, as in `content: { manifests: manifests }`, and the Job outside of it",
      });
    files.push(withLimits(job, signed));
    warnings.push(...read.warnings.map(formatYamlWarning));
  }
  return { files, warnings };
}

/** The limits are part of the signed file, so that policies judge the Job as it will run. */
function withLimits(file: ObjectFile, action: ActionDeclaration): ObjectFile {
  const object = { ...file.object, spec: { ...jobLimits(action), ...objectAt(file.object, "spec") } };
  return { ...file, path: action.job, object, bytes: Buffer.from(canonicalJson(object)) };
}
