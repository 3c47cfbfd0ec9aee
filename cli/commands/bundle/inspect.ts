import type { Command } from "commander";
import { bundleDetails } from "../../../shared/contract/api/bundle.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { compareVersionOrder, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { isSizeKey } from "../../../shared/images/image-sizes.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import { plainJson } from "../../../shared/plain-text.ts";
import { CHECKED_STOPS } from "../../../shared/promotion/stopped-changes.ts";
import { fateLabel } from "../../../shared/texts/fate-text.ts";
import { formatLogTime } from "../../../shared/texts/time-text.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { NumberedVersion } from "../../../shared/version-order.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { parseVersion } from "../../bundle-version.ts";
import type { CliContext } from "../../context.ts";
import { withoutUnreadable } from "../../error-details.ts";
import { allVersions, listBundles, readHistory, versionOrder } from "../../git/bundle-history.ts";
import { openRepository, type Repository } from "../../git/repository.ts";
import { changesBetween, diffBundles } from "../../inspect/diff-bundles.ts";
import { findVersion, listVersions, readSigners, type VersionContent } from "../../inspect/versions.ts";
import { openFleet } from "../signing.ts";

/** These commands read the local repository, and do not fetch. */
export function addInspectCommands(command: Command, context: CliContext): void {
  command
    .command("ls [name]")
    .description("list built and published versions, as of the last fetch")
    .addOption(outputOption())
    .action(async (bundle: string | undefined, options: OutputOption) => {
      const repository = await openRepository(context.repo());
      const names = bundle === undefined ? await listBundles(repository) : [bundle];
      const list = (name: string) => listVersions(repository, name);
      const versions = await Promise.all(
        names.map((name) => (bundle === undefined ? withoutUnreadable(context, name, () => list(name)) : list(name))),
      );
      if (wantsData(options.output)) {
        return context.printData(
          versions
            .flat()
            .map(({ name, version, pair, state, digest }) => ({ name, version, order: pair, state, digest })),
        );
      }
      const fates = await fatesOfVersions(context, names);
      const rows = versions.flat().map(({ name, version, pair, state, digest }) => {
        return [
          `${name}@${version}`,
          pair.join("."),
          `sha256:${digest.slice(0, 12)}`,
          state + (fates.get(digest) ?? ""),
        ];
      });
      context.printTable(rows);
    });
  command
    .command("show <name@version>")
    .description("show the manifest, the signers and the source commit of a version")
    .addOption(outputOption())
    .action(async (reference: string, options: OutputOption) => {
      const { repository, newest } = await openFleet(context);
      const version = await findVersion(repository, ...parseVersion(reference));
      if (options.output === "json") context.print(plainJson(canonicalJson(versionData(version, newest)).trimEnd()));
      else if (wantsData(options.output)) context.printData(versionData(version, newest));
      else context.printDetails(versionRows(version, newest, await publishedWith(repository, version)));
    });
  command
    .command("diff <name@version> <name@version>")
    .description("compare two versions, object by object")
    .addOption(outputOption())
    .action(async (one: string, two: string, options: OutputOption) => {
      const repository = await openRepository(context.repo());
      const before = await findVersion(repository, ...parseVersion(one));
      const after = await findVersion(repository, ...parseVersion(two));
      if (wantsData(options.output)) return context.printData(changesBetween(before, after));
      const lines = diffBundles(before, after, { published: await publishedWith(repository, after) });
      context.print(lines.length === 0 ? ["no differences"] : lines.map(({ text }) => text));
    });
}

/** Says for each digest what became of it. Only the hub knows that, if it can be asked. */
async function fatesOfVersions(context: CliContext, bundles: readonly string[]): Promise<Map<string, string>> {
  const answers = await askHub(context, (hub) =>
    Promise.allSettled(bundles.map((name) => hub.get(bundleDetails, `/api/v1/bundles/${name}`))),
  );
  const versions = (answers || []).flatMap((answer) => (answer.status === "fulfilled" ? answer.value.versions : []));
  return new Map(
    versions.flatMap(({ published, rollouts = [] }): [string, string][] => {
      const remarks = Array.from(
        Map.groupBy(rollouts, (fate) => fateLabel(fate).text),
        ([text, same]) => `, ${text} in ${same.map(({ rollout }) => rollout).join(", ")}`,
      );
      return published === null ? [] : [[published.digest, remarks.join("")]];
    }),
  );
}

/** Lists the versions that `floor` and `from` can name. The version itself may be only built. */
async function publishedWith(repository: Repository, { manifest }: VersionContent): Promise<NumberedVersion[]> {
  const own = { version: manifest.version, pair: versionOrder(manifest) };
  return [own, ...allVersions(await readHistory(repository, manifest.name))];
}

function versionData(version: VersionContent, root: TrustedRoot) {
  const { state, digest, manifest } = version;
  return { state, digest, signedBy: readSigners(version, root), manifest };
}

function versionRows(version: VersionContent, root: TrustedRoot, known: readonly NumberedVersion[]): string[][] {
  const { manifest, state, digest } = version;
  const { keys, threshold } = readSigners(version, root);
  const { source } = manifest;
  const tools = Object.entries(source.inputs)
    .filter(([name]) => !isSizeKey(name) && name !== CHECKED_STOPS)
    .map(([name, value]) => `${name} ${value}`);
  const nameOf = (order: VersionOrder): string =>
    known.find(({ pair }) => compareVersionOrder(pair, order) === 0)?.version ?? order.join(".");
  return [
    ["version", `${manifest.name}@${manifest.version} ${manifest.epoch}.${manifest.seq}, ${state}`],
    ["digest", `sha256:${digest}`],
    ["signed by", `${keys.join(", ") || "no key"} (root ${root.document.number} requires ${threshold})`],
    ["commit", `${source.commit} ${source.path} of ${source.repo || "a repository without origin"}`],
    ["created", formatLogTime(manifest.createdAt)],
    ...(tools.length > 0 ? [["built with", tools.join(", ")]] : []),
    ["floor", nameOf(manifest.floor)],
    ...(manifest.from === undefined ? [] : [["from", nameOf(manifest.from)]]),
    ...manifest.scope.map(({ sites, after }) => ["scope", `${JSON.stringify(sites)}${after ? ` after ${after}` : ""}`]),
    ...(manifest.requires ?? []).map(({ bundle, atLeast }) => ["requires", `${bundle} ${atLeast} or later`]),
    ...Object.keys(manifest.variables ?? {}).map((name) => ["variable", name]),
    ...Object.entries(manifest.actions ?? {}).map(([name, { sites }]) => [
      "action",
      `${name} at ${JSON.stringify(sites)}`,
    ]),
    ...manifest.images.map(({ ref, digest: pinned }) => ["image", `${ref}@${pinned}`]),
    ...manifest.files.map(({ path, size }) => ["file", `${path} (${size} bytes)`]),
  ];
}
