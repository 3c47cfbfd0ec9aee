import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { watchFolder } from "../../../shared/files/watch-folder.ts";
import { FakeClock } from "../../support/clock.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";

it("polls a folder only while it is missing, also after it was deleted", async () => {
  const folder = temporaryFile("flags");
  const flag = join(folder, "open");
  const clock = new FakeClock(0);
  const seen: boolean[] = [];
  const onChange = () => void seen.push(existsSync(flag));
  onTestFinished(watchFolder(folder, (name) => name === "open", clock, onChange));
  const notices = (exists: boolean) =>
    waitFor(() => {
      clock.advance(1_000);
      expect(seen.splice(0).at(-1)).toBe(exists);
    });
  for (let round = 0; round < 2; round += 1) {
    await notices(false);
    mkdirSync(folder);
    clock.advance(3_600_000);
    expect(seen.splice(0).length).toBeLessThanOrEqual(2);
    writeFileSync(flag, "");
    await notices(true);
    rmSync(folder, { recursive: true });
    // The second call shows that the deleted folder is polled.
    await notices(false);
  }
});
