import dns from "node:dns";
import { expect, onTestFinished, test, vi } from "vitest";
import { RegistryClient } from "../../../cli/build/images/registry-client.ts";
import { startFakeRegistry } from "./fake-registry.ts";

const DIGEST = `sha256:${"c1".repeat(32)}`;

/** The registry has no TLS. No DNS server is asked: a name leads to 127.0.0.1, or is unknown. */
async function resolveAt(name: string, isKnown: boolean): Promise<string> {
  const [registry, client] = [await startFakeRegistry(), new RegistryClient({})];
  const { lookup } = dns;
  const fake = (host: string, options: dns.LookupOptions, done: (error: Error | null) => void): void =>
    host === name && !isKnown
      ? process.nextTick(done, Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" }))
      : lookup("127.0.0.1", options, done);
  const spy = vi.spyOn(dns, "lookup").mockImplementation(fake as typeof lookup);
  onTestFinished(async () => {
    spy.mockRestore();
    client.close();
    await registry.stop();
  });
  registry.tags.set("shop/till:1", DIGEST);
  return await client.resolveDigest(`${registry.host.replace(/^[^:]+/, name)}/shop/till:1`);
}

test.each([true, false])("the registry of k3d needs no TLS (the system knows its name: %s)", async (isKnown) => {
  expect(await resolveAt("k3d-registry.localhost", isKnown)).toBe(DIGEST);
});

test("any other name needs TLS", async () => {
  await expect(resolveAt("registry.localhost.test", true)).rejects.toThrow("answers without TLS");
});
