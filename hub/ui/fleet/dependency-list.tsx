import type { FleetView } from "../../common/contract/fleet.ts";
import { usedDependencies } from "../../common/texts/dependency-text.ts";
import { ListTable } from "../parts/list-table.tsx";
import { WithCode } from "../parts/summary.tsx";

export function DependencyList({ fleet }: { fleet: FleetView }) {
  const dependencies = usedDependencies(fleet);
  if (dependencies.length === 0) return null;
  return (
    <section id="hub" aria-labelledby="hub-title">
      <h2 id="hub-title">Hub</h2>
      <ListTable columns={["Dependency", "State", "Details"]}>
        {dependencies.map(({ name, state, message }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>{state}</td>
            <td class="why">
              <WithCode text={message} />
            </td>
          </tr>
        ))}
      </ListTable>
    </section>
  );
}
