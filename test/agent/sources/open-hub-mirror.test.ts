import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { openHubMirror } from "../../../agent/sources/open-hub-mirror.ts";
import { connectorOf } from "../../../shared/http/connect.ts";
import { commitToMirror } from "../../lab/mirror/folder.ts";
import { startStaticServer } from "../../lab/mirror/server.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

test("a site reads the fleet head with its signatures from the hub's mirror, once there is one", async () => {
  const folder = temporaryFile("hub");
  const server = await startStaticServer(folder);
  const hubs = () => [{ url: server.url, pins: "" }];
  const source = openHubMirror({ hubs, onUntrusted: () => {}, login: () => "", connector: connectorOf({}) });
  onTestFinished(async () => {
    await source.close();
    await server.stop();
  });
  const headAfter = async (files: Record<string, string>) => {
    commitToMirror(join(folder, "mirror"), "trust", { "root/1.json": "root", ...files }, "trust");
    return await source.fleetHead((await source.heads()).get("trust") ?? "");
  };
  expect(await headAfter({})).toBeNull();
  const head = await headAfter({ "head.json": "head", "head.json.ada.sig": "head by ada" });
  expect(Buffer.from(head?.body ?? []).toString()).toBe("head");
  expect(head?.signatures).toEqual(new Map([["ada", "head by ada"]]));
});
