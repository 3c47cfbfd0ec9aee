import * as z from "zod/mini";
import { duration, textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { credentialConflict, credentialKeys, webAddress } from "../../../shared/http/credential-files.ts";

/** The status uses these limits too, even if the hub sends no alerts. */
export const DEFAULT_OFFLINE = "1h";
export const DEFAULT_STUCK = "2h";

const path = z.string().check(z.minLength(1));
const { user, passwordFile, caFile } = credentialKeys;
const mailAddress = textPattern("must be a mail address", /^[^\s<>@,;]+@[^\s<>@,;]+$/);

/**
 * Configures who receives alerts, and how long a problem must last. A URL that works as a password
 * is read from a file.
 */
export const alertsConfig = z
  .strictObject({
    /** Alerts link to the web UI at this address. */
    page: z.optional(webAddress),
    offline: z._default(duration, DEFAULT_OFFLINE),
    stuck: z._default(duration, DEFAULT_STUCK),
    backup: z._default(duration, "7d"),
    certificate: z._default(duration, "14d"),
    webhook: z.optional(z.strictObject({ url: webAddress, secretFile: path, caFile })),
    slack: z.optional(z.strictObject({ urlFile: path })),
    teams: z.optional(z.strictObject({ urlFile: path })),
    alertmanager: z.optional(
      z.strictObject({ url: webAddress, ...credentialKeys }).check(
        z.superRefine((access, context) => {
          const why = credentialConflict(access);
          if (why !== null) context.addIssue({ code: "custom", message: why });
        }),
      ),
    ),
    email: z.optional(
      z
        .strictObject({
          server: textPattern(
            "must be a mail server as in smtps://mail.example.com",
            /^smtps?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d{1,5})?$/,
          ),
          user,
          passwordFile,
          caFile,
          from: mailAddress,
          to: z.array(mailAddress).check(z.minLength(1)),
        })
        .check(
          z.refine(
            (access) => (access.user === undefined) === (access.passwordFile === undefined),
            "user and passwordFile must be set together",
          ),
        ),
    ),
  })
  .check(
    z.refine(
      ({ webhook, slack, teams, alertmanager, email }) =>
        [webhook, slack, teams, alertmanager, email].some((receiver) => receiver !== undefined),
      "must name who is told: webhook, slack, teams, alertmanager or email",
    ),
  );

export type AlertsConfig = z.infer<typeof alertsConfig>;
