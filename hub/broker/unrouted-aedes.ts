import { Aedes } from "aedes";

type Done = () => void;

/**
 * An aedes broker that routes no messages. The hub stores what a site sends before the broker
 * acknowledges it, and `SiteSubscriptions` delivers what the hub sends.
 */
export class UnroutedAedes extends Aedes {
  /** For its own messages, aedes omits the client and passes the callback in its place. */
  override publish(_packet: unknown, client: unknown, done?: Done): void {
    (done ?? (client as Done))();
  }

  override subscribe(_topic: string, _deliver: unknown, done: Done): void {
    done();
  }

  override unsubscribe(_topic: string, _deliver: unknown, done: Done): void {
    done();
  }
}
