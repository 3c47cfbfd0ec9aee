/** This file recognises the files of Rancher Fleet, which the import does not convert. */
import { posix } from "node:path";
import type { AppError } from "../../../../shared/errors.ts";
import { isJsonObject } from "../../../../shared/kubernetes/kube-object.ts";
import { finding } from "../findings.ts";
import { isWithin, type OldFiles } from "./files.ts";
import type { OldRepository } from "./repository.ts";

export const RANCHER_FLEET_FIX = "make the bundles by hand, as docs/start/migrate.md shows under Rancher Fleet";

/** Other tools also have files named fleet.yaml, so one of these keys must be in it. */
const SETTINGS = ["defaultNamespace", "namespace", "helm", "kustomize", "yaml", "targetCustomizations", "dependsOn"];

export function notesOnRancherFleet({ files, entry }: OldRepository): AppError[] {
  const settings = files.below(entry).filter((file) => isFleetYaml(files, file));
  const objects = files
    .search(/fleet\.cattle\.io\//)
    .filter((file) => isWithin(file, entry))
    .flatMap((file) => files.objects(file))
    .filter(({ object }) => object.apiVersion.startsWith("fleet.cattle.io/"));
  return [
    ...settings.map((file) => ({ file, line: 1, title: "folder with this file" })),
    ...objects.map((each) => ({ ...each, title: each.object.kind })),
  ].map((each) =>
    finding(each, `the ${each.title} is for Rancher Fleet, which the import does not convert`, RANCHER_FLEET_FIX),
  );
}

function isFleetYaml(files: OldFiles, file: string): boolean {
  if (!/^fleet\.ya?ml$/.test(posix.basename(file))) return false;
  const value = files.documentsOrNone(file)[0]?.value ?? null;
  return value === null || (isJsonObject(value) && !("kind" in value) && SETTINGS.some((key) => key in value));
}
