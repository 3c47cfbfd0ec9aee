import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import type { Fleet } from "./fleet.ts";

/** Lets the keys `pos` and `site` together sign versions of the agent. */
export const AGENT_DELEGATION: Delegation = {
  pattern: "agent",
  keys: ["pos", "site"],
  threshold: 2,
  epoch: 1,
  namespaces: ["skerry-system"],
  kinds: ["Deployment.apps"],
};

/** This script ends an agent when it opens the socket that only an acting agent opens. */
export const CRASH_WHEN_ACTING = `{
  const { prototype } = process.getBuiltinModule("net").Server;
  const { listen } = prototype;
  prototype.listen = function (...args) {
    if (JSON.stringify(args).includes("agent.sock")) process.exit(7);
    return listen.apply(this, args);
  };
}`;

export interface AgentVersion {
  version: string;
  /** `waves` and what follows, in the rollout file. */
  waves: string;
  /** How long a new agent may take until it is ready. */
  deadline: string;
  /** Changes its Deployment. */
  edit?: (yaml: string) => string;
}

/** The commands of an operator who upgrades the agents. */
export async function rollOutAgent(fleet: Fleet, { version, waves, deadline, edit }: AgentVersion): Promise<void> {
  const reference = `registry.example.com/skerry-agent:${version}@sha256:${"ab".repeat(32)}`;
  await fleet.skerry("agent", "bundle", "--version", version, "--image", reference);
  const change = (file: string, changed: (text: string) => string) =>
    fleet.put(`bundles/agent/${file}`, changed(readFileSync(join(fleet.dir, "bundles/agent", file), "utf8")));
  change("bundle.yaml", (text) => text.replace(/^health: .*$/m, `health: { holdFor: 1s, deadline: ${deadline} }`));
  if (edit !== undefined) change("manifests/agent.yaml", edit);
  await fleet.commit(`agent ${version}`);
  await fleet.skerry("bundle", "build", "bundles/agent");
  for (const key of ["pos", "site"])
    await fleet.skerry("bundle", "sign", `agent@${version}`, "--key", join(fleet.keys, key));
  await fleet.skerry("bundle", "publish", `agent@${version}`);
  fleet.put("rollouts/agent.yaml", `kind: Rollout/v1\nbundle: agent\nversion: ${version}\nsites: {}\n${waves}`);
  await fleet.commit(`Upgrade the agents to ${version}`);
}
