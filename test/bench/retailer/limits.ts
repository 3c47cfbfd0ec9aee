/** These measurements say what no hub on Node can go below, for one connection or signature. */
import { fork } from "node:child_process";
import { sign, verify } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, createSecureContext, type TLSSocket } from "node:tls";
import { keys } from "../../support/fleet.ts";
import { cpuOf, threadMs } from "../processor-time.ts";
import { memoryOf } from "../solo-site.ts";

const SIGNATURES = 2_000;
const CONNECTING_AT_ONCE = 100;

export function bareSignatures(): { signMs: number; verifyMs: number } {
  const { keyObject, public: publicKey } = keys.assign;
  const message = Buffer.alloc(200, 1);
  const signature = sign(null, message, keyObject);
  const each = (work: () => unknown): number => threadMs(() => Array.from({ length: SIGNATURES }, work)) / SIGNATURES;
  return {
    signMs: each(() => sign(null, message, keyObject)),
    verifyMs: each(() => verify(null, message, publicKey.keyObject, signature)),
  };
}

/** `dir` has the hub's certificate. `memory` is that of the server with all its connections. */
export async function bareTls(dir: string, count: number): Promise<{ connectMs: number; memory: number }> {
  const [ca, file] = [readFileSync(join(dir, "hub.crt"), "utf8"), join(dir, "bare.pem")];
  writeFileSync(file, readFileSync(join(dir, "hub.key"), "utf8") + ca, { mode: 0o600 });
  const server = fork(join(import.meta.dirname, "../fleet/bare-tls.ts"), [file]);
  const sockets: TLSSocket[] = [];
  try {
    const [[port], { pid = 0 }] = [await once(server, "message"), server];
    const [secureContext, before] = [createSecureContext({ ca }), cpuOf(pid)];
    const connectSome = async (): Promise<void> => {
      while (sockets.length < count) {
        const socket = connect({ host: "127.0.0.1", port, secureContext });
        sockets.push(socket);
        socket.write("hello");
        await once(socket, "data");
      }
    };
    await Promise.all(Array.from({ length: CONNECTING_AT_ONCE }, connectSome));
    return { connectMs: (cpuOf(pid) - before) / count, memory: memoryOf(pid).now };
  } finally {
    for (const socket of sockets) socket.destroy();
    server.kill();
  }
}
