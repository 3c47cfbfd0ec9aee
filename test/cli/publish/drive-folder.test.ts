import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, parse, relative, win32 } from "node:path";
import { expect, test } from "vitest";
import { replaceDriveFiles } from "../../../cli/publish/drive-folder.ts";
import { isWithin } from "../../../shared/files/regular-file.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { listImageFiles } from "../../../shared/mirror/image-files.ts";
import { MirrorFolder, withMirrorLock } from "../../../shared/mirror/mirror-folder.ts";
import { type Journal, noJournal } from "../../../shared/ports.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import { commitToMirror } from "../../lab/mirror/folder.ts";
import { filesOfBundle, signedBundle } from "../../support/fleet.ts";
import { digestOf, imageOf, noise, writeBlobs, writeMirrorFile } from "../../support/oci-image.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const layerOf = (text: string): string => imagePath.blob(digestOf(Buffer.from(text)));
const pathsOf = (version: string): string[] => [
  "index.zst",
  "index.json",
  "assignments/ship.zst",
  `bundles/pos/${version}/all.zst`,
];
const MINE = ["images/k3s.tar", layerOf("mine"), "bundles/notes.zst", "bundles/pos/1.0.0/notes.txt", "join.yaml"];

function put(folder: string, paths: readonly string[], text = "mine"): void {
  for (const path of paths) writeMirrorFile(folder, path, Buffer.from(text));
}

function write(folder: string, version: string, journal: Journal = noJournal): Promise<void> {
  const files = new Map(pathsOf(version).map((path) => [path, Buffer.from(version)]));
  writeFileSync(`${folder}.layer`, version);
  return withMirrorLock(folder, noJournal, () =>
    replaceDriveFiles(folder, new MirrorFolder(folder, journal), files, (to) =>
      to.put(layerOf(version), `${folder}.layer`, () => {}),
    ),
  );
}

function contentOf(folder: string): Record<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const files = entries.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(files.map((file) => [relative(folder, file), readFileSync(file, "utf8")]));
}

function driveWith(version: string, mine: readonly string[]): object {
  return Object.fromEntries([
    ["root/skerry-files.txt", expect.any(String)],
    ...[...pathsOf(version), layerOf(version)].map((path) => [path, version]),
    ...mine.map((path) => [path, "mine"]),
  ]);
}

test("the first write keeps a folder of images, whatever its case", async () => {
  const folder = temporaryFile("drive");
  put(folder, ["Images/cabinet.jpg", "images/k3s.tar"]);
  await write(folder, "1.0.0");
  for (const path of ["Images/cabinet.jpg", "images/k3s.tar"])
    expect(readFileSync(join(folder, path), "utf8")).toBe("mine");
});

test.for(["INDEX.JSON", "index.json/notes.txt", "Bundles/offer.pdf"])(
  "a write changes nothing if %s is in its way",
  async (path) => {
    const folder = temporaryFile("drive");
    put(folder, [path]);
    await expect(write(folder, "1.0.0")).rejects.toThrow("other files that a drive would replace");
    expect(contentOf(folder)).toEqual({ [path]: "mine" });
  },
);

test("a write replaces exactly its own files, wherever the write before it has stopped", async () => {
  const folder = temporaryFile("drive");
  await write(folder, "1.0.0");
  put(folder, MINE);
  for (let [limit, isDone] = [0, false]; !isDone; limit++) {
    let left = limit;
    const journal: Journal = (_effect, moment) => {
      if (moment === "before" && left-- <= 0) throw new Error("the drive was pulled out");
    };
    isDone = await write(folder, "1.1.0", journal).then(
      () => true,
      () => left >= 0,
    );
    if (existsSync(join(folder, "index.zst")))
      expect(contentOf(folder)).toEqual(driveWith(isDone ? "1.1.0" : "1.0.0", MINE));
    else {
      const unfinished = {
        message: expect.stringContaining("unfinished"),
        fix: expect.stringContaining("drive write"),
      };
      await expect(directorySource(folder).heads()).rejects.toMatchObject(unfinished);
    }
    await write(folder, "1.0.0");
    expect(contentOf(folder)).toEqual(driveWith("1.0.0", MINE));
  }
});

test.for(["finished", "unfinished"])("a write finds its own files on a drive of 0.8.0 that is %s", async (state) => {
  const [folder, image] = [temporaryFile("drive"), imageOf([noise("app", 100)])];
  commitToMirror(
    folder,
    "bundles/pos",
    filesOfBundle(signedBundle({ images: [{ ref: "till:1", digest: image.digest }] })),
    "1.0.0",
  );
  writeBlobs(folder, image);
  put(folder, ["root/1.zst", "head.zst", "sites/ship.zst", "assignments/ship.zst"], "old");
  put(folder, MINE);
  if (state === "unfinished")
    for (const name of ["index.zst", "index.json"]) rmSync(join(folder, name), { force: true });
  await write(folder, "1.1.0");
  expect(contentOf(folder)).toEqual(driveWith("1.1.0", MINE));
});

test("an edited list deletes no folder, and nothing outside the entries of a drive", async () => {
  const folder = temporaryFile("drive");
  const mine = ["../home/letter", "photos/cabinet.jpg", "images/mine/k3s.tar"];
  put(folder, mine);
  symlinkSync(join(folder, "../home"), join(folder, "blobs"));
  put(folder, ["root/skerry-files.txt"], "../home/letter\nblobs/letter\nimages/../photos/cabinet.jpg\nimages/mine\n");
  await write(folder, "1.0.0");
  expect(mine.filter((path) => existsSync(join(folder, path)))).toEqual(mine);
});

test("a mirror can be at the top of a file system", async () => {
  const file = temporaryFile("index.json");
  const { root } = parse(file);
  const mirror = new MirrorFolder(root, noJournal);
  await mirror.write(relative(root, file), "{}");
  expect(String(await mirror.read(relative(root, file)))).toBe("{}");
});

test.for([
  ["E:\\", "E:\\", true],
  ["E:\\", "E:\\images\\blobs", true],
  ["E:\\", "C:\\images", false],
  ["E:\\ship", "E:\\ship-2\\index.zst", false],
  ["\\\\server\\share\\", "\\\\server\\share\\index.zst", true],
] as const)("on Windows, a drive at %s contains %s: %s", ([folder, path, isInside]) => {
  expect(isWithin(folder, path, win32)).toBe(isInside);
});

test("the files of people do not count as images that can be pruned", async () => {
  const folder = temporaryFile("mirror");
  put(folder, ["images/uploads/logo.png", "images/deltas/nile.jpg", layerOf("1.0.0")]);
  expect(await listImageFiles(folder)).toMatchObject([{ path: layerOf("1.0.0") }]);
});
