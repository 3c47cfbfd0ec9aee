/** A site inserts a secret variable only into a Secret. This file deals with all other uses. */

import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import type { AppError } from "../../../../shared/errors.ts";
import { isSecret, objectsAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { containersOf, podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import type { Variable } from "../application.ts";
import { NeedsDecision } from "../findings.ts";
import { leavesOf, mapTexts } from "../json-leaves.ts";
import { withStringData } from "../old/encrypted.ts";
import type { OldRepository } from "../old/repository.ts";
import type { Installed } from "./installed.ts";

/** Kubernetes replaces `$(NAME)` with an environment variable in these fields of a container. */
const EXPANDED = /\/(?:env\/\d+\/value|(?:args|command)\/\d+)$/;

/**
 * Lets containers read these variables from a new Secret. Each container gets an environment
 * variable for the value, and `$(NAME)` takes the place where the value stood.
 */
export function movedIntoSecrets(
  objects: readonly Installed[],
  chosen: readonly Variable[],
  bundle: string,
): Installed[] {
  const name = `${bundle}-env`;
  const secrets = new Map<string, Installed>();
  const moved = objects.map((each) => {
    const object = structuredClone(each.object);
    const { namespace } = refOf(object);
    for (const { container } of podTemplatesOf(object).flatMap(({ spec }) => containersOf(spec))) {
      for (const { name: key, standIn } of chosen) {
        const changed = mapTexts(container, (text, path) =>
          EXPANDED.test(jsonPointer(path)) ? text.replaceAll(standIn, `$(SKERRY_${key})`) : text,
        );
        if (equalJson(changed, container)) continue;
        const env = [
          { name: `SKERRY_${key}`, valueFrom: { secretKeyRef: { name, key } } },
          ...objectsAt(changed, "env"),
        ];
        Object.assign(container, changed, { env });
        const secret = secrets.get(namespace)?.object ?? {
          apiVersion: "v1",
          kind: "Secret",
          metadata: { name, namespace },
        };
        secrets.set(namespace, { file: `${name}.yaml`, line: 1, object: withStringData(secret, [[key, standIn]]) });
      }
    }
    return { ...each, object };
  });
  return [...moved, ...secrets.values()];
}

/** Returns one problem for each secret variable in each object that is not a Secret. */
export function misplacedSecrets({ variables, files }: OldRepository, objects: readonly Installed[]): AppError[] {
  return objects.flatMap((each) => {
    const { object, chart } = each;
    const secrets = variables.usedIn(object).filter((variable) => variable.isSecret);
    const leaves =
      secrets.length === 0 ? [] : leavesOf(object).filter(({ path }) => !isSecret(object) || path[0] !== "stringData");
    return secrets.flatMap((variable) => {
      const pointers = leaves
        .filter((leaf) => variables.usedIn(leaf).includes(variable))
        .map(({ path }) => jsonPointer(path));
      const isMovable = (pointer: string): boolean => /ontainers\/\d+$/.test(pointer.replace(EXPANDED, ""));
      const pointer = pointers.find((one) => !isMovable(one)) ?? pointers[0];
      if (pointer === undefined) return [];
      const from = chart?.release.values.findLast(({ values }) => variables.usedIn(values).includes(variable)) ?? each;
      const hint = isSecret(object) && pointer.startsWith("/data/") ? "; put the decoded value under stringData" : "";
      const use = `in the ${object.kind} ${object.metadata.name} at ${pointer}${hint}`;
      return [new NeedsDecision(variable, files.lineWith(from, `\${${variable.name}`), use, isMovable(pointer))];
    });
  });
}
