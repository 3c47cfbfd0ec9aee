import type { SiteView } from "../../../../shared/contract/api/fleet.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import { versionName } from "../../../../shared/texts/labels.ts";
import { Time } from "../parts/clock.tsx";
import { Section } from "../parts/section.tsx";

const MAX_BUNDLES = 3;

/** Tells the help desk what it can say and ask when somebody calls from an offline site. */
export function OfflineAdvice({ site: { findings = [], bundles, lastHeard } }: { site: SiteView }) {
  if (lastHeard === null || !findings.some(({ cause }) => cause === "offline")) return null;
  const running = bundles.filter(({ digest }) => digest !== null).map((each) => `${each.bundle} ${versionName(each)}`);
  return (
    <Section id="offline" title="If somebody calls from there">
      <div class="panel rows offline-advice">
        <p>
          <b>The site keeps running without the hub</b>, also after a restart. Only updates wait. At its last message (
          <Time at={lastHeard} />
          ), it ran <a href="#bundles">{listFirst(running, MAX_BUNDLES) || "no bundle"}</a>.
        </p>
        <ol>
          <li>
            <b>Do the applications work?</b> If so, only the connection is down. Do not switch the machine off.
          </li>
          <li>
            <b>Is the machine on, and is its network cable plugged in?</b> Ask whether its lights are lit.
          </li>
          <li>
            <b>Do other devices there reach the internet?</b> If not, restart the router, or call the carrier.
          </li>
        </ol>
      </div>
    </Section>
  );
}
