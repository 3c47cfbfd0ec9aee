import { renameSync } from "node:fs";
import { join } from "node:path";
import { adoptRequestDir, readAnswer, readRequest, writeRequest } from "../../agent/features/adopt/request-files.ts";
import { installed, isReported, untilSettled, V1, V2 } from "./agent.ts";
import { agentStory } from "./agent-story.ts";
import { untilTrue } from "./scenario.ts";
import { eventsOf, notExactlyOnce } from "./site-events.ts";
import { clusterLosses } from "./site-state.ts";

/**
 * The source is unreachable, and a person brings the content on a USB stick. The agent adopts it
 * once and answers the request.
 */
export const stick = agentStory({
  name: "stick",
  before: (stage) => installed(stage, V1),
  now: async (stage, { lastEvent }) => {
    const { site, cluster, lives } = stage;
    const second = site.publish({ seq: 2, objects: V2 });
    const brought = join(site.dir, "stick");
    renameSync(join(site.dir, "mirror"), brought);
    const room = adoptRequestDir(site.dataDir);
    const id = writeRequest(room, { folder: brought });
    lives.begin();
    await untilTrue("an answer", lives, () => readAnswer(room, id) !== null);
    await untilTrue("v2 committed", lives, () => isReported(site, second, "committed"));
    await untilTrue("the request is gone", lives, () => readRequest(room) === null);
    await untilSettled(stage, 2, V2);
    const events = eventsOf(site, lastEvent);
    const once = notExactlyOnce(events, [
      ["applying", second],
      ["committed", second],
    ]);
    const refused = readAnswer(room, id)?.failed === true ? ["the answer says that it failed"] : [];
    return [...(await clusterLosses(cluster, site, { pos: V2 })), ...events.lost, ...once, ...refused];
  },
});
