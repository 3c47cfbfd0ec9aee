import { equalJson, stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { isNetworkSetting } from "../../shared/contract/documents/network-settings.ts";
import { DETAILS_KEY } from "../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { SECRETS_KEY, secretsOf } from "../../shared/contract/documents/site-secrets.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { EarlierValues, Site } from "./site.ts";

type Values = Pick<SiteRecord, "values" | "number">;

/** A revert in Git seldom passes more changes of one site's values than this. */
const MAX_EARLIER_VALUES = 3;

/** Notes what a new site record changes. Returns null if there is nothing to note. */
export function withNewRecord(site: Site, before: SiteRecord, after: SiteRecord, now: number): Site | null {
  const changed = withChangedValues(site, before, after, now);
  if (after.number <= before.number || !equalJson(before.labels, after.labels)) return changed;
  const from = site.sameLabels?.to === before.number ? site.sameLabels.from : before.number;
  return { ...(changed ?? site), sameLabels: { from, to: after.number } };
}

/**
 * Records in which site record the values of each bundle last changed, because the hub keeps only
 * the newest record. Returns null if there is nothing new to record.
 */
function withChangedValues(site: Site, before: Values, after: Values, now: number): Site | null {
  const [old, next] = [valuesByBundle(before), valuesByBundle(after)];
  const news = [...new Set([...old.keys(), ...next.keys()])].flatMap((bundle) => {
    if (old.get(bundle) !== next.get(bundle)) return [[bundle, after.number] as const];
    return ownValue(site.valuesSince, bundle) === undefined ? [[bundle, before.number] as const] : [];
  });
  if (news.length === 0) return null;
  const times = news.flatMap(([bundle]) => (old.get(bundle) === next.get(bundle) ? [] : [[bundle, now] as const]));
  const earlier = times.map(([bundle]): [string, EarlierValues[]] => {
    const from = ownValue(site.valuesSince, bundle) ?? before.number;
    const replaced = { hash: hashOf(old.get(bundle)), from, until: after.number };
    const all = [...(ownValue(site.earlierValues, bundle) ?? []), replaced].slice(-MAX_EARLIER_VALUES);
    const newest = hashOf(next.get(bundle));
    return [bundle, all.map((each) => ({ ...each, areBack: each.hash === newest }))];
  });
  return {
    ...site,
    ...(earlier.length > 0 && { earlierValues: { ...site.earlierValues, ...Object.fromEntries(earlier) } }),
    valuesSince: { ...site.valuesSince, ...Object.fromEntries(news) },
    valuesChangedAt: { ...site.valuesChangedAt, ...Object.fromEntries(times) },
  };
}

function hashOf(values = ""): string {
  return sha256Hex(Buffer.from(values)).slice(0, 16);
}

/**
 * A secret value is compared by its entry, because sealing the value again changes its ciphertext.
 */
function valuesByBundle(record: Values): Map<string, string> {
  const { [DETAILS_KEY]: _details, [SECRETS_KEY]: _secrets, ...plain } = record.values;
  const texts = new Map(Object.entries(plain).map(([bundle, values]) => [bundle, stringifySorted(values)]));
  for (const [bundle, { values }] of Object.entries(secretsOf(record).bundles)) {
    const own = Object.entries(values).filter(([name]) => !isNetworkSetting(bundle, name));
    const entries = own.map(([name, { entry }]) => `${name}=${entry}`);
    texts.set(bundle, `${texts.get(bundle) ?? ""} ${entries.toSorted()}`);
  }
  return texts;
}
