import { Command } from "commander";
import * as z from "zod/mini";
import { partialAgentConfig } from "../../shared/config/agent-config.ts";
import { bundleList } from "../../shared/contract/api/bundle.ts";
import { type JoinBatchView, type NewJoinBatch, TRIES_PER_SITE } from "../../shared/contract/api/joins.ts";
import { NONE } from "../../shared/contract/documents/network-settings.ts";
import { webAddressOf } from "../../shared/contract/documents/root.ts";
import { dnsLabel, duration, durationMs, formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { joinToken, joinTokenHash } from "../../shared/crypto/join-secret.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { type NetworkOptions, readNetworkOptions, withNetworkOptions } from "../../shared/http/network-options.ts";
import { listFirst } from "../../shared/list-first.ts";
import { type OutputOption, wantsData } from "../../shared/output/option.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import type { CliContext } from "../context.ts";
import { openRepository } from "../git/repository.ts";
import { HubClient, type HubOptions } from "../hub-client.ts";
import { listWarnings, refuseMisspelledBundles } from "../join/check-list.ts";
import { createJoinFiles, type JoinBatch, type PlannedBatch, readFleetList } from "../join/join-files.ts";
import { hubForJoins, upgradeProblem } from "../join/root-for-joins.ts";
import { lackingColumns, requireAcceptedValues } from "../release/checks/refused-values.ts";
import { readNewestRoots } from "../sign/lost-documents.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { readText } from "../sign/signed-files.ts";
import { type PersonOptions, withHubOptions, withPersonOptions } from "./options.ts";

interface CreateOptions extends PersonOptions, NetworkOptions {
  from?: string;
  for: string;
  each?: true;
  agent?: string;
}

/** By default, agents download from the hub's mirror of the fleet repository. */
const DEFAULT_AGENT = { sources: [{ mirror: "hub" }] };
const NAMED_SITES = 5;
const MOST_MACHINES = 10_000;
/** Only a person at the machine can set up a node, so this must be known before the visit. */
const PROXY_AND_IMAGES = [
  "the proxy applies to the agent, and not to the nodes, which pull images by themselves",
  "if only the proxy gets out, add `--images` to `skerry-agent install`, and `imageMirror` to the bundles",
  "each node then also needs the archives of k3s' own images and of the agent's image: see docs/start/images.md",
];

/** By default, sudo drops the variables that name a proxy. */
const SUDO = "sudo --preserve-env=HTTPS_PROXY,https_proxy,NO_PROXY,no_proxy";

export function joinCommand(context: CliContext): Command {
  const command = new Command("join");
  const create = command
    .command("create <batch>")
    .description(
      "write the join files for a list of sites, or for one site with this name, and register them at the hub",
    )
    .option("--from <sites.csv>", "list of sites: columns site and bundles; serial, hostname, groups; labels")
    .option("--timeout, --for <duration>", "how long new sites may ask, such as 30d", "7d")
    .option("--each", "write one file for each site, which only this site can use")
    .option("--agent <file>", "keys of agent.yaml for all these sites, such as `sources` (default: the hub's mirror)");
  withPersonOptions(withNetworkOptions(create)).action(async (name: string, given: CreateOptions) => {
    const isOne = given.from === undefined;
    const options: CreateOptions = isOne ? { ...given, each: true } : given;
    const repository = await openRepository(context.repo());
    const roots = await readNewestRoots(repository.folder);
    const hub = new HubClient(context, options);
    // The request below reports a hub that cannot be found, after the options have been checked.
    const found = await hub.address().then(
      ({ url }) => ({ hub: url }),
      () => ({}),
    );
    const planned = await planBatch(context, repository.folder, roots, name, { ...options, ...found });
    // Join files are never rewritten, so the hub must answer before its address goes into them.
    const { bundles } = await hub.get(bundleList, "/api/v1/bundles");
    const published = bundles.flatMap(({ bundle, newest }) => (newest === null ? [] : bundle));
    const batch = await createJoinFiles(repository.folder, planned);
    const registered = await hub.createJoinBatch(registration(batch, options.who));
    context.printNotes("column", batch.notes);
    context.printNotes("warning", listWarnings(batch.sites, published, !planned.each));
    context.printNotes("warning", await lackingWarnings(repository.folder, batch));
    if (wantsData(options.output)) return context.printData({ ...registered, path: batch.path });
    const files = planned.each ? "one join file for each site" : "one join file for all sites";
    context.print(
      isOne
        ? `${batch.path}${name}.yaml: for the site ${name}, which may run all bundles; until ${registered.until}`
        : `${batch.path}: ${files}, until ${registered.until}; sites: ${batch.sites.length}`,
      `on ${isOne ? "its" : "each"} machine, run \`${SUDO} skerry-agent install --join ${planned.each && !isOne ? "SITE" : name}.yaml\``,
      "keep the folder joins/, which Git ignores: it has secrets, and `skerry site accept` needs them",
    );
    if ((planned.network?.proxy ?? NONE) !== NONE) context.print(...PROXY_AND_IMAGES);
    const problem = upgradeProblem(roots.newest.document, batch.sites);
    if (problem !== null) context.print(problem);
  });
  withHubOptions(command.command("ls").description("list the batches of join files")).action(
    async (options: HubOptions & OutputOption) => {
      const { batches } = await new HubClient(context, options).joins();
      if (wantsData(options.output)) return context.printData(batches);
      const rows = batches.map((batch) => [
        batch.name,
        stateOf(batch, context.now),
        `${batch.asked} of ${batch.sites ?? batch.limit}`,
        String(batch.waiting),
        `${batch.createdAt} by ${batch.createdBy}`,
      ]);
      context.printTable([["BATCH", "STATE", "ASKED", "WAITING", "CREATED"], ...rows]);
    },
  );
  withPersonOptions(
    command.command("revoke <batch>").description("refuse new sites with the join files of a batch; its sites stay"),
  ).action(async (name: string, options: PersonOptions) => {
    const batch = await new HubClient(context, options).revokeJoinBatch(name, options.who);
    if (wantsData(options.output)) context.printData(batch);
    else context.print(`${name}: ${stateOf(batch, context.now)}`);
  });
  return command;
}

async function planBatch(
  context: CliContext,
  repository: string,
  { newest: { document: root, digest }, pending }: RootChain,
  name: string,
  options: CreateOptions,
): Promise<PlannedBatch> {
  if (!dnsLabel.safeParse(name).success) {
    throw new AppError("usage", `${name} is not the name of a batch`, {
      fix: "use lower-case letters, digits and `-`",
    });
  }
  if (!duration.safeParse(options.for).success || durationMs(options.for) === 0) {
    throw new AppError("usage", `--for ${options.for} is not a duration`, { fix: "write 30d or 12h" });
  }
  const hub = hubForJoins(root.hubs, options.hub);
  if (hub === undefined) {
    throw new AppError("config", "the root names no hub with TLS, which new sites need", {
      where: `root/${root.number}.json /hubs`,
      fix:
        pending === undefined
          ? "add `tls` to hub.yaml, and `mqtts://HOST:PORT` to `hubs` of the next root"
          : `complete root/${root.number + 1}.json: ${formatError(pending)}`,
    });
  }
  const agent = options.agent === undefined ? {} : await readAgentSettings(context, options.agent);
  const { from = name } = options;
  const csv = options.from === undefined ? `site,bundles\n${name},*\n` : await readText(context.path(from));
  const sites = await readFleetList(repository, csv, from);
  refuseMisspelledBundles(sites, root, from);
  await requireAcceptedValues(
    repository,
    sites.map((row) => ({ draft: { ...row, id: row.site } })),
  );
  const network = await readNetworkOptions(options, context);
  return {
    csv,
    from,
    // Without a serial number or a hostname, only its own join file identifies a machine.
    each: options.each === true || sites.every(({ serial, hostname }) => !serial && !hostname),
    fleet: root.fleet,
    batch: name,
    root: { digest },
    hub: { url: webAddressOf(hub) ?? "", ...(hub.ca !== "" && { ca: hub.ca }) },
    until: formatTimestamp(context.now + durationMs(options.for)),
    agent: { ...DEFAULT_AGENT, ...agent },
    ...(Object.keys(network).length > 0 && { network }),
  };
}

/** This is only a warning, because `site accept` lets such a machine wait. */
async function lackingWarnings(repository: string, { name, sites }: JoinBatch): Promise<string[]> {
  const lacks = await lackingColumns(repository);
  const groups = Map.groupBy(sites, (row) => lacks({ ...row, id: row.site }).join(", "));
  groups.delete("");
  return [...groups].map(([columns, rows]) => {
    const ids = rows.map(({ site }) => site);
    return `to accept ${listFirst(ids, NAMED_SITES)} as new, add ${columns} to joins/${name}.csv`;
  });
}

/** Returns the settings as they are written, so that each agent still applies its own defaults. */
async function readAgentSettings({ path }: CliContext, file: string): Promise<PlannedBatch["agent"]> {
  const text = await readText(path(file));
  readYaml(text, file, partialAgentConfig);
  return readYaml(text, file, z.record(z.string(), z.json()));
}

function registration({ name, sites, files }: JoinBatch, who: string | undefined): NewJoinBatch {
  const [first] = files;
  const tokens = files.map(({ secret, site }) => ({
    hash: joinTokenHash(joinToken(secret)),
    ...(site === undefined ? { limit: Math.min(sites.length * TRIES_PER_SITE, MOST_MACHINES) } : { site, limit: 1 }),
  }));
  return { name, until: first?.until ?? "", tokens, ...(who !== undefined && { who }) };
}

function stateOf({ until, revoked }: JoinBatchView, now: number): string {
  if (revoked !== null) return `revoked ${revoked.at} by ${revoked.by}`;
  return Date.parse(until) <= now ? `ended ${until}` : `until ${until}`;
}
