import { isDeepStrictEqual } from "node:util";
import { type Document, isMap, isScalar, isSeq, parseDocument } from "yaml";
import { AppError } from "../../shared/errors.ts";
import { MIRROR_PORT } from "../observe/nodes.ts";

/**
 * These functions edit the texts of a node's files, so that containerd asks the agent for images
 * first. Everything else in the files stays. `address` is the agent's address, and null removes it.
 */

const MARK = "# Images from the Skerry agent. `skerry-agent install --images` writes these three lines.";
const ADDED_MARK = " `skerry-agent install --images` added this registry.";
const TABLE = /^\s*\[+\s*[\w"']+[^,]*\]\s*(?:#.*)?$/;
/** k3s generates this table from `registries.yaml`, with `/v2` and without the marker comment. */
const TABLE_OF_K3S = new RegExp(`^\\s*\\[host\\."http://[^/"]+:${MIRROR_PORT}/v2"`);

/** What Skerry reads of a `registries.yaml`. */
interface Registries {
  mirrors?: Record<string, { endpoint?: unknown } | null> | null;
  configs?: Record<string, { auth?: unknown; tls?: unknown } | null> | null;
}

/** Edits a `hosts.toml` of containerd, which asks the hosts in the order of their tables. */
export function withMirrorHost(text: string, address: string | null): string {
  const lines = withoutTableOfK3s(text.split("\n"));
  const own = lines.indexOf(MARK);
  if (own !== -1) lines.splice(own, 3);
  if (address === null) return lines.join("\n");
  const table = [MARK, `[host."${address}"]`, 'capabilities = ["pull", "resolve"]'];
  // The keys of the registry itself must stay before the first table.
  const first = lines.findIndex((line) => TABLE.test(line));
  const end = lines.at(-1) === "" ? lines.length - 1 : lines.length;
  return lines.toSpliced(first === -1 ? end : first, 0, ...table).join("\n");
}

function withoutTableOfK3s(lines: readonly string[]): string[] {
  let isInside = false;
  return lines.filter((line) => {
    if (line === MARK || TABLE.test(line)) isInside = TABLE_OF_K3S.test(line);
    return !isInside;
  });
}

/**
 * containerd finds certificates by their file names only in a folder without a `hosts.toml`, so a
 * new `hosts.toml` must list them.
 */
export function certificateKeys(files: readonly string[]): string {
  const authorities = files.filter((file) => file.endsWith(".crt"));
  const pairs = files.filter((file) => file.endsWith(".cert")).map((file) => [file, file.replace(/cert$/, "key")]);
  const key = (name: string, list: readonly unknown[]): string =>
    list.length === 0 ? "" : `${name} = ${JSON.stringify(list)}\n`;
  return key("ca", authorities) + key("client", pairs);
}

/**
 * Edits the `registries.yaml` of k3s. At each start, k3s rewrites the `hosts.toml` of each registry
 * that this file names. Throws `config` if the text is not valid.
 */
export function withMirrorEndpoints(text: string, address: string | null, where: string): string {
  const document = parseDocument(text, { merge: true });
  const [error] = document.errors;
  if (error !== undefined) throw new AppError("config", error.message, { where, fix: "correct it, and try again" });
  const before = registriesOf(document);
  removeEndpoints(document);
  if (address !== null) addEndpoints(document, address);
  return isDeepStrictEqual(registriesOf(document), before) ? text : document.toString();
}

function registriesOf(document: Document): Registries {
  return Object(document.toJS()) as Registries;
}

function removeEndpoints(document: Document): void {
  const mirrors = document.get("mirrors");
  if (!isMap(mirrors)) return;
  for (const { key, value: mirror } of mirrors.items.slice()) {
    const endpoints = isMap(mirror) ? mirror.get("endpoint") : undefined;
    if (!isMap(mirror) || !isSeq(endpoints)) continue;
    const own = endpoints.items.filter((item) => String(item).endsWith(`:${MIRROR_PORT}`));
    endpoints.items = endpoints.items.filter((item) => !own.includes(item));
    if (own.length === 0 || endpoints.items.length > 0 || endpoints.anchor !== undefined) continue;
    mirror.delete("endpoint");
    const wasAdded = own.some((item) => isScalar(item) && item.comment === ADDED_MARK);
    if (wasAdded && mirror.items.length === 0) mirrors.delete(key);
    if (mirrors.items.length === 0) document.delete("mirrors");
  }
}

function addEndpoints(document: Document, address: string): void {
  const registries = registriesOf(document);
  for (const registry of registriesWithFile(registries)) {
    const mirror = registries.mirrors?.[registry];
    // A YAML alias is replaced by a copy of its value, so that the edit changes nothing else.
    const keep = (path: string[], isKind: (node: unknown) => boolean, value: unknown): void => {
      if (!isKind(document.getIn(path))) document.setIn(path, document.createNode(value));
    };
    const path = ["mirrors", registry, "endpoint"];
    keep(path.slice(0, 1), isMap, registries.mirrors ?? {});
    keep(path.slice(0, 2), isMap, mirror ?? {});
    keep(path, isSeq, [mirror?.endpoint ?? []].flat());
    const endpoint = document.createNode(address);
    if (mirror === undefined) endpoint.comment = ADDED_MARK;
    const endpoints = document.getIn(path);
    if (isSeq(endpoints)) endpoints.items.unshift(endpoint);
  }
}

/**
 * Returns the keys of `mirrors` that get the agent as an endpoint (see `getHostConfigs` in the
 * source of k3s). k3s writes no file for an entry without settings. Such a registry uses the
 * wildcard, and must continue to do so.
 */
function registriesWithFile({ mirrors, configs }: Registries): string[] {
  const hasConfig = (name: string): boolean => Boolean(configs?.[name]?.auth ?? configs?.[name]?.tls);
  const hasFile = (name: string): boolean => hasConfig(name) || [mirrors?.[name]?.endpoint ?? []].flat().length > 0;
  // The embedded mirror of k3s adds its own endpoint to an empty entry.
  const listed = Object.keys(mirrors ?? {}).filter((name) => name === "*" || hasFile(name) || !hasFile("*"));
  const others = Object.keys(configs ?? {}).filter((name) => hasConfig(name) && !listed.includes(name));
  // k3s drops the settings in `configs` for `*` if the mirror is named `*`, but keeps them if it is
  // named `_default`, like its folder.
  return [...new Set([...listed, ...others.map((name) => (name === "*" ? "_default" : name))])];
}
