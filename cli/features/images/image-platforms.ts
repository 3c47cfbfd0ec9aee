import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { resolveImage } from "../../../shared/images/oci.ts";
import type { RegistryClient } from "../../build/images/registry-client.ts";
import { fetchDocument } from "./publish-images.ts";

export type Image = BundleManifest["images"][number];

/** Asks the registries what images are built for. Each document is read only once. */
export class ImagePlatforms {
  readonly #registries: Pick<RegistryClient, "openPart">;
  readonly #documents = new Map<string, Promise<Uint8Array>>();

  constructor(registries: Pick<RegistryClient, "openPart">) {
    this.#registries = registries;
  }

  /**
   * Returns the error `image` if the image is not built for the platform or has lost that part, and
   * `unsupported` if it is an artifact. Returns null if it fits, or if the registry does not say.
   */
  async mismatch({ ref, digest }: Image, platform: string): Promise<AppError | null> {
    const read = (part: string, kind: "manifest" | "config"): Promise<Uint8Array> => {
      const bytes = this.#documents.get(part) ?? fetchDocument(this.#registries, ref, part, kind);
      this.#documents.set(part, bytes);
      return part === digest ? bytes : bytes.catch((error: unknown) => throwIfLost(error, platform));
    };
    try {
      await resolveImage(digest, platform, read);
      return null;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const { code, message, fix } = error;
      return code === "image" || code === "unsupported" ? new AppError(code, message, { where: ref, fix }) : null;
    }
  }
}

/** A clean-up of untagged manifests deletes the platforms of an image, and leaves its index. */
function throwIfLost(error: unknown, platform: string): never {
  if (!(error instanceof AppError) || error.code !== "not-found") throw error;
  const message = `the registry has the image, but no longer its part for ${platform}`;
  throw new AppError("image", message, { fix: "push the image again", cause: error });
}
