import type { SiteJoins } from "../../hub/engine/site-joins.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { joinRequestFor, joinToken, joinTokenHash } from "../../shared/crypto/join-secret.ts";
import { ed25519FromSeed } from "../../shared/crypto/ssh-private-key.ts";
import { line, trustedRoot } from "../support/fleet.ts";

/** Machines that want to join: a replacement, two for one site, and one without a join file. */
const MACHINES = [
  { site: "s-0031", hostname: "nuc-31", serial: "GEKN0310" },
  { site: "s-0005", hostname: "nuc-32", serial: "GEKN0320" },
  { site: "s-0033", hostname: "nuc-33", serial: "GEKN0330" },
  { site: "s-0033", hostname: "nuc-34", serial: "GEKN0340" },
  { site: undefined, hostname: "<b>localhost</b>", serial: undefined },
];

export async function letMachinesAsk(joins: SiteJoins): Promise<void> {
  const secret = Buffer.alloc(32, 7).toString("base64url");
  const tokens = [{ hash: joinTokenHash(joinToken(secret)), limit: 800 }];
  await joins.create({ name: "stores-7", until: formatTimestamp(Date.now() + 2_592_000_000), tokens }, "ada");
  for (const [index, { site, serial, hostname }] of MACHINES.entries()) {
    const key = ed25519FromSeed(new Uint8Array(32).fill(100 + index));
    const keys = { reportKey: line(key), box: `age1${String(index).padStart(58, "q")}` };
    const machine = { hostname, agent: "0.2.0", ...(serial && { serial }), ...(site && { site, batch: "stores-7" }) };
    const statement = { fleet: "shops", root: trustedRoot().digest, ...keys, ...machine };
    const isGuest = site === undefined;
    await joins.ask({
      token: isGuest ? null : joinToken(secret),
      request: joinRequestFor(statement, key, isGuest ? undefined : secret),
      address: `192.0.2.${index + 1}`,
    });
  }
}
