import { type BundleManifest, bundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { AgentStore } from "../store/store.ts";

/** The site has already verified each version on its disk, so the manifest is only parsed here. */
export function storedManifest(store: AgentStore, digest: string): BundleManifest | null {
  const document = store.manifest(digest);
  return document && bundleManifest.parse(JSON.parse(Buffer.from(document.body).toString()));
}
