import { ForecastChecker } from "./checks/forecast.ts";
import { randomRollout } from "./people/rollout-files.ts";
import { MINUTE, type StoryContext } from "./story-context.ts";
import { randomVersion } from "./versions.ts";

/**
 * A story without faults, in which nobody acts after a push. It compares what `rollout plan` and the
 * run say about times with what happens. With `isExact`, the sites update in an instant and
 * the file has only soaks and one window, so the times must also be exact.
 */
export class CalmStory {
  end: number;
  private readonly story: StoryContext;
  private readonly isExact: boolean;

  constructor(story: StoryContext, isExact: boolean) {
    this.story = story;
    this.isExact = isExact;
    this.end = story.context.queue.now + 600 * MINUTE;
  }

  begin(): void {
    const { context, hosts } = this.story;
    const { queue, random } = context;
    queue.after(this.end - queue.now - 1, () => context.checker.fail("settled", "pos-2 has not completed", ["pos-2"]));
    const first = { kind: "Rollout/v1", bundle: "pos", version: this.publish(1), sites: {}, waves: [] };
    this.push(first);
    // The small delays of an exact story then add up within one minute.
    const pushAt = (Math.floor(queue.now / MINUTE) + random.integer(10, 30)) * MINUTE + 5_000;
    let file = {};
    queue.after(pushAt - MINUTE - queue.now, () => {
      const isDelayed = !this.isExact && random.chance(0.4);
      file = this.secondFile(this.publish(2, isDelayed), isDelayed);
      if (this.isExact || random.chance(0.6)) return;
      const from = queue.now + random.integer(0, 10 * MINUTE);
      const until = from + random.integer(MINUTE, 20 * MINUTE);
      void hosts.leading?.hub?.actOnFleet({ verb: "pause", who: "ada", reason: "sale", from, until });
    });
    queue.after(pushAt - queue.now, () => {
      const hub = hosts.leading?.hub;
      if (hub == null) throw new Error("the hub has not started");
      const text = JSON.stringify(file);
      context.trace.note("author pushes pos-2", () => text);
      new ForecastChecker(context, hub, this.isExact).follow("pos-2", text, () => (this.end = queue.now));
      this.push(file);
    });
  }

  private push(file: object): void {
    const { context, repository } = this.story;
    context.checker.commits.add(`pos ${repository.commit("pos", JSON.stringify(file), "ada")}`);
  }

  private publish(seq: number, isDelayed = false): string {
    const { context, versions, repository } = this.story;
    const version = {
      ...randomVersion(context.random, "pos", seq, context.queue.now),
      badAt: 0,
      // The slowest site needs 47 minutes for an update.
      deadlineMs: 60 * MINUTE,
    };
    const later = { sites: {}, after: `${context.random.integer(2, 20)}m` };
    version.scope = isDelayed ? [{ sites: { region: "north" } }, later] : [{ sites: {} }];
    if (this.isExact) version.holdForMs = 0;
    versions.set(version.digest, version);
    repository.publish(version);
    return version.version;
  }

  private secondFile(version: string, isDelayed: boolean): Record<string, unknown> {
    const { random } = this.story.context;
    const { waves, pace, prepare, quorum } = randomRollout(random, "pos", version);
    // Both windows lie inside the one that `checkWindow` knows.
    const zone = random.pick(["Europe/Berlin", "site"]);
    const windows = [{ cron: "*/20 * * * *", for: `${random.integer(2, 10)}m`, zone }];
    if (!this.isExact && random.chance(0.3)) windows.push({ cron: "6-59/20 * * * *", for: "3m", zone });
    // A wave that selects labels, or too small a share, may have no site, and the hub refuses that.
    const bySize = (waves as { upTo?: string | number }[])
      .filter((wave) => !("sites" in wave))
      .map((wave) => (wave.upTo === "40%" ? { ...wave, upTo: "70%" } : wave));
    return {
      kind: "Rollout/v1",
      bundle: "pos",
      version,
      sites: {},
      waves: bySize.map((wave) => ({ ...wave, approve: undefined, soak: `${random.integer(0, 12)}m` })),
      quorum,
      site: { deadline: "90m", reportEvery: this.isExact ? "5s" : "30s" },
      ...(random.chance(0.7) && { windows }),
      ...(!this.isExact && { pace: random.chance(0.4) ? { perMinute: random.integer(1, 3) } : pace }),
      // A site that waits for its signed delay is not ready, which would pause the run.
      ...(!this.isExact && !isDelayed && { prepare }),
    };
  }
}
