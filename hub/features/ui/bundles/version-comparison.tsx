import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";
import type { RunChanges } from "../../../../shared/contract/api/rollout.ts";
import { Section } from "../parts/section.tsx";
import { VersionChanges } from "../rollouts/changes.tsx";
import { useHub } from "../state/hub-answer.ts";
import { queryValue, setQuery } from "../state/router.ts";

/** Shows what differs between the signed content of two versions, which the URL names. */
export function VersionComparison({ details: { bundle, versions } }: { details: BundleDetails }) {
  const names = versions.flatMap(({ version, published }) => (published === null ? [] : (version ?? [])));
  const [from, to] = [queryValue("base"), queryValue("with") ?? names[0] ?? ""];
  const path = from === null ? null : `/api/v1/bundles/${bundle}/changes?${new URLSearchParams({ from, to })}`;
  const changes = useHub<RunChanges>(path, { follows: "never" });
  if (names.length < 2) return null;
  const choice = (label: string, parameter: string, value: string) => (
    <label>
      {label}
      <select value={value} onChange={({ currentTarget }) => setQuery({ [parameter]: currentTarget.value }, "replace")}>
        {[...new Set(names.includes(value) ? names : [value, ...names])].map((name) => (
          <option key={name} value={name}>
            {name || "choose a version"}
          </option>
        ))}
      </select>
    </label>
  );
  return (
    <Section id="compare" title="Compare two versions">
      <div class="tools">
        {choice("Changes since", "base", from ?? "")}
        {choice("up to", "with", to)}
      </div>
      {path !== null && <VersionChanges {...changes} />}
    </Section>
  );
}
