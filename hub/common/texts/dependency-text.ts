import { bad, type Finding, ok } from "../../../shared/finding.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { DependencyName, DependencyView } from "../contract/dependencies.ts";
import type { FleetView } from "../contract/fleet.ts";

export interface DependencyText {
  /** This title fits both a warning and a failure. */
  title: string;
  recovered: string;
  next: string;
}

export const DEPENDENCY_TEXT: Readonly<Record<DependencyName, DependencyText>> = {
  database: {
    title: "The hub cannot write to its database",
    recovered: "The hub writes to its database again",
    next: "Check the disk or the database server of the hub. Sites keep running what they have.",
  },
  repository: {
    title: "The hub cannot read the fleet repository",
    recovered: "The hub reads the fleet repository again",
    next: "Check the Git server and the hub's token for it. Sites keep running what they have.",
  },
  broker: {
    title: "The hub cannot connect to the MQTT broker",
    recovered: "The hub is connected to the MQTT broker again",
    next: "Check the broker and the hub's account there. Sites keep running what they have.",
  },
  mirror: {
    title: "The hub's mirror has a problem",
    recovered: "The hub's mirror works again",
    next: "Check the disk of the hub. Runs wait for what the mirror lacks, and then continue by themselves.",
  },
  certificate: {
    title: "The hub needs a new certificate",
    recovered: "The hub has a new certificate",
    next: "Renew the certificate. If the root pins it, first publish a root with the new certificate.",
  },
  standby: {
    title: "A standby hub is not ready to take over",
    recovered: "The standby hub is no longer a problem",
    next: "Check that the standby runs, and read its log. The leader keeps serving the sites.",
  },
};

/** A newer hub may have a dependency that this program does not know. */
export function dependencyText(name: string): Omit<DependencyText, "recovered"> {
  return ownValue(DEPENDENCY_TEXT, name) ?? { title: "The hub has a problem", next: "Read the log of the hub." };
}

export function needsPerson({ state }: DependencyView): boolean {
  return state !== "ok" && state !== "unused";
}

/** Leaves out the unused dependencies. Hubs before 0.6.0 name only those that have failed. */
export function usedDependencies({
  dependencies,
  problems = [],
}: Pick<FleetView, "dependencies" | "problems">): DependencyView[] {
  const all = dependencies ?? problems.map(({ code, message }) => ({ name: code, state: "failed", message }));
  return all.filter(({ state }) => state !== "unused");
}

export function dependencyFinding(check: string, dependency: DependencyView): Finding {
  const { name, message } = dependency;
  return needsPerson(dependency) ? bad(check, message, dependencyText(name).next) : ok(check, message);
}
