import { textPattern } from "./schema-types.ts";
import type { SiteRecord } from "./site-record.ts";

/**
 * A site record stores the site's descriptive details in its `values`, as if they were for a bundle
 * with this name. An agent ignores the values for bundles that it does not run.
 */
export const DETAILS_KEY = "skerry-site";

const VARIABLES = { displayName: "NAME", address: "ADDRESS", hostname: "HOSTNAME", serial: "SERIAL" } as const;

/** `hostname` and `serial` describe the machine at the time when it was accepted. */
export type SiteDescription = Partial<Record<keyof typeof VARIABLES, string>>;

type Values = SiteRecord["values"];

export const detailText = textPattern("must be one line of at most 200 characters", /^\P{Cc}{1,200}$/u);

export function descriptionOf(values: Values): SiteDescription {
  const stored = values[DETAILS_KEY] ?? {};
  return Object.fromEntries(
    Object.entries(VARIABLES).flatMap(([key, name]) => (name in stored ? [[key, String(stored[name])]] : [])),
  );
}

/** Sets the fields that `changes` contains. A value of `undefined` removes the field. */
export function withDescription(
  values: Values,
  changes: { [K in keyof SiteDescription]?: string | undefined },
): Values {
  const { [DETAILS_KEY]: before, ...others } = values;
  const stored = { ...before };
  for (const [key, text] of Object.entries(changes)) {
    const name = VARIABLES[key as keyof SiteDescription];
    if (text === undefined) delete stored[name];
    else stored[name] = text;
  }
  return Object.keys(stored).length === 0 ? others : { ...others, [DETAILS_KEY]: stored };
}
