import { feature } from "topojson-client";
import atlas from "world-atlas/countries-50m.json" with { type: "json" };
import { type Outline, outlineOf } from "./outlines.ts";

type Topology = Parameters<typeof feature>[0];
type Collection = Extract<Topology["objects"][string], { type: "GeometryCollection" }>;

/**
 * The outlines come from Natural Earth, at a scale of 1:50 million. The data is large, so this
 * module is loaded only when a map is shown.
 */
export const COUNTRIES: readonly Outline[] = feature(
  atlas as unknown as Topology,
  atlas.objects.countries as Collection,
)
  .features.flatMap(({ geometry }) => {
    if (geometry.type === "MultiPolygon") return geometry.coordinates.flat();
    return geometry.type === "Polygon" ? geometry.coordinates : [];
  })
  .map(outlineOf);
