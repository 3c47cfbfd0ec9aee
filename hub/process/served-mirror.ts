import type { Clock, Log } from "../../shared/ports.ts";
import { mirrorPath } from "../../shared/source/mirror-layout.ts";
import type { Engine } from "../engine/engine.ts";
import type { EngineState } from "../engine/engine-state.ts";
import { MirrorGuard } from "../features/mirror/mirror-guard.ts";
import { type MirrorFacts, MirrorWatch, type WantedVersion } from "../features/mirror/mirror-watch.ts";
import { type RepositoryMirror, withMirror } from "../features/mirror/repository-mirror.ts";
import type { PolledRepository } from "../repository/repository-poller.ts";
import type { RepositoryReader } from "../repository/repository-reader.ts";
import { namedVersions } from "../repository/repository-state.ts";
import { isFinal, isStopped, servesOnlyLateSites } from "../rollout/model/run.ts";
import { Retention } from "./retention.ts";

interface MirrorParts {
  repository: Pick<RepositoryReader, "poll">;
  mirror: RepositoryMirror;
  retentionMs: number | undefined;
  state: EngineState;
  /** The engine is created later, because it polls through the mirror. */
  engine(): Pick<Engine, "setUnavailable" | "deleteExpired">;
  /** Stores an event of the hub. */
  report(message: string): Promise<void>;
  clock: Clock;
  log: Log;
}

export interface ServedMirror extends PolledRepository, Pick<MirrorGuard, "onRequest">, Pick<MirrorWatch, "check"> {
  facts(): MirrorFacts;
}

/**
 * Connects the mirror with the engine, so that the engine knows which versions sites cannot
 * download before it sees the result of a poll. Call `check` once before the engine starts.
 */
export function servedMirror(parts: MirrorParts): ServedMirror {
  const { repository, mirror, retentionMs, state, engine, clock, log } = parts;
  const folder = mirror.path;
  let named: readonly WantedVersion[] = [];
  let unavailable: readonly WantedVersion[] = [];
  const watch = new MirrorWatch({
    folder,
    wanted: () => [...versionsOfRuns(state), ...named],
    onChange: (versions) => {
      unavailable = versions;
      engine().setUnavailable(new Set(versions.map(({ digest }) => digest)));
      if (versions.length > 0) mirror.forget();
    },
  });
  // Runs must pause before the site that asked for a damaged file can report a failure.
  const report = (message: string): Promise<void> => watch.check().then(() => parts.report(message));
  const guard = new MirrorGuard({ folder, clock, log, report });
  const retention = retentionMs === undefined ? undefined : new Retention({ ...parts, retentionMs });
  return {
    poll: async (onRead) => {
      await retention?.applyIfDue();
      // The guard repairs what is requested, and no site requests a version that is held back.
      for (const { bundle, version } of unavailable) {
        const paths = [mirrorPath.index, mirrorPath.versions(bundle), mirrorPath.manifest(bundle, version)];
        for (const path of paths) await guard.onRequest(path);
      }
      try {
        const read = await withMirror(repository, mirror, guard).poll(onRead);
        if (read !== null) named = namedVersions(read);
        return read;
      } finally {
        await watch.check();
      }
    },
    onRequest: (path) => guard.onRequest(path),
    check: () => watch.check(),
    facts: () => ({ ...watch.facts, failure: mirror.failure() }),
  };
}

/** Returns the candidate and the stable version of each rollout, even if it is inherited. */
function versionsOfRuns({ runs, rollouts }: EngineState): WantedVersion[] {
  return [...runs.values()]
    .filter((run) => servesOnlyLateSites(run) || !(isFinal(run) || isStopped(run)))
    .filter((run) => servesOnlyLateSites(run) || rollouts.get(run.rollout)?.sha256 !== null)
    .map(({ target }) => target);
}
