import { lookUp, SETTINGS } from "./vocabulary.ts";

/** A setting such as `quorum=100%` sets one key. This says in which part of the file that is. */
const PARTS: Readonly<Record<string, string>> = {
  success: "the first wave",
  soak: "the first wave",
  approve: "the first wave",
  over: "failure",
  minSample: "failure",
  deadline: "site",
  offlineAfter: "site",
  reportEvery: "site",
  ready: "prepare",
};

/**
 * Returns the rollout file with a setting of `SETTINGS`, or with one of the form `key=value`.
 * `lab=abc` puts these three sites into a first wave.
 */
export function withSetting(file: Readonly<Record<string, unknown>>, setting: string): Record<string, unknown> {
  const [key = "", text] = setting.split("=");
  if (text === undefined) return { ...file, ...lookUp(SETTINGS, key) };
  if (key === "lab") {
    const sites = { matchExpressions: [{ key: "id", operator: "In", values: [...text] }] };
    return { ...file, waves: [{ name: "lab", sites }] };
  }
  const entry = { [key]: /^\d+$/.test(text) ? Number(text) : text };
  const part = PARTS[key];
  if (part === undefined) return { ...file, ...entry };
  if (part !== "the first wave") return { ...file, [part]: { ...(file[part] as object), ...entry } };
  const [first = { name: "all" }, ...later] = (file["waves"] ?? []) as object[];
  return { ...file, waves: [{ ...first, ...entry }, ...later] };
}
