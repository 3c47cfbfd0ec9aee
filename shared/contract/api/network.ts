import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { siteNetwork } from "../messages/site-network.ts";

/** Unlike the message of a site, the view allows fields that a later hub may add. */
export const networkView = z.object({ ...siteNetwork.shape, keepalive: z.object(siteNetwork.shape.keepalive.shape) });
export type NetworkView = z.infer<typeof networkView>;

/** Says what became of the network settings in the site's newest record. */
export const settingsView = z.object({
  state: openEnum(["in-use", "waiting", "given-up"]),
  /** Describes settings that are in use, or says why they are not. */
  text: z.string(),
});
export type SettingsView = z.infer<typeof settingsView>;
