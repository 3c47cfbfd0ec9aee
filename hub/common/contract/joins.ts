import * as z from "zod/mini";
import { count, dnsLabel, positiveInteger, sha256, siteId, timestamp } from "../../../shared/documents/schema-types.ts";
import { joinRequest } from "../../../shared/messages/join.ts";
import { claimedName } from "./verb.ts";

/** Join files and waiting sites in the hub's API. */

const MAX_MACHINES = 10_000;
/** For a shared join file: a machine that is installed again has new keys, and counts again. */
export const TRIES_PER_SITE = 2;

/** Body of `POST /api/v1/joins`. */
export const newJoinBatch = z.strictObject({
  name: dnsLabel,
  /** New sites may ask until then. */
  until: timestamp,
  tokens: z
    .array(
      z.strictObject({
        /** SHA-256 of the token, in hexadecimal. */
        hash: sha256,
        /** The only site that may use it. */
        site: z.optional(siteId),
        /** How many machines may use it. */
        limit: positiveInteger.check(z.lte(MAX_MACHINES)),
      }),
    )
    .check(z.minLength(1), z.maxLength(MAX_MACHINES)),
  who: z.optional(claimedName),
});

export const joinBatchView = z.object({
  name: dnsLabel,
  createdAt: timestamp,
  createdBy: z.string(),
  until: timestamp,
  revoked: z.nullable(z.object({ at: timestamp, by: z.string() })),
  /** How many machines may use its join files. */
  limit: count,
  /** How many have. */
  asked: count,
  /** How many of them have no site record yet. */
  waiting: count,
  /** For how many sites `skerry join create` makes such a batch. Left out by hubs before 0.3.0. */
  sites: z.optional(count),
});

export const joinList = z.object({
  /** By name. */
  batches: z.array(joinBatchView),
  /**
   * Machines without a site record, oldest first. Two can name the same site or report key: the hub
   * cannot tell which one is right.
   */
  requests: z.array(
    z.object({
      /** Null without a join file. */
      batch: z.nullable(dnsLabel),
      /** As the machine sent it. */
      request: joinRequest,
      firstSeen: timestamp,
      lastSeen: timestamp,
      /** From which it asked last: of a proxy, if there is one in front of the hub. */
      address: z.string(),
    }),
  ),
});

export type NewJoinBatch = z.infer<typeof newJoinBatch>;
export type JoinBatchView = z.infer<typeof joinBatchView>;
export type JoinList = z.infer<typeof joinList>;
