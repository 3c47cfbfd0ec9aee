import { isMap } from "yaml";
import type { LabelSelector } from "../../../../shared/contract/documents/schema-types.ts";
import { nameInYaml, yamlText } from "../../../build/yaml-text.ts";
import { FIRST_VERSION } from "./draft.ts";

/**
 * Returns the rollout file of the takeover, which also serves for all later releases. `earlier` is
 * the bundle's rollout in the previous environment.
 */
export function rolloutYaml(bundle: string, selector: LabelSelector, earlier: string | undefined): string {
  const inOneLine = yamlText(selector, ({ contents }) => {
    if (isMap(contents)) contents.flow = true;
  });
  const after = earlier ? `# after: [{ rollout: ${earlier} }] # uncomment this after the takeover\n` : "";
  return `kind: Rollout/v1
bundle: ${nameInYaml(bundle)}
version: ${FIRST_VERSION}
sites: ${inOneLine.trim()}
${after}prepare: { ready: 95%, approveTakeover: true } # a site that would change waits for a person
waves: auto # the hub plans the waves and their soaks for the size of the fleet
`;
}
