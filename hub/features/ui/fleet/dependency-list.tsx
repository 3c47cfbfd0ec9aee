import type { StatusView } from "../../../../shared/contract/api/status.ts";
import { needsPerson, stateText, usedDependencies } from "../../../../shared/texts/dependency-text.ts";
import { Fold } from "../parts/fold.tsx";
import { Section } from "../parts/section.tsx";
import { Prose } from "../parts/summary.tsx";

/** A fault of the hub has a card. What the hub has seen of each of its parts is behind a fold. */
export function DependencyList({ fleet }: { fleet: StatusView }) {
  const dependencies = usedDependencies(fleet);
  if (dependencies.length === 0) return null;
  const faulty = dependencies.filter(needsPerson).map(({ name }) => name);
  const summary = faulty.length === 0 ? "The hub works" : `The hub has a problem with its ${faulty.join(" and its ")}`;
  return (
    <Section id="hub" title="Hub">
      <Fold name="hub" class="panel padded" summary={summary}>
        <ul class="dependencies">
          {dependencies.map((dependency) => (
            <li key={dependency.name}>
              <b>{dependency.name}</b> {stateText(dependency)}
              <p class="facts">
                <Prose text={dependency.message} />
              </p>
            </li>
          ))}
        </ul>
      </Fold>
    </Section>
  );
}
