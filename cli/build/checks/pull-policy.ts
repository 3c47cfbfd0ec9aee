import { AppError } from "../../../shared/errors.ts";
import { formatRef, type JsonObject, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { containersOf, podTemplatesOf } from "../../../shared/render/pod-template.ts";
import type { RenderedFile } from "../../../shared/render/render.ts";

/** Describes a container or an image volume, with the names of its image and pull policy fields. */
interface ImageUse {
  path: string;
  fields: JsonObject;
  imageKey: string;
  policyKey: string;
}

const EFFECT = "the registry is asked at every start, so after a reboot without a network the Pod stays down";

/**
 * Warns about each image with the pull policy `Always`. That is the default for the tag `latest`,
 * even if a digest follows. It is not the default for a digest without a tag.
 */
export function pullPolicyWarnings({ path: file, object }: Pick<RenderedFile, "path" | "object">): AppError[] {
  return podTemplatesOf(object).flatMap((template) =>
    imageUses(template.spec).flatMap(({ path, fields, imageKey, policyKey }) => {
      const where = `files/${file} ${formatRef(refOf(object))} ${template.path}${path}`;
      const warning = (key: string, message: string) => [new AppError("image", message, { where: `${where}/${key}` })];
      const advice = `write \`${policyKey}: IfNotPresent\``;
      const policy = fields[policyKey] ?? "";
      if (policy === "Always") return warning(policyKey, `with \`Always\` ${EFFECT}: ${advice}`);
      if (policy !== "" || !String(fields[imageKey]).includes(":latest@")) return [];
      return warning(
        imageKey,
        `with the tag \`latest\` ${EFFECT}: ${advice}; another tag is not enough, because an existing object keeps its policy`,
      );
    }),
  );
}

function imageUses(spec: JsonObject): ImageUse[] {
  const containers = containersOf(spec).map(({ path, container }) => {
    return { path, fields: container, imageKey: "image", policyKey: "imagePullPolicy" };
  });
  const volumes = objectsAt(spec, "volumes").map((volume, index) => {
    const fields = objectAt(volume, "image");
    return { path: `/volumes/${index}/image`, fields, imageKey: "reference", policyKey: "pullPolicy" };
  });
  return [...containers, ...volumes];
}
