const TOWNS = [
  { town: "Kiel", region: "north", lat: 54.2, lon: 10.1 },
  { town: "Munich", region: "south", lat: 48.1, lon: 11.6 },
  { town: "Hamburg", region: "north", lat: 53.4, lon: 10.0 },
  { town: "Stuttgart", region: "south", lat: 48.8, lon: 9.2 },
  { town: "Berlin", region: "north", lat: 52.5, lon: 13.4 },
  { town: "Frankfurt", region: "south", lat: 50.1, lon: 8.7 },
  { town: "Essen", region: "north", lat: 51.5, lon: 7.0 },
  { town: "Nuremberg", region: "south", lat: 49.5, lon: 11.1 },
] as const;

export interface Shop {
  id: string;
  name: string;
  /** With `lat` and `lon`, the hub shows the shop on its map. */
  labels: { ring: string; region: string; lat: string; lon: string };
}

/** The shops of each town lie on a spiral around it. The first shop is the lab. */
export function shopAt(index: number): Shop {
  const { town, region, lat, lon } = TOWNS[index % TOWNS.length] ?? TOWNS[0];
  const number = Math.floor(index / TOWNS.length);
  const [angle, distance] = [number * 2.4, 0.11 * Math.sqrt(number)];
  return {
    id: `s-${String(index + 1).padStart(4, "0")}`,
    name: `${town} ${number + 1}`,
    labels: {
      ring: index === 0 ? "lab" : index % 7 === 3 ? "canary" : "shop",
      region,
      lat: (lat + 0.6 * distance * Math.sin(angle)).toFixed(3),
      lon: (lon + distance * Math.cos(angle)).toFixed(3),
    },
  };
}

/** A store of the retailer has a long id and seven labels. */
export function storeAt(index: number): Omit<Shop, "labels"> & { labels: Record<string, string> } {
  const { id, name, labels } = shopAt(index);
  const town = name.replace(/ .*/, "").toLowerCase();
  const format = index % 3 === 0 ? "hypermarket" : "supermarket";
  return { id: `de-${town}-${format}-${id.slice(2)}`, name, labels: { ...labels, country: "de", town, format } };
}
