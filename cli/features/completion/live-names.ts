import { systemClock } from "../../../shared/process/system-clock.ts";
import { withTimeout } from "../../../shared/process/with-timeout.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";
import type { Candidate, NameKind } from "./complete-words.ts";

/** The timeout is short, because a person has pressed the Tab key and is waiting. */
const TIMEOUT_MS = 1_000;
const MAX_SITES = 100;
/** These are the characters of site ids, in sort order. */
const ID_CHARACTERS = "-0123456789abcdefghijklmnopqrstuvwxyz";

/**
 * Returns the current names from the hub or the repository, or none if they do not answer in time.
 */
export async function liveNames(context: CliContext, of: NameKind, options: NameOptions): Promise<Candidate[]> {
  const hub = new HubClient(context, options.hub === undefined ? {} : { hub: options.hub });
  try {
    const names = SOURCES[of](hub, context, options);
    return await withTimeout(names, { clock: systemClock, ms: TIMEOUT_MS, whenLate: () => [] });
  } catch {
    return [];
  } finally {
    // Otherwise an unfinished request would keep the process alive.
    await hub.close();
  }
}

interface NameOptions {
  hub: string | undefined;
  /** This is the part of the name that was typed. */
  typed: string;
  /** Names the rollout whose run ids are the candidates. */
  rollout?: string | undefined;
}

type NameSource = (hub: HubClient, context: CliContext, options: NameOptions) => Promise<Candidate[]>;

const MAX_RUNS = 100;

const SOURCES: Readonly<Record<NameKind, NameSource>> = {
  site: async (hub, _context, { typed }) => {
    const sites = await querySites(hub, { after: idBefore(typed), atMost: MAX_SITES });
    return sites.map(({ id, state }) => ({ text: id, description: state }));
  },
  rollout: async (hub) => {
    const { rollouts } = await hub.rolloutsWithoutRuns();
    return rollouts.map(({ name, version }) => ({ text: name, description: version ?? "" }));
  },
  run: async (hub, _context, { rollout }) => {
    const { runs } = await hub.rollouts({ rollout, last: MAX_RUNS });
    return runs
      .filter((run) => run.rollout === rollout)
      .map(({ id, version, phase }) => ({ text: id, description: `${version}, ${phase}` }));
  },
  batch: async (hub) =>
    (await hub.joins()).batches.map(({ name, until }) => ({ text: name, description: `until ${until}` })),
  bundle: async (_hub, { repo }) => (await import("./repository-names.ts")).bundleNames(repo()),
  version: async (_hub, { repo }, { typed }) => (await import("./repository-names.ts")).versionNames(repo(), typed),
};

/**
 * Returns an id that sorts just before all ids with this prefix, so that the hub skips earlier
 * sites.
 */
function idBefore(typed: string): string | undefined {
  const place = ID_CHARACTERS.indexOf(typed.slice(-1));
  const start = typed.slice(0, -1);
  return typed === "" || place <= 0 ? start || undefined : `${start}${ID_CHARACTERS[place - 1]}zzzz`;
}
