import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Undo } from "../demo/undo.ts";
import { startGitServer } from "../git/server.ts";
import type { FleetStory } from "./fleet-story.ts";

/**
 * Runs `skerry init` in the folder of a story, and gives `ada` a token. The hub's files are moved to
 * the top of the folder, and the hub is not started.
 */
export async function initFleet(
  story: FleetStory,
  ports: Readonly<Record<"http" | "https" | "mqtt", number>>,
  undo: Undo,
): Promise<void> {
  const { dir, edit } = story.fleet;
  for (const folder of ["fleet", "tokens"]) mkdirSync(join(dir, folder));
  await story.run("git init --quiet --bare --initial-branch=main ../served/fleet.git");
  await story.run("git -C ../served/fleet.git config http.receivepack true");
  const git = await startGitServer({ root: join(dir, "served") });
  undo.add(() => git.stop());
  await story.run("git init --quiet --initial-branch=main");
  await story.run(`git remote add origin ${git.url}/fleet.git`);
  await story.run("git config user.name ada");
  await story.run("git config user.email ada@example.com");
  await story.run(`skerry init --fleet shops --hub 127.0.0.1:${ports.https} --git ${git.url}/fleet.git`);
  const made = join(dir, "config/skerry/fleets/shops/hub");
  cpSync(made, dir, { recursive: true });
  rmSync(made, { recursive: true });
  edit("hub.yaml", (text) =>
    text
      .replace("dataDir: data", "dataDir: hub")
      .replace("poll: 10s", "poll: 1s")
      .replace("https: {", "https: { host: 127.0.0.1,")
      .replace(
        /^http: .*/m,
        `http: { port: ${ports.http} }\nmqtt: { port: ${ports.mqtt} }\nlogin: { required: false }`,
      ),
  );
  const token = await story.run("skerry-hub token create --config ../hub.yaml --name ada --role admin");
  for (const file of ["token", "tokens/ada"]) writeFileSync(join(dir, file), token.trim());
}
