/** A site runs a bundle's Jobs for each version, and a build renders each as an installation. */
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isJob, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { type Harm, subjectOf } from "../harms.ts";
import type { ObjectFile } from "./manifests.ts";

/** Finds the Jobs that differ between what `helm install` and `helm upgrade` would render. */
export function installJobs(ofInstall: readonly ObjectFile[], ofUpgrade: readonly ObjectFile[]): Harm[] {
  const [install, upgrade] = [jobsIn(ofInstall), jobsIn(ofUpgrade)];
  return [...new Map([...upgrade, ...install])].flatMap(([subject, { object, where }]): Harm[] => {
    const [first, later] = [install.get(subject), upgrade.get(subject)];
    if (first && later && equalJson(first.object["spec"], later.object["spec"])) return [];
    const job = `the Job ${object.metadata.name}`;
    const message =
      first === undefined
        ? `the chart has ${job} only for an upgrade, so no site would run it`
        : `the chart has ${job} ${later ? "in this form " : ""}only for an installation, but sites would run it again with each version`;
    const fix =
      "disable it in the values; if you need its work, write a Job under content.manifests that can run again";
    return [{ kind: "install-job", subject, message, fix, where: where("") }];
  });
}

function jobsIn(files: readonly ObjectFile[]): Map<string, ObjectFile> {
  return new Map(files.filter(({ object }) => isJob(refOf(object))).map((file) => [subjectOf(file.object), file]));
}
