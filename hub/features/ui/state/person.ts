import { signal } from "@preact/signals";
import type { RunView } from "../../../../shared/contract/api/fleet.ts";
import type { MeView } from "../../../../shared/contract/api/verb.ts";
import type { Verb } from "../../../../shared/run-verbs.ts";
import { excludedApprovers } from "../../../../shared/texts/verdict.ts";
import { isPermitted, type Permission } from "../../../../shared/user-roles.ts";
import { askHub } from "./ask-hub.ts";
import { actionsDone, queries } from "./hub-answer.ts";
import { hrefWith } from "./router.ts";

/** Holds the person who is signed in. It is null for a visitor, who has at most read access. */
export const me = signal<MeView | null>(null);

/** Whether the person may use this verb only for some bundles or sites. */
export function isLimitedFor(verb: Permission): boolean {
  const allowing = me.value?.grants.filter(({ roles }) => isPermitted(roles, verb)) ?? [];
  return allowing.length > 0 && allowing.every(isLimited);
}

function isLimited({ bundles, sites }: MeView["grants"][number]): boolean {
  return bundles !== undefined || sites !== undefined;
}

/** Whatever lies outside such a role looks to the person as if it did not exist. */
export function seesOnlyPart(): boolean {
  return me.value?.grants.every(isLimited) === true && me.value.name !== null;
}

/** A visitor may try every verb, because its dialog asks for a token. */
export function mayUse(verb: Permission): boolean {
  return me.value === null || isPermitted(me.value.roles, verb);
}

/** The person who started a run cannot approve it, and nobody can approve a wave twice. */
export function mayUseOnRun(run: RunView, verb: Verb): boolean {
  return mayUse(verb) && !(verb === "approve" && excludedApprovers(run).some((name) => name === me.value?.name));
}

export function mayResumeFleet(): boolean {
  return mayUse("resume") && !isLimitedFor("resume");
}

/** This repeats the hub's rule, so that nobody is offered a page that they cannot read. */
export function mayReadAudit(): boolean {
  const allows = ({ roles, bundles, sites }: MeView["grants"][number]): boolean =>
    bundles === undefined && sites === undefined && roles.some((role) => role === "auditor" || role === "admin");
  return me.value === null || me.value.name === null || me.value.grants.some(allows);
}

export async function loadMe(): Promise<void> {
  const { data, refusal } = await askHub<MeView>("/api/v1/me");
  if (refusal === null || refusal.status === 401) setMe(data);
}

/** When a login ends, everything goes that the page has loaded with it. */
export function setMe(person: MeView | null): void {
  const hasEnded = me.peek() !== null && person?.name !== me.peek()?.name;
  me.value = person;
  if (!hasEnded) return;
  actionsDone.value += 1;
  void queries.resetQueries();
}

/** Returns the address of the sign-in page, which then redirects back to the current page. */
export function signInHref(): string {
  return `/login?to=${encodeURIComponent(hrefWith({}))}`;
}

/** Returns false if the hub has not ended the session. */
export async function signOut(): Promise<boolean> {
  const response = await fetch("/logout", { method: "POST" }).catch(() => null);
  if (response?.ok === true) location.assign("/login");
  return response?.ok === true;
}
