/**
 * `node release/audit.ts`: exits with 1 if a package in the programs of `dist/` has a known
 * vulnerability. `npm audit` alone cannot tell these from the tools, because all are development
 * dependencies.
 */
import { spawnSync } from "node:child_process";
import { shippedPackages } from "./bundled-packages.ts";

interface Vulnerability {
  /** Its own advisories, and the names of vulnerable packages that it depends on. */
  via: ({ title: string; url: string; severity: string } | string)[];
  /** The folders that have a vulnerable version. */
  nodes: string[];
}

/** One line for each advisory of a package in these folders. Throws where npm made no report. */
export function findingsIn(output: string, folders: readonly string[]): string[] {
  const { vulnerabilities }: { vulnerabilities?: Record<string, Vulnerability> } = JSON.parse(output);
  if (vulnerabilities === undefined) throw new Error(`npm audit has made no report: ${output}`);
  return Object.values(vulnerabilities).flatMap(({ via, nodes }) => {
    const advisories = via.filter((cause) => typeof cause !== "string");
    const shipped = nodes.filter((folder) => folders.includes(folder));
    return shipped.flatMap((folder) =>
      advisories.map(({ severity, title, url }) => `${folder}: ${title} (${severity}) ${url}`),
    );
  });
}

if (import.meta.main) {
  const folders = shippedPackages();
  // It exits with 1 also for the tools, so only its output counts.
  const { stdout } = spawnSync("npm", ["audit", "--json", "--include=dev"], { encoding: "utf8", maxBuffer: 2 ** 26 });
  const findings = findingsIn(stdout, folders);
  const summary = `known vulnerabilities in the ${folders.length} packages of the programs: ${findings.length}`;
  process.stdout.write(`${[...findings, summary].join("\n")}\n`);
  if (findings.length > 0) process.exitCode = 1;
}
