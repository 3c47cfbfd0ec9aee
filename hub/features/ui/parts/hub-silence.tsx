import { connection } from "../state/hub-stream.ts";
import { Second } from "./clock.tsx";

/** A dialog covers the header of the page, so it says itself that the hub does not answer. */
export function HubSilence({ isSent = false }: { isSent?: boolean }) {
  const state = connection.value;
  if (state.kind !== "lost") return null;
  return (
    <p class="problem" role="alert">
      The hub has not answered since <Second at={state.since} />.
      {isSent && <span class="fix">Your request is sent. The hub may still carry it out, even if you cancel.</span>}
    </p>
  );
}
