/** This file runs `skerry plan`, `apply` and `release` with the real planner, but without Git. */

import type { FleetState, PlanRequest } from "../../../cli/plan/fleet-state.ts";
import type { Action, Plan } from "../../../cli/plan/plan.ts";
import { planFleet } from "../../../cli/plan/plan-fleet.ts";
import { APPLY_TRAILER, RELEASE_TRAILER } from "../../../shared/source/cause-trailer.ts";
import { siteDocument } from "../../support/fleet.ts";
import type { ModelFleet } from "../releases/model-fleet.ts";
import { buildHotfix } from "./hotfix-folder.ts";
import { HubLink } from "./hub-link.ts";
import { type Reading, readState } from "./read-state.ts";
import { type Commit, type Edit, Repository, withEdits } from "./repository.ts";
import {
  FIRST_SETTINGS,
  FIRST_VERSION,
  rolloutPath,
  rolloutYaml,
  type Shape,
  SOURCE,
  sourceFiles,
  withLine,
} from "./sources.ts";

export interface Conditions {
  /** Is true if the command gets no answer from the hub. */
  isHubSilent?: boolean;
  /** Is true if the job ends at its first push to `main`, when it may have published a version. */
  isCancelled?: boolean;
  /** This is the value of `skerry release --lane`. */
  lane?: PlanRequest["lane"];
}

export interface Planned extends Plan {
  state: FleetState;
  request: PlanRequest;
}

/** Returns the commit that adds the bundle and its rollout files. */
export function firstEdit(shape: Shape): Edit {
  const rollouts = Object.entries(shape).map(([name, settings]) => [rolloutPath(name), rolloutYaml(settings)] as const);
  const sources = sourceFiles(FIRST_SETTINGS, Object.keys(shape), FIRST_VERSION);
  return { message: "Add the till", files: new Map([...sources, ...rollouts]) };
}

export class Pipeline {
  readonly repository = new Repository();
  readonly link: HubLink;
  readonly #fleet: ModelFleet;
  readonly #records: FleetState["records"];

  /** The fleet must have completed the first version of `pos` in these rollouts. */
  constructor(fleet: ModelFleet, shape: Shape) {
    const { hub } = fleet;
    this.#fleet = fleet;
    const records = [...hub.fleet.values()].map(({ id, labels }) => siteDocument({ id, labels }));
    this.#records = new Map(records.map((record) => [record.id, { before: record, record }]));
    this.merge([firstEdit(shape)]);
    const first = [...hub.state().published.values()].find(({ bundle }) => bundle === "pos");
    this.repository.publish(FIRST_VERSION, [], first?.digest);
    this.link = new HubLink(hub, this.repository);
  }

  read(path: string): string | undefined {
    return this.repository.head.tree.get(path);
  }

  merge(edits: readonly Edit[]): void {
    this.repository.commit(edits, this.#fleet.hub.now);
  }

  /** Plans a pull request with these commits. */
  plan(edits: readonly Edit[], conditions: Conditions = {}): Planned {
    const log = withEdits(this.repository.main, edits, this.#fleet.hub.now);
    return this.#plan({ command: "apply", isDryRun: true }, conditions, { log, workTree: (log[0] as Commit).tree });
  }

  apply(conditions: Conditions = {}): Planned {
    const { main, head } = this.repository;
    const planned = this.#plan({ command: "apply", isDryRun: false }, conditions, { log: main, workTree: head.tree });
    for (const { action } of planned.steps) {
      if (action === undefined) continue;
      this.#publish(action);
      if (conditions.isCancelled === true) break;
      this.#push(action, APPLY_TRAILER);
    }
    return planned;
  }

  /** Releases the work tree, which has these edits. A refusal leaves everything as it was. */
  release(files: Edit["files"], conditions: Conditions = {}, version?: string): Planned {
    const { main } = this.repository;
    const workTree = (withEdits(main, [{ message: "", files }], 0)[0] as Commit).tree;
    const request = { command: "release", isDryRun: false, version, lane: conditions.lane } as const;
    const planned = this.#plan(request, conditions, { log: main, workTree });
    if (planned.notices.some(({ error }) => error !== undefined)) return planned;
    for (const { action } of planned.steps) {
      if (action?.kind !== "release") continue;
      const source = withLine(workTree.get(SOURCE) ?? "", "version", action.version);
      const message = `${action.verb} pos ${action.version}\n\n${RELEASE_TRAILER}`;
      this.merge([{ message, files: new Map([...files, [SOURCE, source]]) }]);
      this.#publish(action);
      this.#push(action, RELEASE_TRAILER);
    }
    return planned;
  }

  #plan(request: PlanRequest, { isHubSilent }: Conditions, checkout: Pick<Reading, "log" | "workTree">): Planned {
    const known = { repository: this.repository, now: this.#fleet.hub.now, records: this.#records };
    const state = readState({ ...known, ...checkout, request, hub: isHubSilent === true ? null : this.link });
    return { ...planFleet(state, request), state, request };
  }

  #publish(action: Action): void {
    if (action.kind !== "release" || action.isPublished) return;
    const { repository } = this;
    if (action.build.source.base === undefined) repository.publish(action.version, action.checkedStops);
    else repository.add(buildHotfix(repository, repository.head, action.version));
  }

  #push(action: Action, trailer: string): void {
    if (action.kind !== "release" && action.kind !== "commit") throw new Error(`the model cannot ${action.kind}`);
    const subject = action.kind === "commit" ? action.subject : `Roll out pos ${action.version}`;
    const lists = (action.kind === "commit" ? action.edits : action.laterEdits) as Edit["files"];
    const files = new Map([...lists, ...action.rollouts.map(({ file, text }) => [file, text] as const)]);
    this.merge([{ message: `${subject}\n\n${trailer}`, files }]);
  }
}
