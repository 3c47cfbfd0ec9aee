import { isMap } from "yaml";
import type { LabelSelector } from "../../../shared/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/documents/site-record.ts";
import { nameInYaml, yamlText } from "../../build/yaml-text.ts";
import { FIRST_VERSION } from "./draft.ts";

/**
 * Returns the rollout file of the takeover. The hub refuses a wave that matches no site, so a fleet
 * without lab sites starts with any one site. An approval is needed only if further sites follow.
 * `earlier` is the bundle's rollout in the previous environment.
 */
export function rolloutYaml(
  bundle: string,
  sites: readonly Pick<SiteRecord, "labels">[],
  selector: LabelSelector,
  earlier: string | undefined,
): string {
  const labSites = sites.filter(({ labels }) => labels["ring"] === "lab").length;
  const approval = sites.length === Math.max(labSites, 1) ? "" : ", approve: 1";
  const inOneLine = yamlText(selector, ({ contents }) => {
    if (isMap(contents)) contents.flow = true;
  });
  const after = earlier ? `# after: [{ rollout: ${earlier} }] # uncomment this after the takeover\n` : "";
  return `kind: Rollout/v1
bundle: ${nameInYaml(bundle)}
version: ${FIRST_VERSION}
sites: ${inOneLine.trim()}
${after}prepare: { ready: 100%, approveTakeover: true } # a site that would change waits for a person
windows: [{ cron: "0 2 * * *", for: 3h, zone: UTC }] # no takeover before the night
waves:
  - { name: lab, ${labSites > 0 ? "sites: { ring: lab }" : "take: 1"}${approval} }
  - { name: rest }
crashes: pause # the run pauses if a version crashes more than the one before
`;
}
