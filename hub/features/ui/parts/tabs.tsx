import { hrefWith, queryValue } from "../state/router.ts";

interface Props {
  label: string;
  /** This parameter of the URL holds the choice. */
  parameter: string;
  /** Maps each value to its title. The first one is the default. */
  choices: Readonly<Record<string, string>>;
}

export function chosenTab({ parameter, choices }: Props): string {
  const values = Object.keys(choices);
  return values.find((value) => value === queryValue(parameter)) ?? values[0] ?? "";
}

export function Tabs({ look, ...tabs }: Props & { look: "tabs" | "switch" }) {
  return (
    <nav class={look} aria-label={tabs.label}>
      {Object.entries(tabs.choices).map(([value, title], index) => (
        <a
          key={value}
          href={hrefWith({ [tabs.parameter]: index === 0 ? null : value })}
          aria-current={value === chosenTab(tabs) ? "true" : undefined}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}
