import type { Case } from "./case.ts";

/** n3 runs v1.1.0, and needs v1.2.0 and v1.3.0 before the stable version v1.4.0. */
const MISSES_TWO_STEPS =
  "regions, pause: n3 leaves, n3 is slow, north releases, wait, north releases with from, wait, " +
  "north releases with from, wait";

/** These cases play the rules for stable versions, labels, stops, steps back, records and pins. */
export const REGION_CASES: readonly Case[] = [
  {
    name: "a shop that missed a good and a reverted release ends on the good one",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, wait, north reverts",
    ends: { n1: "v1.3.0 > v1.2.0", n2: "v1.3.0 > v1.2.0", n3: "v1.1.0 > v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop that moves from north to south gets the version of south",
    sequence: "regions, pause: north releases, south releases, wait, north soaks longer, wait, n3 moves",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0 > v1.3.0@2", others: "v1.3.0" },
  },
  {
    name: "south is not affected when north lowers a value again",
    sequence:
      "regions, pause: both raise a value, wait, north goes back, s4 opens, south releases, wait, south reverts",
    ends: {
      n1: "v1.1.0+1 > v1.1.0",
      n2: "v1.1.0+1 > v1.1.0",
      n3: "v1.1.0+1 > v1.1.0",
      others: "v1.1.0+1 > v1.2.0+1 > v1.1.0+1",
    },
  },
  {
    name: "a step back over a version and a later value reverts both, also during a pause",
    sequence: "regions, pause: north releases, wait, north raises a value, wait, fleet pause, north goes back two",
    ends: { n1: "v1.2.0+1 > v1.1.0", n2: "v1.2.0+1 > v1.1.0", n3: "v1.2.0+1 > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "shops keep a hotfix until the run of the next release admits them",
    sequence:
      "regions, pause: south releases, north releases a hotfix, wait, wait, wait, north has windows, " +
      "north follows",
    ends: { n1: "v1.1.1 > v1.2.0", n2: "v1.1.1 > v1.2.0", n3: "v1.1.1 > v1.2.0", others: "v1.2.0" },
  },
  {
    name: "a new password arrives on the version that the shops run after a revert",
    sequence: "regions, pause: north releases, wait, north reverts, secret set, north starts records",
    ends: {
      n1: "v1.2.0 > v1.1.0 > v1.1.0@2",
      n2: "v1.2.0 > v1.1.0 > v1.1.0@2",
      n3: "v1.2.0 > v1.1.0 > v1.1.0@2",
      others: "v1.1.0",
    },
  },
  {
    name: "an edit of the soak does not forget that a shop was skipped",
    sequence: "regions, pause: north releases, north skips shop 3, north soaks longer",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop that opens during a soak gets the stable version, and then the candidate",
    sequence: "regions, pause: north releases, n4 opens",
    ends: {
      n1: "v1.1.0 > v1.2.0",
      n2: "v1.1.0 > v1.2.0",
      n3: "v1.1.0 > v1.2.0",
      n4: "v1.1.0 > v1.2.0",
      others: "v1.1.0",
    },
  },
  {
    name: "a shop that opens after an abort gets the stable version",
    sequence: "regions, pause: north releases, north aborts, n4 opens",
    ends: { n1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a version that has completed and was reverted is no longer stable",
    sequence: "regions, pause: north releases, wait, north reverts, n4 opens",
    ends: { n1: "v1.2.0 > v1.1.0", n2: "v1.2.0 > v1.1.0", n3: "v1.2.0 > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "a late shop waits while the candidate is paused",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, north pauses",
    ends: { n1: "v1.3.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop waits after the candidate was aborted",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, north aborts",
    ends: { n1: "v1.3.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop waits while the candidate waits for another rollout",
    sequence: "regions, pause: n3 leaves, north releases, wait, north comes second, north releases, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop goes straight to a candidate that completes",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, n3 returns",
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.1.0 > v1.3.0", others: "v1.1.0" },
  },
  {
    name: "only a shop that runs nothing catches up outside the window",
    sequence:
      "regions, pause: north has windows, n3 leaves, north releases, wait, north releases, north reverts, wait, " +
      "n3 returns, n4 opens, fleet pause",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop catches up when its window opens",
    sequence: "regions, pause: north has windows, n3 leaves, north releases, wait, north releases, north reverts, wait",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "late shops catch up at the pace of the file",
    sequence:
      "regions, pause: north has a pace, n2 leaves, n3 leaves, n4 opens, north releases, wait, wait, wait, wait, " +
      "north releases, north reverts, wait, wait",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop outside the scope does not catch up",
    sequence: "regions, pause: north releases with scope, wait, north releases, north reverts",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "no shop catches up while the fleet is paused",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, fleet pause, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n4: "nothing", others: "v1.1.0" },
  },
  {
    name: "no shop catches up during a freeze",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, long freeze",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "no shop catches up on a restored hub before a person resumes",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, backup, restore",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop does not catch up while it is held",
    sequence:
      "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, n3 is held, n3 returns, " +
      "wait, fleet pause",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop gets the newest password that has completed",
    sequence: "regions, pause: secret set, n3 leaves, north releases, wait, north releases, north reverts",
    ends: { n1: "v1.2.0@2", n2: "v1.2.0@2", n3: "v1.1.0 > v1.2.0@2", others: "v1.1.0" },
  },
  {
    name: "a late shop keeps its own password while the newest one has not completed",
    sequence: "regions, pause: secret set, n3 leaves, north releases, wait, north releases, north reverts, secret set",
    ends: { n1: "v1.2.0@2", n2: "v1.2.0@2", n3: "v1.1.0 > v1.2.0", others: "v1.1.0" },
    shows: /The newest values are not at .*n3/,
  },
  {
    name: "a late shop gets the newest password if --no-return forbids the older one",
    sequence:
      "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, secret set with no return",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.1.0 > v1.2.0@2", others: "v1.1.0" },
  },
  {
    name: "a shop does not catch up to a version that it has given up",
    sequence:
      "regions, pause: n3 leaves, north releases bad for shop 3, wait, n3 returns, north releases, north reverts, " +
      "north resumes",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.1.0 > v1.2.0 (crashed) > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "a shop does not catch up to a version for which it was skipped",
    sequence: "regions, pause: north releases, north skips shop 3, wait, north releases, north reverts",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop does not catch up to a version that it was sent back from",
    sequence: "regions, pause: north releases, wait, n3 is sent back, north releases, north reverts",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0 > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "a late shop gets nothing with late: ignore",
    sequence: "regions, pause: north ignores late shops, north releases, wait, north releases, north reverts, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", n4: "nothing", others: "v1.1.0" },
  },
  {
    name: "a failure pauses the catching up",
    sequence:
      "regions, pause: n4 opens, n2 leaves, n3 leaves, north releases bad, wait, north releases, north reverts, " +
      "n2 returns, wait",
    ends: { n1: "v1.2.0", n4: "v1.2.0", n2: "v1.2.0 (crashed) > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "resume lets the catching up go on after a failure",
    sequence:
      "regions, pause: n4 opens, n2 leaves, n3 leaves, north releases bad, wait, north releases, north reverts, " +
      "n2 returns, wait, north resumes",
    ends: { n1: "v1.2.0", n3: "v1.2.0", n4: "v1.2.0", n2: "v1.2.0 (crashed) > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "a failure of a late shop does not count against the next candidate",
    sequence: "regions, pause: n3 leaves, north releases bad for shop 3, wait, n3 returns, north releases",
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.3.0", others: "v1.1.0" },
  },
  {
    name: "a replaced machine gets its own version while the catching up waits",
    sequence:
      "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, fleet pause, " +
      "n3 loses its disk",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop that moves with a higher version keeps it",
    sequence: "regions, pause: north releases, wait, n3 moves",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a rollout has no claim on a shop that has moved away",
    sequence: "regions, pause: north releases, n3 moves",
    ends: { n1: "v1.2.0", n2: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop that moves catches up after the candidate of its new region was reverted",
    sequence: "regions, pause: south releases, wait, south releases, south reverts, n3 moves",
    ends: { n1: "v1.1.0", n2: "v1.1.0", n3: "v1.1.0 > v1.2.0@2", others: "v1.2.0" },
  },
  {
    name: "a revert covers a shop that has moved since it took the version",
    sequence: "regions, pause: north releases, wait, n3 moves, north reverts",
    ends: { n1: "v1.2.0 > v1.1.0", n2: "v1.2.0 > v1.1.0", n3: "v1.2.0 > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "a deleted file does not hand its shops to a broader rollout",
    sequence: "regions, pause: north shares its version, north raises a value, wait, north deletes its file, n4 opens",
    ends: { n1: "v1.1.0+1", n2: "v1.1.0+1", n3: "v1.1.0+1", n4: "v1.1.0+1", others: "v1.1.0" },
  },
  {
    name: "a run that begins takes over the shops of a deleted file",
    sequence: "regions, pause: north deletes its file, south releases, wait, south shares its version",
    ends: { others: "v1.2.0" },
  },
  {
    name: "a file that is renamed half way through a run goes on to the end",
    sequence: "regions, pause: north releases, north is renamed, wait, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a file that is split during a pause stays paused",
    sequence: "regions, pause: north releases, north pauses, north is split, n4 opens",
    ends: { n1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a late shop catches up after a reverted file was copied, and then deleted",
    sequence:
      "regions, pause: n3 leaves, north releases, wait, north releases, north reverts, north is copied and deleted, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a return that was aborted stays halted when its file is renamed",
    sequence:
      "regions, pause: north releases, wait, n3 leaves, north goes back, north aborts, wait, north is renamed, wait",
    ends: { n1: "v1.2.0 > v1.1.0", n2: "v1.2.0 > v1.1.0", n3: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a renamed file ignores the same late shops, and skips the same shops",
    sequence:
      "regions, pause: north ignores late shops, north releases, north skips shop 3, wait, n4 opens, north is renamed",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n4: "nothing", others: "v1.1.0" },
  },
  {
    name: "a revert blocks the same candidate in the other region",
    sequence: "regions, pause: north releases, south follows, north reverts",
    ends: { s1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a step back to other content blocks the same candidate in the other region",
    sequence: "regions, pause: north releases, south follows, north goes back",
    ends: { s1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "only a new shop gets a stable version that the other region has stopped",
    sequence: "regions, pause: n3 leaves, north releases, wait, south follows, south reverts, n4 opens",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n4: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a step back to other values does not block the other region",
    sequence: "regions, pause: both raise a value, north goes back",
    ends: { s1: "v1.1.0+1", s2: "v1.1.0+1", s3: "v1.1.0+1", others: "v1.1.0" },
  },
  {
    name: "a step back to other values blocks a rollout that waits for them",
    sequence: "regions, pause: north raises a value, wait, south comes second, south raises a value, north goes back",
    ends: { s1: "v1.1.0+1", others: "v1.1.0" },
  },
  {
    name: "a shop returns to its own last version, although the other region has reverted that",
    sequence: "regions, pause: north releases, south follows, wait, north releases, wait, south reverts, north reverts",
    ends: { n1: "v1.3.0 > v1.2.0", n2: "v1.3.0 > v1.2.0", n3: "v1.3.0 > v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a file steps back to a hotfix, although that was published later",
    sequence: "regions, pause: north releases, south releases a hotfix, wait, fleet pause, north follows",
    ends: { n1: "v1.2.0 > v1.1.0", n2: "v1.2.0 > v1.1.0", n3: "v1.2.0 > v1.1.0", others: "v1.1.1" },
  },
  {
    name: "a step back over two versions stops both",
    sequence:
      "regions, pause: north releases, wait, south follows, south pauses, north releases, wait, " +
      "north goes back two, south resumes",
    ends: { n1: "v1.3.0 > v1.1.0", n2: "v1.3.0 > v1.1.0", n3: "v1.3.0 > v1.1.0", s1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "earlier values that never completed are a new candidate",
    sequence: "regions, pause: north raises a value, north raises a value, wait, fleet pause, north goes back",
    ends: { n1: "v1.1.0+2", n2: "v1.1.0+2", n3: "v1.1.0+2", others: "v1.1.0" },
  },
  {
    name: "new records lift no stop",
    sequence:
      "regions, pause: north releases, south follows, north aborts, secret set, north starts records, wait, " +
      "n4 opens",
    ends: { n1: "v1.2.0 > v1.2.0@2", n2: "v1.1.0 > v1.1.0@2", n3: "v1.1.0 > v1.1.0@2", s1: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a shop that has rolled back while it was away is not sent back once more",
    sequence:
      "regions, pause: north releases, wait, n3 is slow, north releases bad for shop 3, wait, n3 leaves, wait, " +
      "n3 is sent back",
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.2.0 > v1.3.0 (crashed) > v1.2.0", others: "v1.1.0" },
    shows: /was reverted from v1.3.0 by a person/,
  },
  {
    name: "new records end no pin",
    sequence:
      "regions, pause: north releases, wait, n3 is sent back, north releases, north reverts, secret set, " +
      "north starts records",
    ends: { n1: "v1.2.0@2", n2: "v1.2.0@2", n3: "", others: "v1.1.0" },
  },
  {
    name: "start lifts a stop, also after new records",
    sequence: "regions, pause: north releases, north reverts, secret set, north starts records, wait, north starts",
    ends: { n1: "v1.1.0@2 > v1.2.0@2", n2: "v1.1.0@2 > v1.2.0@2", n3: "v1.1.0@2 > v1.2.0@2", others: "v1.1.0" },
  },
  {
    name: "a pin ends when a run admits the shop to other content",
    sequence: "regions, pause: north releases, wait, n3 is sent back, north releases",
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.2.0 > v1.1.0 > v1.3.0", others: "v1.1.0" },
  },
  {
    name: "a pin ends when a run admits the shop to other values",
    sequence: "regions, pause: north releases, wait, n3 is sent back, north raises a value",
    ends: { n1: "v1.2.0+1", n2: "v1.2.0+1", n3: "v1.2.0 > v1.1.0 > v1.2.0+1", others: "v1.1.0" },
  },
  {
    name: "a new version in the file does not end a pin before the shop is admitted",
    sequence: "regions, pause: north releases, wait, n3 is sent back, north releases, north goes back",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0 > v1.1.0", others: "v1.1.0" },
  },
  {
    name: "two steps back stop all values of the content that they leave",
    sequence: "regions, pause: north releases, south follows, wait, both raise a value, south goes back two",
    ends: { n1: "v1.2.0+1", n2: "v1.2.0", n3: "v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a replaced machine gets the higher version with which its shop has moved",
    sequence: "regions, pause: north releases, wait, n3 moves, n3 loses its disk",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.2.0 > v1.2.0@2", others: "v1.1.0" },
  },
  {
    name: "an old revert does not cover a shop that took the version again in another region",
    sequence: "regions, pause: both raise a value, wait, north goes back, n3 moves, south releases, south pauses",
    ends: { n1: "v1.1.0", n2: "v1.1.0", n3: "v1.1.0+1@2", s1: "v1.2.0+1", others: "v1.1.0+1" },
  },
  {
    name: "a stop ends when its version completes again after an edit of the file",
    sequence:
      "regions, pause: s3 leaves, north releases, south follows, wait, north goes back, north follows, " +
      "north soaks longer",
    ends: { others: "v1.2.0" },
  },
  {
    name: "a revert waits for a held shop that has lost its disk",
    sequence: "regions, revertAll: north releases, wait, n3 is held, n3 loses its disk, north reverts",
    ends: { others: "v1.1.0" },
  },
  {
    name: "a revert in north does not change the rollback of a shop that was only ahead there",
    sequence:
      "regions, pause: north releases, south follows, wait, south releases, wait, s3 moves, north goes back, " +
      "south reverts",
    ends: { s1: "v1.2.0", s2: "v1.2.0", s3: "v1.3.0 > v1.2.0", others: "v1.1.0" },
  },
  {
    name: "a moved shop that has lost its disk gets its version back while its new rollout is paused",
    sequence:
      "regions, pause: north releases, south follows, wait, both raise a value, north aborts, wait, north goes back" +
      " two, south releases a hotfix, wait, s3 leaves, wait, s3 moves, wait, south releases, wait, s3 loses its " +
      "disk, wait, north releases bad, north releases bad, wait, south soaks longer",
    ends: { n2: "v1.1.0", s1: "v1.3.0+1", s2: "v1.3.0+1", s3: "v1.2.1+1@2", others: "v1.5.0" },
  },
  {
    name: "new values keep the pause of a run that only brings site records",
    sequence: "regions, pause: secret set, fleet pause, north starts records, north pauses, north raises a value",
    ends: { others: "v1.1.0" },
  },
  {
    name: "a step back covers a shop that has moved in with a passed version",
    sequence:
      "regions, pause: north releases, south follows, wait, south raises a value, south reverts, n3 moves, south " +
      "goes back two",
    ends: { n1: "v1.2.0", n2: "v1.2.0", n3: "v1.1.0@2", others: "v1.1.0" },
  },
  {
    name: "a shop that has rolled back to the values of its earlier region goes on to the version of the file",
    sequence:
      "regions, pause: south raises a value, wait, south releases, wait, north follows, wait, s3 moves, " +
      "fleet pause, north goes back, fleet resume",
    ends: { s1: "v1.2.0+1", s2: "v1.2.0+1", s3: "v1.2.0+1 > v1.1.0@2", others: "v1.1.0" },
  },
  {
    name: "shops open, move and return while releases soak, fail and are reverted, and none is left behind",
    sequence:
      "regions, pause: s3 leaves, north releases, n4 opens, wait, south follows, wait, north releases bad, wait, " +
      "north reverts, north releases, south releases a hotfix, s4 opens, wait, n3 moves, hub restarts, " +
      "south follows, wait, n2 leaves, north raises a value, wait, north releases, south follows, north reverts, " +
      "south reverts, s3 returns, n3 moves",
    ends: {
      n1: "v1.4.0+1 > v1.5.0+1 > v1.4.0+1",
      n2: "v1.3.0 (crashed) > v1.2.0 > v1.4.0 > v1.4.0+1",
      n3: "v1.4.0+1@3",
      n4: "v1.1.0 > v1.2.0 > v1.3.0 > v1.2.0 > v1.4.0 > v1.4.0+1",
      s1: "v1.2.1 > v1.4.0 > v1.5.0 > v1.4.0",
      s3: "v1.1.0 > v1.4.0",
      others: "v1.2.0 > v1.2.1 > v1.4.0",
    },
  },
  {
    name: "a shop of a reverted run rolls back if it comes back with that version from the other region",
    sequence:
      "regions, revertAll: north releases, south releases a hotfix, wait, north reverts, north follows, n3 moves, " +
      "south releases, south pauses, wait, wait, north goes back, wait, n3 moves, wait",
    ends: { n3: "v1.1.1@2 > v1.1.0 > v1.1.0@3", s1: "v1.3.0", s2: "v1.1.1", s3: "v1.1.1", others: "v1.1.1 > v1.1.0" },
  },
  {
    name: "a shop that brings a reverted version into the region of the revert is named",
    sequence:
      "regions, pause: north releases a hotfix, wait, south names the highest, wait, south reverts, n3 moves, wait",
    ends: { n1: "v1.1.1", n2: "v1.1.1", n3: "v1.1.1", others: "v1.1.1 > v1.1.0" },
    shows: /! pos v1\.1\.1 was reverted, but still runs at 3 sites\n.* n1, n2, n3\.\n.*skerry revert pos --to v1\.1\.0/,
  },
  {
    name: "a shop that returns during a soak climbs through the version that it has missed",
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases with from, n3 returns",
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.1.0 > v1.2.0 > v1.3.0", others: "v1.1.0" },
  },
  {
    name: "a revert between two steps leaves the shop on the stable version",
    sequence: `${MISSES_TWO_STEPS}, n3 returns, north reverts`,
    ends: { n1: "v1.4.0 > v1.3.0", n2: "v1.4.0 > v1.3.0", n3: "v1.1.0 > v1.2.0 > v1.3.0", others: "v1.1.0" },
  },
  {
    name: "a revert after the last step takes the shop back only to that step",
    sequence: `${MISSES_TWO_STEPS}, n3 returns, long wait, north reverts`,
    ends: { n1: "v1.3.0", n2: "v1.3.0", n3: "v1.1.0 > v1.2.0 > v1.3.0 > v1.4.0 > v1.3.0", others: "v1.1.0" },
  },
  {
    name: "a shop whose second step fails stays on the first one, and the run completes",
    sequence:
      "regions, revertAll: n3 leaves, north releases, wait, north releases with from and bad for shop 3, wait, " +
      "north releases with from, n3 returns",
    ends: { n1: "v1.4.0", n2: "v1.4.0", n3: "v1.1.0 > v1.2.0 > v1.3.0 (crashed) > v1.2.0", others: "v1.1.0" },
    shows: /needs v1.3.0 before v1.4.0/,
  },
];
