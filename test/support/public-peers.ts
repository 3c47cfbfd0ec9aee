import { BlockList } from "node:net";
import { onTestFinished, vi } from "vitest";

/** Until the test ends, the hub takes each address for a public one, also that of this machine. */
export function pretendPublicPeers(): void {
  const spy = vi.spyOn(BlockList.prototype, "check").mockReturnValue(false);
  onTestFinished(() => spy.mockRestore());
}
