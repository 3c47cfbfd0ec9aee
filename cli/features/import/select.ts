/** This file names the bundles, chooses among them, and orders them. */
import { posix } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { combineErrors } from "../../build/error-list.ts";
import { AGENT_BUNDLE } from "../../checkout/extend-root.ts";
import { type Application, dnsName, takeName } from "./application.ts";
import { finding } from "./findings.ts";

/** Applications with the same name get the nearest folder that tells them apart as a prefix. */
export function withBundleNames(applications: readonly Application[]): Application[] {
  const taken = new Set([AGENT_BUNDLE]);
  const foldersOf = ({ file }: Application): string[] => posix.dirname(file).split("/");
  return applications.map((application) => {
    const twins = applications.filter((each) => each !== application && each.name === application.name);
    const prefix =
      twins.length === 0
        ? ""
        : foldersOf(application).findLast((folder) => twins.every((twin) => !foldersOf(twin).includes(folder)));
    return { ...application, name: takeName(dnsName(`${prefix ?? ""}-${application.name}`) || "app", taken) };
  });
}

/** A name selects an application in all environments, or else all that such an object installs. */
export function select(applications: readonly Application[], names: readonly string[]): Application[] {
  const matching = (name: string): Application[] => {
    const exact = applications.filter((each) => each.name === name || each.environment?.title === name);
    return exact.length > 0 ? exact : applications.filter(({ ids }) => ids.some((id) => id.endsWith(`/${name}`)));
  };
  const unknown = names.filter((name) => matching(name).length === 0);
  if (unknown.length > 0) {
    const fix = `choose from ${listFirst([...new Set(applications.map(({ name }) => name))].toSorted(), 200)}`;
    const error = new AppError("not-found", `the repository has no application ${unknown.join(", ")}`, { fix });
    // The application may be part of something that could not be rendered.
    const unread = applications.filter(({ objects, releases }) => objects.length + releases.length === 0);
    throw combineErrors([...unread.flatMap(({ problems }) => problems), error]);
  }
  const bundles = new Set(names.flatMap(matching).map(({ name }) => name));
  const chosen = applications.filter(({ name }) => names.length === 0 || bundles.has(name));
  return chosen.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
}

/** Returns the notes about files in the folders of the chosen applications. */
export function notesNear(chosen: readonly Application[], notes: readonly AppError[]): AppError[] {
  const folders = new Set(
    chosen.flatMap(({ objects, releases }) => [...objects, ...releases]).map(({ file }) => posix.dirname(file)),
  );
  return notes.filter(({ where = "" }) => folders.has(posix.dirname(where)));
}

/** Names the bundles of earlier imports for which the old repository has no application now. */
export function notesOnGone(earlier: ReadonlySet<string>, applications: readonly Application[]): AppError[] {
  const gone = [...earlier].filter((bundle) => applications.every(({ name }) => name !== bundle));
  const message = "an earlier import wrote this bundle, but this import has no such application";
  return gone.map((bundle) =>
    finding(
      { file: `bundles/${bundle}/bundle.yaml`, line: 1 },
      message,
      "if the application is gone, remove the bundle",
    ),
  );
}

/** `requires` holds at all sites of a bundle, so it has only what all its clusters require. */
export function sharedRequirements(
  applications: readonly Application[],
  available: ReadonlySet<string>,
): Map<string, string[]> {
  const byCluster = new Map(
    [...Map.groupBy(applications, ({ cluster }) => cluster)].map(([cluster, own]) => {
      const failed = new Set(own.flatMap(({ name, problems }) => (cluster !== "" && problems.length > 0 ? name : [])));
      return [cluster, requirementsOf(own, new Set([...available].filter((name) => !failed.has(name))))];
    }),
  );
  const shared = new Map<string, string[]>();
  for (const [name, members] of Map.groupBy(applications, (each) => each.name)) {
    const lists = members.map(({ cluster }) => byCluster.get(cluster)?.get(name) ?? []);
    const common = lists.reduce((a, b) => a.filter((each) => b.includes(each)));
    shared.set(name, common);
    for (const [index, member] of members.entries()) {
      for (const other of lists[index]?.filter((each) => !common.includes(each)) ?? []) {
        const message = `the dependency of ${name} on ${other} is left out, because only some clusters have it`;
        member.notes.push(finding(member, message, "if all its sites can have both, add `requires`"));
      }
    }
  }
  return shared;
}

/**
 * Returns the bundles that each application requires. A site would wait forever for a bundle that
 * is not `available`, or in a cycle, so such a dependency only gets a note.
 */
function requirementsOf(applications: readonly Application[], available: ReadonlySet<string>): Map<string, string[]> {
  const requires = new Map<string, string[]>();
  const leadsTo = (from: string, to: string): boolean => {
    const reached = new Set([from]);
    for (const name of reached) for (const next of requires.get(name) ?? []) reached.add(next);
    return reached.has(to);
  };
  for (const application of applications) {
    const { name, dependsOn, ids, notes, tool } = application;
    const others = applications.filter((each) => each.ids.some((id) => dependsOn.includes(id) && !ids.includes(id)));
    for (const id of dependsOn.filter((each) => applications.every((other) => !other.ids.includes(each)))) {
      notes.push(
        finding(
          application,
          `the dependency on the ${id.replace(" /", " ")} is left out, because no bundle comes from it`,
          "if new sites need it, add `requires`",
        ),
      );
    }
    for (const other of others.map((each) => each.name)) {
      if (!available.has(other)) {
        notes.push(
          finding(
            application,
            `the dependency on ${other} is left out, because that stays with ${tool}`,
            "import both to get it",
          ),
        );
      } else if (leadsTo(other, name)) {
        notes.push(
          finding(
            application,
            `the dependency on ${other} is left out, because ${other} requires ${name}`,
            "merge the two, and use phases",
          ),
        );
      } else requires.set(name, [...(requires.get(name) ?? []), other]);
    }
    const message = "the dependencies are commented out in the first version, because they would block its dry run";
    if (requires.has(name))
      notes.push(finding(application, message, "after the takeover, uncomment `requires` in bundle.yaml"));
  }
  return requires;
}
