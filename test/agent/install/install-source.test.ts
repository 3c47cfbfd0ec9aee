import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { openInstallSource } from "../../../agent/install/install-source.ts";

test("an unreachable hub is named, with what to do about it", async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await new Promise((resolve) => server.close(resolve));
  const options = { hub: `http://${host}`, fleet: "shops", site: "s-1", root: "0".repeat(64) };
  await expect(openInstallSource(options, { options: {}, env: {}, stored: {}, signed: {} })).rejects.toMatchObject({
    code: "unreachable",
    message: `cannot get the root from the hub: ${host} does not accept the connection (ECONNREFUSED)`,
    fix: expect.stringContaining("firewall"),
  });
});
