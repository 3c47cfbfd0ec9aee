import type { CrashesView } from "../../../shared/contract/api/crashes.ts";
import { metricsOf, type Sample } from "../../../shared/prometheus-text.ts";
import { crashViews } from "../../views/failures/crash-views.ts";
import type { Snapshot } from "../../views/snapshot.ts";

const metric = metricsOf("skerry_hub");

export function crashMetrics(snapshot: Snapshot): string[] {
  // One version can be listed with several values, and a series must appear only once.
  const groups = [...Map.groupBy(crashViews(snapshot), (view) => `${view.bundle} ${view.version} ${view.verdict}`)];
  const sum = (countOf: (view: CrashesView) => number): Sample[] =>
    groups.map(([key, views]) => {
      const [bundle = "", version = "", verdict = ""] = key.split(" ");
      return [{ bundle, version, verdict }, views.reduce((all, view) => all + countOf(view), 0)];
    });
  return [
    metric(
      "version_crashes",
      "gauge",
      "Crashes in the last day of a version that crashes more than before.",
      sum(({ crashes }) => crashes),
    ),
    metric(
      "version_crashes_before",
      "gauge",
      "Crashes of the same sites in as much time before.",
      sum(({ before }) => before?.crashes ?? 0),
    ),
    metric(
      "version_crashing_sites",
      "gauge",
      "Sites at which such a version has crashed in the last day.",
      sum(({ sites }) => sites),
    ),
  ];
}
