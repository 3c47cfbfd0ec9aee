import * as z from "zod/mini";
import { formatSelector } from "../contract/documents/format-selector.ts";
import { matchesLabels } from "../contract/documents/label-selector.ts";
import {
  bundlePattern,
  type LabelSelector,
  type Labels,
  labelSelector,
  matchesPattern,
} from "../contract/documents/schema-types.ts";
import { isPermitted, type Permission, USER_ROLES } from "../user-roles.ts";

const fields = {
  roles: z.array(z.enum(USER_ROLES)).check(z.minLength(1)),
  /** Limits the roles to the bundles that match these patterns. */
  bundles: z.optional(z.array(bundlePattern).check(z.minLength(1))),
  /** Limits the roles to the sites that match this selector. */
  sites: z.optional(labelSelector),
};

/**
 * A grant gives roles for the whole fleet, or for some bundles at some sites. A person can have
 * several grants.
 */
export const grant = z.strictObject(fields);
export type Grant = Readonly<z.infer<typeof grant>>;

/**
 * What a command applies to. `bundle` is null if the command concerns all bundles, and `labels` is
 * null for a site that has no record.
 */
export interface Place {
  bundle: string | null;
  labels: Labels | null;
}

export function covers(limits: Grant, { bundle, labels }: Place): boolean {
  return coversBundle(limits, bundle) && coversLabels(limits, labels);
}

export function coversBundle({ bundles }: Grant, bundle: string | null): boolean {
  return bundles === undefined || bundles.some((pattern) => bundle !== null && matchesPattern(pattern, bundle));
}

export function coversLabels({ sites }: Grant, labels: Labels | null): boolean {
  return sites === undefined || (labels !== null && matchesLabels(sites, labels));
}

export function isLimited({ bundles, sites }: Grant): boolean {
  return bundles !== undefined || sites !== undefined;
}

/** Returns the grants whose roles allow a verb, regardless of their limits. */
export function grantsFor(grants: readonly Grant[], verb: Permission): Grant[] {
  return grants.filter(({ roles }) => isPermitted(roles, verb));
}

/** Says whether one of the grants allows the verb at this place. */
export function permits(grants: readonly Grant[], verb: Permission, place: Place): boolean {
  return grantsFor(grants, verb).some((each) => covers(each, place));
}

/** Describes a grant's limits for people, such as `bundles pos*` and `sites team=north`. */
export function describeLimits({
  bundles,
  sites,
}: {
  bundles?: readonly string[] | undefined;
  sites?: LabelSelector | undefined;
}): string[] {
  return [
    ...(bundles === undefined ? [] : [`bundles ${bundles.join(",")}`]),
    ...(sites === undefined ? [] : [`sites ${formatSelector(sites)}`]),
  ];
}
