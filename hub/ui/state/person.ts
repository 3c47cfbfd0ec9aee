import { signal } from "@preact/signals";
import { type Action, isPermitted } from "../../../shared/user-roles.ts";
import type { MeView } from "../../common/contract/verb.ts";
import { askHub } from "./hub-answer.ts";

/** Who is signed in; null for somebody who may at most look. */
export const me = signal<MeView | null>(null);

/** The person may use this verb only for some bundles or sites. */
export function isLimitedFor(verb: Action): boolean {
  const allowing = me.value?.grants.filter(({ roles }) => isPermitted(roles, verb)) ?? [];
  return allowing.length > 0 && allowing.every(({ bundles, sites }) => bundles !== undefined || sites !== undefined);
}

export async function loadMe(): Promise<void> {
  me.value = (await askHub<MeView>("/api/v1/me")).data;
}

/** The page for signing in, which leads back here. */
export function signInHref(): string {
  return `/login?to=${encodeURIComponent(location.pathname + location.search)}`;
}

export async function signOut(): Promise<void> {
  await fetch("/logout", { method: "POST" });
  location.assign("/login");
}
