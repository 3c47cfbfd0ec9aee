/** Reads a repository on this machine with the installed `git`. Only the hub imports this file. */
import { execFile } from "node:child_process";
import { createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { AppError } from "../errors.ts";
import { fetchRequest, HEADS_MAX_BYTES, lsRefsRequest, readPack, readPackets, readRefs } from "./git-protocol.ts";
import type { GitRemote, GitTransport } from "./git-server.ts";

/** `url` is the absolute path of the repository. Each call starts one process. */
export function localTransport({ url, maxResponseBytes }: GitRemote): GitTransport {
  let stop = (): void => {};
  const ask = (request: Uint8Array, maxBuffer: number): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const options = { env: { ...process.env, GIT_PROTOCOL: "version=2" }, encoding: "buffer", maxBuffer } as const;
      const args = ["-c", "uploadpack.allowFilter=true", "upload-pack", "--stateless-rpc", url];
      const child = execFile("git", args, options, (cause, stdout, stderr) => {
        if (cause === null) return resolve(stdout);
        if (cause.code === "ERR_CHILD_PROCESS_STDIO_MAXBUFFER")
          return reject(new AppError("too-large", `git sends more than ${maxBuffer} bytes`));
        const reason = stderr.toString().trim().split("\n")[0] || cause.message;
        const fix = "check that git is installed, and that the hub's user owns a repository at this path";
        reject(new AppError("unreachable", `git cannot read the repository: ${reason}`, { fix, cause }));
      });
      // If git ends before it has read the request, its own message says why.
      child.stdin?.on("error", () => {}).end(request);
      stop = () => void child.kill();
    });
  return {
    heads: async (prefixes) => {
      const { heads } = await readRefs(readPackets([await ask(lsRefsRequest(prefixes), HEADS_MAX_BYTES)]));
      if (heads === null) throw new AppError("malformed", "git does not list the branches of the repository");
      return heads;
    },
    download: async ({ wanted, file }, signal) => {
      const answer = await ask(fetchRequest(wanted), maxResponseBytes);
      await pipeline(readPack(readPackets([answer])), createWriteStream(file), { signal });
    },
    disconnect: () => stop(),
  };
}
