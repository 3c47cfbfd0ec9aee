import type { BundleVersionView } from "../../../../shared/contract/api/bundle.ts";
import type { CrashesView } from "../../../../shared/contract/api/crashes.ts";
import { formatDuration } from "../../../../shared/format-duration.ts";
import { crashCount } from "../../../../shared/texts/crash-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";

const MAX_VERSIONS = 6;
/** The scale goes at least this far, so that a few rare crashes do not fill the width. */
const MIN_SCALE = 0.5;

interface Props {
  /** The newest version comes first. */
  versions: readonly BundleVersionView[];
  /** These are the entries of the versions that crash more than before. */
  listed: readonly CrashesView[];
}

/** Draws a bar for each of the last versions, with its crashes for each site and day. */
export function CrashBars({ versions, listed }: Props) {
  const bars = versions
    .flatMap(({ version, digest, crashRate }) => {
      if (crashRate === undefined || crashRate.siteDays === 0) return [];
      const isListed = listed.some((entry) => entry.digest === digest && entry.verdict !== "watched");
      const name = version ?? digest?.slice(0, 8);
      return { ...crashRate, name, digest, isListed, perDay: crashRate.crashes / crashRate.siteDays };
    })
    .slice(0, MAX_VERSIONS);
  if (bars.length === 0) return null;
  const scale = Math.max(MIN_SCALE, ...bars.map(({ perDay }) => perDay));
  return (
    <section aria-labelledby="crash-rates">
      <h2 id="crash-rates">Crashes for each site and day</h2>
      <ul class="crash-bars panel padded">
        {bars.map(({ name, digest, isListed, perDay, crashes, sites, siteDays }) => (
          <li key={digest} class={isListed ? "tone-bad" : "tone-away"}>
            <b>{name}</b>
            <span class="crash-bar" aria-hidden="true">
              {crashes > 0 && <i style={{ width: `${(100 * perDay) / scale}%` }} />}
            </span>
            <b class="crash-rate">{perDay.toLocaleString("en", { maximumSignificantDigits: 2 })}</b>
            <span class="quiet">
              {crashCount(crashes)}, counted at {formatCount(sites, "site")} for{" "}
              {formatDuration((86_400 * siteDays) / sites)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
