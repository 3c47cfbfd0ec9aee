import type { DependencyName, DependencyState } from "../../../shared/contract/api/dependencies.ts";

/** The state of one thing that the hub needs. The message of `ok` says what the hub has seen. */
export interface Dependency {
  name: DependencyName;
  state: DependencyState;
  message: string;
  /** The hub needs this `unused` dependency, but has not seen it work or fail yet. */
  untried?: true;
  /** The message can name any bundle, image or site, so it needs a role for the whole fleet. */
  isForWholeFleet?: true;
  /** No alert is sent before this time. */
  alertAt?: number;
}

export function unused(name: DependencyName): Dependency {
  return { name, state: "unused", message: `the hub has no ${name}` };
}

export function untried(name: DependencyName, message: string): Dependency {
  return { name, state: "unused", untried: true, message };
}
