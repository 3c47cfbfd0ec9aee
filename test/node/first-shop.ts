import { readFileSync } from "node:fs";
import { join } from "node:path";

const PAGE = readFileSync(join(import.meta.dirname, "../../docs/start/first-shop.md"), "utf8");

/** Returns the commands of a page, by the titles of its sections. */
export function sectionsOf(page: string): ReadonlyMap<string, string> {
  const commandsOf = (section: string): [string, string] => [
    section.slice(0, section.indexOf("\n")),
    [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, commands]) => commands).join(""),
  ];
  return new Map(page.split(/^## /m).slice(1).map(commandsOf));
}

export const SECTIONS: ReadonlyMap<string, string> = sectionsOf(PAGE);

export const INSTALL = "Install k3s and Skerry";

/** What the commands print if all goes well. */
export const EXPECTED: RegExp = /^pos +1\/1 .*?podinfo:6\.9\.1.*^pos +1\/1 .*?podinfo:6\.9\.2.*^signage +1\/1 /ms;

/**
 * The page tells a person to wait for the hub and for the agent. A script repeats these commands.
 */
const WAIT = `skerry() {
  case "$*" in "join create "* | "site accept "* | "site replace "*)
    for _ in $(seq 120); do command skerry "$@" && return; sleep 2; done
    return 1
  esac
  command skerry "$@"
}
`;

/** Arguments for bash that run these commands of the page, with a reader's own addresses. */
export function bashArguments(commands: string, { git, hub }: { git: string; hub: string }): string[] {
  const own = commands
    .replaceAll("https://git.example.com/skerry.git", join(import.meta.dirname, "../.."))
    .replaceAll("https://git.example.com/acme/shops.git", git)
    .replaceAll("192.0.2.10", hub);
  return ["--norc", "-euo", "pipefail", "-c", WAIT + own];
}
