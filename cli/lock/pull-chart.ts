/**
 * This file downloads a chart with the user's Helm, which has their logins, proxy and certificates.
 */

import { mkdir, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import * as z from "zod/mini";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import type { RepositoryChart } from "../build/content/chart-source.ts";
import { findHelm } from "../build/content/helm-run.ts";
import { isOtherVersion } from "../build/content/locked-chart.ts";
import { runTool } from "../build/content/run-tool.ts";
import { withinRateLimit } from "../build/images/limited-tool.ts";
import { lockedVersion } from "../build/images/lock-file.ts";
import type { CliContext } from "../context.ts";

type RunHelm = (...args: string[]) => Promise<string>;

const LOCAL_REGISTRY = /^oci:\/\/(?:localhost|127\.0\.0\.1|\[::1\])(?::\d+)?(?:\/|$)/;
const knownRepositories = z.array(z.object({ name: z.string(), url: z.string() }));

interface PulledChart {
  version: string;
  archive: Buffer;
}

/** Downloads exactly the named version, or the repository's highest version in the range. */
export async function pullChart(chart: RepositoryChart, env: CliContext["env"], where: string): Promise<PulledChart> {
  const pulled = await withinRateLimit({ registry: chart.repository, where }, env, () =>
    pullClosest(chart, env, where),
  );
  if (!isOtherVersion(chart, pulled.version)) return pulled;
  throw new AppError("not-found", `${chart.repository} has no version ${chart.version} of the chart ${chart.name}`, {
    where,
    fix: `correct the version; the closest one there is ${pulled.version}`,
  });
}

async function pullClosest(chart: RepositoryChart, env: CliContext["env"], where: string): Promise<PulledChart> {
  const file = await findHelm(where);
  const home = await mkdtemp(join(tmpdir(), "skerry-chart-"));
  const helm: RunHelm = async (...args) => (await runTool({ file, args, home, env })).stdout;
  try {
    const folder = join(home, ".archive");
    await mkdir(folder);
    await helm("pull", ...(await referenceOf(chart, helm)), `--version=${chart.version}`, "--destination", folder);
    const path = join(folder, (await readdir(folder))[0] ?? "");
    const metadata: unknown = parse(await helm("show", "chart", path), { schema: "failsafe" });
    const { version } = validate(z.object({ version: lockedVersion }), metadata, "Chart.yaml");
    return { version, archive: await readFile(path) };
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    const isMissing = /not found|could not locate a version|no chart version found|unable to locate any tags/i.test(
      cause.message,
    );
    const login = chart.repository.startsWith("oci:") ? "helm registry login" : "helm repo add";
    const message = `cannot download the chart ${chart.name} ${chart.version} from ${chart.repository}: ${cause.message}`;
    const fix = `check repository, name and version; for a private repository, run \`${login}\``;
    throw new AppError(isMissing ? "not-found" : "unreachable", message, { where, fix, cause });
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

/** Helm uses the login from `helm repo add` only if the repository is referred to by its name. */
async function referenceOf({ repository, name }: RepositoryChart, helm: RunHelm): Promise<string[]> {
  if (repository.startsWith("oci:")) {
    return [`${repository}/${name}`, ...(LOCAL_REGISTRY.test(repository) ? ["--plain-http"] : [])];
  }
  // Helm 3 fails if it knows no repository.
  const listed = await helm("repo", "list", "--output", "json").catch(() => "[]");
  const known = knownRepositories.safeParse(parse(listed)).data ?? [];
  const added = known.find(({ url }) => url.replace(/\/+$/, "") === repository);
  if (added === undefined) return [name, "--repo", repository];
  await helm("repo", "update", added.name);
  return [`${added.name}/${name}`];
}
