import * as z from "zod/mini";
import { count, dnsLabel, positiveInteger, sha256, siteId, timestamp } from "../documents/schema-types.ts";
import { joinRequest } from "../messages/join.ts";
import { statedNameSchema } from "./verb.ts";

/** These schemas describe join files and the machines that wait to join. */

const MAX_MACHINES = 10_000;
/**
 * A shared join file allows several tries for each site, because a machine that is reinstalled has
 * new keys and is counted again.
 */
export const TRIES_PER_SITE = 2;

/** This is the body of `POST /api/v1/joins`. */
export const newJoinBatch = z.strictObject({
  name: dnsLabel,
  /** New machines may ask to join until this time. */
  until: timestamp,
  tokens: z
    .array(
      z.strictObject({
        /** This is the SHA-256 of the token, in hexadecimal. */
        hash: sha256,
        /** If this is set, only this site may use the token. */
        site: z.optional(siteId),
        /** Says how many machines may use the token. */
        limit: positiveInteger.check(z.lte(MAX_MACHINES)),
      }),
    )
    .check(z.minLength(1), z.maxLength(MAX_MACHINES)),
  who: z.optional(statedNameSchema),
});

export const joinBatchView = z.object({
  name: dnsLabel,
  createdAt: timestamp,
  createdBy: z.string(),
  until: timestamp,
  revoked: z.nullable(z.object({ at: timestamp, by: z.string() })),
  /** Says how many machines may use the batch's join files. */
  limit: count,
  /** Counts the machines that have asked to join with these files. */
  asked: count,
  /** Counts the machines that have asked and have no site record yet. */
  waiting: count,
  /** Says for how many sites `skerry join create` makes a batch of this size. */
  sites: count,
});

export const joinList = z.object({
  /** The batches are sorted by name. */
  batches: z.array(joinBatchView),
  /**
   * Lists the machines without a site record, oldest first. Two requests can name the same site or
   * report key, because the hub cannot tell which of them is genuine.
   */
  requests: z.array(
    z.object({
      /** This is null if the machine has no join file. */
      batch: z.nullable(dnsLabel),
      /** This is the request exactly as the machine sent it. */
      request: joinRequest,
      firstSeen: timestamp,
      lastSeen: timestamp,
      /** The last request came from this address. Behind a proxy, it is the proxy's address. */
      address: z.string(),
    }),
  ),
});

export type NewJoinBatch = z.infer<typeof newJoinBatch>;
export type JoinBatchView = z.infer<typeof joinBatchView>;
export type JoinList = z.infer<typeof joinList>;
