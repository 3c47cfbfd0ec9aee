import { signal } from "@preact/signals";
import type { RunView } from "../../../shared/api/fleet.ts";
import type { MeView } from "../../../shared/api/verb.ts";
import type { Verb } from "../../../shared/run-verbs.ts";
import { excludedApprover } from "../../../shared/texts/verdict.ts";
import { isPermitted, type Permission } from "../../../shared/user-roles.ts";
import { askHub } from "./hub-answer.ts";

/** Holds the person who is signed in. It is null for a visitor, who has at most read access. */
export const me = signal<MeView | null>(null);

/** Whether the person may use this verb only for some bundles or sites. */
export function isLimitedFor(verb: Permission): boolean {
  const allowing = me.value?.grants.filter(({ roles }) => isPermitted(roles, verb)) ?? [];
  return allowing.length > 0 && allowing.every(({ bundles, sites }) => bundles !== undefined || sites !== undefined);
}

/** A visitor may try every verb, because its dialog asks for a token. */
export function mayUse(verb: Permission): boolean {
  return me.value === null || isPermitted(me.value.roles, verb);
}

/** The person who started a run cannot approve it. */
export function mayUseOnRun(run: RunView, verb: Verb): boolean {
  const isOwn = me.value !== null && excludedApprover(run) === me.value.name;
  return mayUse(verb) && !(verb === "approve" && isOwn);
}

export function mayResumeFleet(): boolean {
  return mayUse("resume") && !isLimitedFor("resume");
}

export async function loadMe(): Promise<void> {
  const { data, refusal } = await askHub<MeView>("/api/v1/me");
  if (refusal === null || refusal.status === 401) me.value = data;
}

/** Returns the address of the sign-in page, which then redirects back to the current page. */
export function signInHref(): string {
  return `/login?to=${encodeURIComponent(location.pathname + location.search)}`;
}

export async function signOut(): Promise<void> {
  await fetch("/logout", { method: "POST" });
  location.assign("/login");
}
