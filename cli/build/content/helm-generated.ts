import { AppError } from "../../../shared/errors.ts";
import { differences } from "../../../shared/kubernetes/json-differences.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { ChartFiles } from "./chart-files.ts";
import { isChecksum } from "./helm-variables.ts";
import type { ObjectFile } from "./manifests.ts";

export interface GeneratedObjects {
  /** Holds all objects that differ between the runs. */
  changing: ObjectFile[];
  /**
   * Holds the Secrets among the changing objects. Their error already says everything that the user
   * must do about them.
   */
  secrets: ObjectFile[];
  faults: AppError[];
}

/** Two runs differ if templates use `randAlphaNum`, `genCA`, `uuidv4` or the time. */
export function findGenerated(
  first: readonly ObjectFile[],
  second: readonly ObjectFile[],
  templates: ChartFiles,
  where: string,
): GeneratedObjects {
  const changesOf = (file: ObjectFile) => differences(file.object, second[first.indexOf(file)]?.object);
  const changing = [...first.filter((file) => changesOf(file).length > 0), ...second.slice(first.length)];
  const secrets = changing.filter(({ object }) => object.kind === "Secret");
  // The checksum of a generated Secret needs no error of its own.
  const others = changing.filter(
    (file) => !secrets.includes(file) && !(secrets.length > 0 && changesOf(file).every(isChecksum)),
  );
  const refuse = (files: readonly ObjectFile[], fix: string): AppError[] => {
    const list = files.map((file) => `${templateOf(file)} renders ${formatRef(refOf(file.object))}`).join(", and ");
    return files.length === 0 ? [] : [new AppError("unsupported", `${list} differently each time`, { where, fix })];
  };
  const faults = [
    ...refuse(secrets, secretsFix(secrets.map((file) => templates.get(templateOf(file)) ?? ""))),
    ...refuse(others, "set generated names, certificates and dates in the values, or disable this part of the chart"),
  ];
  return { changing, secrets, faults };
}

function templateOf({ where, object }: ObjectFile): string {
  return where("").split(` ${formatRef(refOf(object))}`)[0] ?? "";
}

/**
 * The fix does not suggest a plain password in the values, because its unencrypted Secret would be
 * refused next.
 */
function secretsFix(templates: readonly string[]): string {
  const keys = templates.flatMap((text) => [...text.matchAll(/\.Values\.([\w.]*existing\w*)/gi)].map(([, key]) => key));
  const key = keys.length === 0 ? "often as existingSecret" : `as ${[...new Set(keys)].join(", ")}`;
  return `write each Secret yourself, encrypt it with \`sops\`, list its file under secrets, and give the chart its name in the values (${key}); or set each password in the values to \`\${NAME}\`, and list NAME under secretVariables`;
}
