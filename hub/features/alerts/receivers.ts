import type { AlertsConfig } from "./config.ts";
import { type HttpEnvironment, httpReceivers } from "./receivers/http-receivers.ts";
import { openReceiver, type Receiver } from "./receivers/receiver.ts";

/** Throws `config` if a file that the configuration names cannot be read. */
export async function receiversOf(config: AlertsConfig, environment: HttpEnvironment): Promise<Receiver[]> {
  const receivers = httpReceivers(config, environment);
  if (config.email === undefined) return receivers;
  // The mail client is loaded only if it is configured, because it uses memory.
  const { emailReceiver } = await import("./receivers/email.ts");
  return [...receivers, ...openReceiver(config.email, emailReceiver)];
}
