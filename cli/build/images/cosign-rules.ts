/** The setting `cosign` in bundle.yaml says who must have signed which images. */
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { splitImage } from "./image-name.ts";

const text = z.optional(z.string().check(z.minLength(1)));

export const cosignRule = z
  .strictObject({
    images: z.optional(
      textPattern("must be an image without a tag, as in ghcr.io/shops/*", /^(?:[\w.:*-]+\/)*[\w.*-]+$/),
    ),
    key: z.optional(
      textPattern("must be a file inside the folder of bundle.yaml, as in cosign.pub", /^\w[\w.-]*(?:\/\w[\w.-]*)*$/),
    ),
    identity: text,
    // The pattern must be anchored, because cosign also accepts an identity that matches only in
    // part.
    identityPattern: z.optional(textPattern("must begin with ^ and end with $", /^\^.*\$$/)),
    issuer: text,
    transparencyLog: z.optional(z.boolean()),
  })
  .check(
    z.refine(
      ({ key, identity, identityPattern }) => [key, identity, identityPattern].filter(Boolean).length === 1,
      "must have one of key, identity and identityPattern",
    ),
    z.refine(
      ({ identity, identityPattern, issuer }) =>
        ((identity ?? identityPattern) === undefined) === (issuer === undefined),
      "must have an issuer with an identity, and none with a key",
    ),
  );

export type CosignRule = z.infer<typeof cosignRule>;

/** Returns the first rule that matches an image. `nginx` also matches `docker.io/library/nginx`. */
export function ruleFor(rules: readonly CosignRule[], image: string): CosignRule | undefined {
  const { name } = splitImage(image);
  return rules.find(({ images = "*" }) => {
    const toExpression = (pattern: string) => new RegExp(`^${pattern.replaceAll(".", "\\.").replaceAll("*", ".*")}$`);
    return toExpression(images).test(name) || toExpression(fullName(images)).test(fullName(name));
  });
}

/** Adds Docker's default registry and path to a name, which may contain `*`. */
function fullName(name: string): string {
  const [first = "", ...rest] = name.split("/");
  const hasHost = rest.length > 0 && (/[.:*]/.test(first) || first === "localhost");
  if (hasHost && !/^(?:index\.|registry-1\.)?docker\.io$/.test(first)) return name;
  const path = hasHost ? rest : [first, ...rest];
  return ["docker.io", ...(path.length === 1 && path[0] !== "*" ? ["library"] : []), ...path].join("/");
}
