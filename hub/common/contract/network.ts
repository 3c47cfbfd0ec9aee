import * as z from "zod/mini";
import { siteNetwork } from "../../../shared/messages/site-network.ts";

/** Unlike the message of a site, the view allows fields that a later hub may add. */
export const networkView = z.object({ ...siteNetwork.shape, keepalive: z.object(siteNetwork.shape.keepalive.shape) });
export type NetworkView = z.infer<typeof networkView>;
