import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted } from "../../inspect/field-changes.ts";
import { draftOf } from "../../join/site-drafts.ts";
import type { RecordState } from "../fleet-state.ts";
import { NAMED, someOf } from "../plan.ts";
import { entryIdsOf } from "./record-values.ts";

/** Shows each change once for all of its sites, the most common change first. */
export function describeRecords(states: readonly RecordState[]): ChangeLine[] {
  const changes = states.flatMap((state) => changesOf(state).map((lines) => ({ lines, id: state.record.id })));
  const groups = [...Map.groupBy(changes, ({ lines }) => lines.join("\n")).values()].toSorted(
    (a, b) => b.length - a.length,
  );
  const added = states.flatMap(({ before, record }) => (before === null ? record : []));
  return [
    ...groups.flatMap((same) => {
      const [ids, [first, ...rest] = []] = [same.map(({ id }) => id), same[0]?.lines];
      return [
        ...weighted("object", [`${someOf(ids)}: ${first}`]),
        ...weighted(
          "field",
          rest.map((line) => `    ${line}`),
        ),
        ...weighted("log", ids.length > NAMED ? [`    at ${ids.join(", ")}`] : []),
      ];
    }),
    ...weighted(
      "log",
      added.map((record) => `${record.id}: ${JSON.stringify(draftOf(record))}`),
    ),
  ];
}

function changesOf({ before, record, entries = entryIdsOf(record) }: RecordState): string[][] {
  if (before === null) return [[`a new site with the labels ${JSON.stringify(record.labels)}`]];
  const had = entryIdsOf(before);
  const shown = (each: SiteRecord): object => ({ values: {}, ...draftOf(each), retired: each.retired === true });
  const secrets = Object.keys({ ...had, ...entries }).filter((name) => had[name] !== entries[name]);
  return [
    ...fieldChanges(shown(before), shown(record)).map(formatChange),
    ...secrets.map((name) => [`${name in entries ? "a new" : "no more"} secret value for ${name}`]),
  ];
}
