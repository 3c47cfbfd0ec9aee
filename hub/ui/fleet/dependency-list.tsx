import type { FleetView } from "../../common/contract/fleet.ts";
import { stateText, usedDependencies } from "../../common/texts/dependency-text.ts";
import { ListTable } from "../parts/list-table.tsx";
import { WithCode } from "../parts/summary.tsx";

export function DependencyList({ fleet }: { fleet: FleetView }) {
  const dependencies = usedDependencies(fleet);
  if (dependencies.length === 0) return null;
  return (
    <section id="hub" aria-labelledby="hub-title">
      <h2 id="hub-title">Hub</h2>
      <ListTable columns={["Dependency", "State", "Details"]}>
        {dependencies.map((dependency) => (
          <tr key={dependency.name}>
            <th scope="row">{dependency.name}</th>
            <td>{stateText(dependency)}</td>
            <td class="why">
              <WithCode text={dependency.message} />
            </td>
          </tr>
        ))}
      </ListTable>
    </section>
  );
}
