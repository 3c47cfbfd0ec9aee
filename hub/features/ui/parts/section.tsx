import type { ComponentChildren } from "preact";

interface Props {
  /** Links can lead to the section with this id. */
  id: string;
  title: string;
  /** This stands at the right of the title. */
  tools?: ComponentChildren;
  children: ComponentChildren;
}

export function Section({ id, title, tools, children }: Props) {
  return (
    <section aria-labelledby={id}>
      <div class="section-head">
        <h2 id={id} tabIndex={-1}>
          {title}
        </h2>
        {tools}
      </div>
      {children}
    </section>
  );
}

/** Shows labels with their values. A row without a value is left out. */
export function Properties({ rows }: { rows: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class="properties panel">
      {Object.entries(rows)
        .filter(([, value]) => value)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}
