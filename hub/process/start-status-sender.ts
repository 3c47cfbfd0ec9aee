import { followFiles } from "../../shared/files/follow-files.ts";
import { readCredentials } from "../../shared/http/credential-files.ts";
import type { HubConfig } from "../config.ts";
import type { Engine } from "../engine/engine.ts";
import type { EngineState } from "../engine/engine-state.ts";
import { unsentStatuses } from "../features/commit-status/commit-status.ts";
import { gitHost } from "../features/commit-status/git-host.ts";
import { type Deliveries, RetryingSender } from "../sending/retrying-sender.ts";
import type { HubEnvironment } from "./environment.ts";

export interface StatusSender {
  deliveries: Deliveries;
  stop(): Promise<void>;
}

/** Starts to send commit statuses to the Git server. */
export function startStatusSender(
  config: NonNullable<HubConfig["repository"]["status"]>,
  { engine, state, environment }: { engine: Engine; state: EngineState; environment: HubEnvironment },
): StatusSender {
  const open = () => {
    const { auth, ca } = readCredentials({ tokenFile: config.tokenFile, caFile: config.caFile });
    const token = auth !== undefined && "bearer" in auth ? auth.bearer : "";
    return gitHost({
      ...config,
      token,
      proxy: process.env,
      clock: environment.clock,
      ...(ca !== undefined && { ca }),
    });
  };
  const host = followFiles(config, open, (old) => old.close());
  const sender = new RetryingSender({
    ...environment,
    what: "the commit status",
    effect: "status.send",
    describe: ({ rollout, commit }) => ({ rollout, commit }),
    unsent: () => unsentStatuses(engine.read(), state.sentStatuses),
    send: (status) => host().send(status),
    onSent: (status) => engine.recordSentStatus(status),
  });
  const unsubscribe = engine.subscribe(() => sender.sendSoon());
  sender.sendSoon();
  const stop = async (): Promise<void> => {
    unsubscribe();
    host().close();
    await sender.stop();
  };
  return { deliveries: sender.deliveries, stop };
}
