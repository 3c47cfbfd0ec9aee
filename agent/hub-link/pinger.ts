import type { Keepalive } from "./keepalive.ts";

export interface Pinger {
  /** Call this for each packet from the broker that is an answer, or that gets one. */
  onPacket(command: string): void;
  stop(): void;
}

/** Pings an idle connection, and drops it if no answer comes. It starts with the first packet. */
export function pinger(keepalive: Keepalive, connection: { ping(): void; drop(reason: string): void }): Pinger {
  const { clock } = keepalive;
  let cancelTimer: (() => void) | undefined;
  let awaitsAnswer = false;

  function ping(): void {
    const { answerMs } = keepalive;
    awaitsAnswer = true;
    cancelTimer = clock.after(answerMs, () =>
      connection.drop(`no answer to a keepalive ping within ${Math.round(answerMs / 1000)} s`),
    );
    connection.ping();
  }

  return {
    onPacket(command) {
      if (awaitsAnswer && command === "pingresp") keepalive.onSurvived();
      awaitsAnswer = false;
      cancelTimer?.();
      cancelTimer = clock.after(keepalive.beginIdle() * 1000, ping);
    },
    stop: () => cancelTimer?.(),
  };
}
