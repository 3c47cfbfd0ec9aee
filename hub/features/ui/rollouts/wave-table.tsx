import type { RunPage } from "../../../../shared/contract/api/pages.ts";
import { formatExactDuration } from "../../../../shared/format-duration.ts";
import { waveState } from "../../../../shared/texts/gate-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { waveSize } from "../../../../shared/texts/verb-effect.ts";
import { Bar } from "../parts/bar.tsx";
import { ListTable } from "../parts/list-table.tsx";

/** All bars have the same scale, so a small first wave looks as small as it is. */
export function WaveTable({ run, parts }: Pick<RunPage, "run" | "parts">) {
  const largest = Math.max(1, ...run.waves.map(waveSize));
  return (
    <ListTable class="waves" columns={["Wave", "Sites", "Progress", "Gate"]}>
      {run.waves.map((wave, index) => {
        const { name, state, success, soakSeconds, approvals } = wave;
        const [size, own] = [waveSize(wave), parts[index] ?? []];
        return (
          <tr key={name} class={`wave-${state}`}>
            <th scope="row">
              {name}
              <span class="detail">{waveState(run, wave)}</span>
            </th>
            <td class="number">{size.toLocaleString("en")}</td>
            <td class="progress">
              <span class="counts">
                {own.map(({ tone, text, count }) => (
                  <span key={text} class={`state tone-${tone}`}>
                    {count.toLocaleString("en")} {text}
                  </span>
                ))}
                {own.length === 0 && <span class="quiet">not begun</span>}
              </span>
              <div style={{ width: `max(8px, ${(100 * size) / largest}%)` }}>
                <Bar parts={own} total={size} />
              </div>
            </td>
            <td class="quiet">
              {success} healthy{soakSeconds > 0 && ` for ${formatExactDuration(soakSeconds)}`}
              {approvals !== undefined && `, with ${formatCount(approvals, "approval")}`}
            </td>
          </tr>
        );
      })}
    </ListTable>
  );
}
