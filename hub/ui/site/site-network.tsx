import type { SiteView } from "../../../shared/api/fleet.ts";
import { networkRows } from "../../../shared/texts/network-text.ts";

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
    </section>
  );
}
