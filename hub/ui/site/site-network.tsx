import type { SiteView } from "../../common/contract/fleet.ts";
import { connectionProblems } from "../../common/texts/network-problems.ts";
import { networkRows } from "../../common/texts/network-text.ts";
import { WithCode } from "../parts/summary.tsx";

export function SiteNetwork({ site }: { site: SiteView }) {
  const rows = networkRows(site);
  if (rows.length === 0) return null;
  return (
    <section aria-labelledby="network">
      <h2 id="network">Network</h2>
      {rows.map(([title, text]) => (
        <p key={title} class="facts">
          {title}: {text}
        </p>
      ))}
      {connectionProblems(site).map(({ key, next }) => (
        <p key={key}>
          <WithCode text={next} />
        </p>
      ))}
    </section>
  );
}
