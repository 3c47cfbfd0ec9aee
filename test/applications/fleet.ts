import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type FleetFixture, fleetFixture } from "../cli/fleet-fixture.ts";

const EXAMPLES = join(import.meta.dirname, "../../examples");
/**
 * Small stand-ins for the charts that the first line of each bundle.yaml downloads, with lock files
 * and encrypted Secrets.
 */
const ORIGINALS = join(import.meta.dirname, "originals");

export const APPLICATIONS: readonly string[] = readdirSync(EXAMPLES, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** A fleet repository with all applications below `bundles/`, committed. */
export async function fleetOfApplications(): Promise<FleetFixture> {
  const rootYaml = readFileSync(join(EXAMPLES, "root.yaml"), "utf8").replaceAll("keys/", "");
  const fleet = await fleetFixture(rootYaml);
  for (const name of APPLICATIONS) {
    // Some examples need no stand-in.
    for (const part of [EXAMPLES, ORIGINALS].filter((folder) => existsSync(join(folder, name)))) {
      cpSync(join(part, name), join(fleet.folder, "bundles", name), { recursive: true });
    }
  }
  fleet.commit("the applications");
  return fleet;
}
