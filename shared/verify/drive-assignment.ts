import { validate } from "../contract/documents/validate.ts";
import { ASSIGN_MAX_BYTES } from "../contract/messages/assignment.ts";
import { type DriveAssignment, driveAssignment, driveAssignmentChannel } from "../contract/messages/drive.ts";
import { BODY_MAX_BYTES } from "../contract/messages/protocol.ts";
import { openFrame } from "../crypto/signed-message.ts";
import { roleSigners, type TrustedRoot } from "./root.ts";

/** Throws a refusal unless a hub that the root names has signed the message for this site. */
export function verifyDriveAssignment(frame: Uint8Array, site: string, root: TrustedRoot): DriveAssignment {
  const channel = driveAssignmentChannel(root.document.fleet, site);
  const limits = { maxBytes: ASSIGN_MAX_BYTES, maxInflated: BODY_MAX_BYTES };
  const { json } = openFrame({ ...channel, ...limits, bytes: frame, keys: roleSigners(root, "assign").keys });
  return validate(driveAssignment, json, channel.topic);
}
