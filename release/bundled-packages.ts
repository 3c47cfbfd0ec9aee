import { globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The package with a file: the last one on its path, because a package can contain others. */
const PACKAGE = /node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+(?=\/)/;

/** The folders of the packages that these source files belong to. */
export function packagesOf(files: readonly string[]): string[] {
  return [...new Set(files.flatMap((file) => PACKAGE.exec(file)?.[0] ?? []))].toSorted();
}

/** The folders of the packages that come with the programs in `dist/`. */
export function shippedPackages(): string[] {
  const sources = globSync("dist/**/*.map").flatMap((map): string[] => JSON.parse(readFileSync(map, "utf8")).sources);
  if (sources.length === 0) throw new Error("dist/ has no source maps: run `npm run build` first");
  // It is not bundled, but installed next to `dist/`.
  return [...packagesOf(sources), "node_modules/better-sqlite3"];
}

/** The licenses of packages, which must accompany their code. */
export function licensesOf(packages: readonly string[]): string {
  const texts = packages.map((folder) => {
    const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    // ssh2 names its license in npm's older form.
    const { name, version, license = manifest.licenses?.[0]?.type } = manifest;
    const files = readdirSync(folder).filter((file) => /^(?:licen[cs]e|copying|notice)/i.test(file));
    const text = files.map((file) => readFileSync(join(folder, file), "utf8").trim()).join("\n\n");
    return `${name} ${version} (${license})\n\n${text}`;
  });
  return `${texts.join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}
