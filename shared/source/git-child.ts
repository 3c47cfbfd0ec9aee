/**
 * The child process that reads Git packs. It answers one call at a time. Its memory is limited, so
 * a pack that unpacks to gigabytes cannot bring down the agent or the hub. Only the parent process
 * talks to the server.
 */
import { assertNever } from "../errors.ts";
import {
  type Download,
  errorOf,
  type FromChild,
  failureOf,
  type GitCall,
  type GitCalls,
  type GitFailure,
  type ToChild,
} from "./git-calls.ts";
import { GitRepository } from "./git-repository.ts";

let repository: GitRepository | undefined;
let onDownloadEnd: (failure: GitFailure | null) => void = () => {};

process.on("message", (message: ToChild) => {
  if ("downloadFailure" in message) return onDownloadEnd(message.downloadFailure);
  repository ??= new GitRepository(message.cache, download);
  void run(repository, message.call)
    .then((result) => ({ result }), failureOf)
    .then(send);
});
process.on("disconnect", () => process.exit(0));

function send(message: FromChild): void {
  process.send?.(message);
}

function download(request: Download): Promise<void> {
  return new Promise((resolve, reject) => {
    onDownloadEnd = (failure) => (failure === null ? resolve() : reject(errorOf(failure)));
    send({ download: request });
  });
}

async function run(repository: GitRepository, call: GitCall): Promise<GitCalls[keyof GitCalls]["result"]> {
  switch (call.method) {
    case "documents":
      return repository.documents(call);
    case "log":
      return repository.log(call);
    case "read":
      return repository.read(call);
    case "contains":
      return repository.contains(call);
    case "changed":
      return repository.changed(call);
    case "entries":
      return repository.entries(call);
    case "files":
      return repository.files(call);
    default:
      return assertNever(call);
  }
}
