import type { SiteView } from "../../../../shared/contract/api/fleet.ts";
import { networkRows } from "../../../../shared/texts/network-text.ts";
import { Properties } from "../parts/section.tsx";

export function SiteNetwork({ site }: { site: SiteView }) {
  const rows = networkRows(site);
  if (rows.length === 0) return null;
  return (
    <section aria-labelledby="network">
      <h2 id="network">Network</h2>
      <Properties rows={Object.fromEntries(rows)} />
    </section>
  );
}
