import { expect, onTestFinished, test } from "vitest";
import { requestedWaitMs } from "../../../shared/http/retry-after.ts";
import { httpMirrorSource } from "../../../shared/source/http-mirror.ts";
import { recordingServer } from "../../hub/alerts/recording-server.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { sourceOf } from "./git-lab.ts";

test("Git and mirrors pass on how long a server asks to wait, up to an hour, after one request", async () => {
  const server = await recordingServer();
  onTestFinished(() => server.close());
  const { url } = server;
  const date = "Mon, 01 Jan 2001 00:00:00 GMT";
  for (const source of [sourceOf({ url, dir: temporaryFile("git") }), httpMirrorSource({ url })]) {
    const waits: unknown[] = [];
    for (const header of ["120", "Mon, 01 Jan 2001 00:00:30 GMT", "999999"]) {
      server.answer = { status: 429, body: "", headers: { "retry-after": header, date } };
      waits.push(await source.heads().catch(requestedWaitMs));
    }
    expect(waits).toEqual([120_000, 30_000, 3_600_000]);
    await source.close();
  }
  expect(server.requests).toHaveLength(6);
});
