import type { BundleFolder } from "../git/repository.ts";
import { readBundle } from "./build-bundle.ts";
import { ErrorList } from "./error-list.ts";
import { pinImages, readLock } from "./images/lock-file.ts";
import { readEncryptedFiles } from "./secrets/encrypted-files.ts";

/**
 * Returns what a folder says, as a value that can be compared. A comment or a README is no content.
 * Returns null if the folder cannot be read at that commit.
 */
export function contentAt(bundle: BundleFolder, { isPinned = true } = {}): Promise<object | null> {
  return new ErrorList().attempt<object | null>(async () => {
    const { files, overlays, variants = [], source, folder } = await readBundle(bundle);
    const written = [...files, ...(await readEncryptedFiles(folder, source))];
    const all = isPinned ? pinImages(written, await readLock(folder)).files : written;
    const { policy, restartOnChange, hubCheck, rerunOnSecretChange, movesTo } = source;
    const objects = all.map(({ object }) => object);
    return { objects, overlays, variants, policy, restartOnChange, hubCheck, rerunOnSecretChange, movesTo };
  }, null);
}
