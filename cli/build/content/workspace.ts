import { mkdir, mkdtemp, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { type BundleFolder, filesBelow, readFiles } from "../../git/repository.ts";

/** Names the temporary folders in which a tool runs. */
export interface Workspace {
  /** This folder has the bundle's files. Shared files lie around it as in the repository. */
  content: string;
  home: string;
}

/**
 * Copies the committed files of a bundle to a temporary folder, without the filters, line endings
 * and attributes of `git checkout`. Throws `unsupported` for a symbolic link, because it could lead
 * out of the folder. `change` may replace a file's content.
 */
export async function withWorkspace<T>(
  bundle: BundleFolder,
  shared: readonly string[],
  work: (workspace: Workspace) => Promise<T>,
  change: (path: string, bytes: Buffer) => Buffer = (_, bytes) => bytes,
): Promise<T> {
  const { folder, path } = bundle;
  const committed = await filesBelow(bundle, [`${path}/`, ...shared]);
  const link = committed.find(({ mode }) => !mode.startsWith("100"));
  if (link !== undefined) {
    const fix = "commit the file itself";
    throw new AppError("unsupported", "symbolic links are not supported", { where: link.path, fix });
  }
  const files = await readFiles(folder, committed);
  const top = await realpath(await mkdtemp(join(tmpdir(), "skerry-build-")));
  try {
    const workspace = { content: join(top, "content", path), home: join(top, "home") };
    await Promise.all([mkdir(workspace.content, { recursive: true }), mkdir(workspace.home)]);
    for (const file of files) {
      const target = join(top, "content", file.path);
      await mkdir(dirname(target), { recursive: true });
      await writeFile(target, change(file.path, file.bytes), { flag: "wx" }).catch((cause: NodeJS.ErrnoException) => {
        if (cause.code !== "EEXIST") throw cause;
        const message = "the name of another file differs only in case, and this machine cannot tell them apart";
        throw new AppError("unsupported", message, {
          where: file.path,
          fix: "rename one of them with `git mv`",
          cause,
        });
      });
    }
    return await work(workspace);
  } finally {
    await rm(top, { recursive: true, force: true });
  }
}
