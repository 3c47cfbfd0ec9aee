import type { Case } from "./case.ts";
import { REGION_CASES } from "./region-cases.ts";

export const CASES: readonly Case[] = [
  {
    name: "a retry outside the window does not open the next wave",
    sequence: "ready, pause: with windows, release bad for slow, wait, wait, window closes, repair, retry",
    ends: { others: "v3" },
  },
  {
    name: "a restored hub does not repeat a rollback at a site that has gone on since",
    sequence: "failed, revertAll: release bad, release north, comment, stage, pause, restore",
    ends: { slow: "v5", canary: "v4", mute: "v3", spare: "v6", late: "nothing", others: "v2" },
  },
  {
    name: "the last wave does not get a version with which the canary has broken",
    sequence: "half way, pause: canary breaks",
    ends: { offline: "v2", held: "v2", last: "v2", late: "v2", others: "v3" },
    shows: /Paused because .* wave "first" became unhealthy with v3/,
  },
  {
    name: "the failure rule takes back a version with which the canary has broken",
    sequence: "half way, revertAll: canary breaks",
    ends: { canary: "v3 > v2", others: "v2" },
  },
  {
    name: "a run goes on by itself when its broken canary works again",
    sequence: "half way, pause: canary breaks, wait, wait, repair",
    ends: { others: "v3" },
  },
  {
    name: "a person lets a run go on in spite of its broken canary",
    sequence: "half way, pause: canary breaks, resume",
    ends: { others: "v3" },
  },
  {
    name: "the end of a person's pause does not accept a broken canary",
    sequence: "half way, pause: pause, canary breaks, resume",
    ends: { offline: "v2", held: "v2", last: "v2", late: "v2", others: "v3" },
  },
  {
    name: "an edit of a completed rollout waits for its broken canary, and names it",
    sequence: "completed, pause: canary breaks, comment",
    ends: { others: "v3" },
    shows: /The run waits for canary/,
  },
  {
    name: "a fix reaches a broken canary, and then all other sites",
    sequence: "half way, pause: canary breaks, release",
    ends: { canary: "v3 > v4", others: "v4" },
  },
  {
    name: "a bad version stops in its wave when the file is reverted to it",
    sequence: "completed, pause: release bad, release, wait, git revert",
    ends: { frail: "v4 (crashed) > v3", last: "v2 > v3", late: "v3", others: "v4" },
    shows: /Paused because v4 failed at 1 of \d sites in wave "second"/,
  },
  {
    name: "a suspended site goes back when its suspension has ended",
    sequence: "half way, pause: suspend canary, revert",
    ends: { canary: "v3 > v2", others: "v2" },
  },
  {
    name: "a rollback does not undo the revert of a single site",
    sequence: "half way, pause: revert, revert canary",
    ends: { canary: "v3 > v2 > v1", others: "v2" },
  },
  {
    name: "a site that was sent back stays there, and the others get the version",
    sequence: "half way, pause: revert canary, restart canary",
    ends: { canary: "v3 > v2", others: "v3" },
    shows: /was reverted from v3 by a person/,
  },
  {
    name: "a site may return to a reverted version that a person has started again",
    sequence: "failed, revertAll: wait, start, release bad",
    ends: { canary: "v4 > v3", mute: "v3 > v4 > v3", others: "v2" },
  },
  {
    name: "a site goes up to its previous version from the oldest one that its floor allows",
    sequence: "failed, revertAll: name v1, abort, sites return, name v2",
    ends: { others: "v2" },
  },
  {
    name: "a site that verifies goes back one version, not two",
    sequence: "half way, pause: revert",
    ends: { slow: "v2 > v3 (not healthy) > v2", others: "v2" },
  },
  {
    name: "revertAll sends a site that verifies back one version, not two",
    sequence: "failed, revertAll:",
    ends: { slow: "v2 > v3 (not healthy) > v2", others: "v2" },
  },
  {
    name: "a site that took the version unreported goes back when it reports",
    sequence: "half way, pause: revert, wait, wait",
    ends: { mute: "v2 > v3 > v2", others: "v2" },
  },
  {
    name: "a site that took the version unreported follows the file down",
    sequence: "half way, pause: git revert",
    ends: { mute: "v2 > v3 > v2", others: "v2" },
  },
  {
    name: "a pause neither stops the way back after a git revert, nor sends a site up again",
    sequence: "completed, pause: git revert, pause",
    ends: { late: "v2", others: "v3 > v2" },
  },
  {
    name: "a revert after an edit takes back what the run before did",
    sequence: "half way, pause: longer soak, revert",
    ends: { others: "v2" },
  },
  {
    name: "a revert after a redeploy goes back to the version before",
    sequence: "completed, pause: site redeploy, revert",
    ends: { canary: "v3 > v3@2 > v2", others: "v2" },
  },
  {
    name: "a revert of a run that brought only a new record undoes only that",
    sequence: "completed, pause: sites return, new record, start, wait, wait, revert",
    ends: { frail: "v3 > v3@2 > v3", others: "v3" },
  },
  {
    name: "a fix does not cancel the rollback of sites that are away",
    sequence: "completed, pause: revert, release, revert",
    ends: { offline: "v3 > v2", held: "v3 > v2", others: "v2" },
  },
  {
    name: "revertAll leaves sites that the run did not change",
    sequence: "completed, revertAll: sites return, widen",
    ends: { spare: "v3 (crashed)", others: "v3" },
  },
  {
    name: "the stable version stays stable when a second attempt fails at the new site, too",
    sequence: "completed, revertAll: widen, start",
    ends: { spare: "v3 (crashed)", others: "v3" },
  },
  {
    name: "a new hub cannot tell that an earlier name is a step back, so its stable version stays",
    sequence: "ready, pause: release, wait, release, new hub, wait, fleet resume, wait, git revert",
    ends: { others: "v3" },
  },
  {
    name: "a run that is paused while sites prepare does not keep the stable version from a new site",
    sequence: "ready, pause: with prepare, blocked at frail, with one at a time, release",
    ends: { others: "v2" },
  },
  {
    name: "a restored hub follows a file that has stepped back since the backup",
    sequence: "completed, revertAll: git revert, fleet pause, restore, secret set",
    ends: { late: "nothing", others: "v2" },
  },
  {
    name: "a site that fails to install the stable version again is named once",
    sequence: "completed, pause: sites return, canary breaks, disks are lost",
    ends: { others: "v3" },
    shows: /✗ Catching up to pos v3 is paused(?![^]*pos is unhealthy)/,
  },
  {
    name: "revertAll does not return to a version that the file went back from",
    sequence: "completed, revertAll: sites return, release, wait, wait, git revert, wait, wait, widen",
    ends: { spare: "v3 (crashed)", others: "v4 > v3" },
  },
  {
    name: "revertAll takes back what an unfinished run of the same version has brought",
    sequence: "completed, revertAll: release bad, release with requires, git revert",
    ends: { canary: "v3 > v4 > v3", others: "v3" },
  },
  {
    name: "a site that joins during a rollback gets no version that was aborted",
    sequence: "half way, revertAll: abort, wait, release bad",
    ends: { offline: "v2", held: "v2", last: "v2", late: "v2", others: "v3" },
  },
  {
    name: "a site that joins during a rollback gets the stable version, even if revertAll has stopped that",
    sequence: "completed, revertAll: widen, release bad for slow, wait, comment",
    ends: { spare: "v4", others: "v3" },
  },
  {
    name: "a site that loses its disk gets the version that the file went back to",
    sequence: "half way, pause: wait, git revert, release with requires, abort, disks are lost",
    ends: { others: "v2" },
    shows: /canary +healthy +pos v2/,
  },
  {
    name: "revertAll puts no old programs on migrated data",
    sequence: "completed, revertAll: release bad with noReturn",
    ends: { frail: "v4 (crashed)", last: "v3", late: "v3", others: "v4" },
    shows: /[✗!] (.|\n {4})*canary/,
  },
  {
    name: "revertAll acts when the wave cannot pass, also below minSample",
    sequence: "completed, revertAll: sites return, minSample 9, release bad",
    ends: { others: "v3" },
    shows: /v4 reverted:/,
  },
  {
    name: "an edit of a file that went down does not stop the way down",
    sequence: "completed, pause: git revert, comment",
    ends: { others: "v2" },
  },
  {
    name: "the file names a version below the floor, and then one that it allows",
    sequence: "completed, pause: sites return, release with floor v2, wait, wait, name v1, name v2",
    ends: { canary: "v4 > v3 > v2", slow: "v2", others: "v4 > v2" },
  },
  {
    name: "a file that the floor of the canary forbids is refused for that reason",
    sequence: "completed, pause: sites return, release with floor, git revert",
    ends: { canary: "v4", others: "v3" },
    shows: /no site of wave first can roll back to v3; canary: v3 is older than the oldest version/,
  },
  {
    name: "production does not get what staging has reverted",
    sequence: "completed, pause: sites return, stage, revert staging",
    ends: { spare: "v4 > v2", others: "v3" },
    shows: /waits for rollout staging/,
  },
  {
    name: "production does not get what staging went back from by a commit",
    sequence: "completed, pause: sites return, stage, git revert staging",
    ends: { spare: "v4 > v2", others: "v3" },
    shows: /waits for rollout staging/,
  },
  {
    name: "a git revert of the fix does not release the reverted version",
    sequence: "completed, pause: sites return, release, revert, release, git revert",
    ends: { canary: "v4 > v3 > v5 > v3", others: "v3" },
  },
  {
    name: "a comment does not end a pause",
    sequence: "completed, pause: sites return, release, pause, comment",
    ends: { canary: "v4", others: "v3" },
    shows: /v4 paused: .*\n.*Paused by kim/,
  },
  {
    name: "sites that return or join keep what they run while the fleet is paused",
    sequence: "completed, pause: release, wait, wait, wait, fleet pause",
    ends: { offline: "v3", held: "v3", late: "nothing", others: "v4" },
  },
  {
    name: "a restored file does not end the pause of the fleet",
    sequence: "completed, pause: sites return, release, delete file, fleet pause, restore file",
    ends: { canary: "v4", others: "v3" },
  },
  {
    name: "a site that has lost its disk gets what it should run, also in a pause",
    sequence: "completed, pause: sites return, release, pause, fleet pause, disks are lost",
    ends: { canary: "v3 > v4", others: "v3" },
    shows: /canary +healthy +pos v4[^]*last +healthy +pos v3/,
  },
  {
    name: "site retry does not pass a pause",
    sequence: "failed, pause: sites return, repair, site retry",
    ends: { frail: "v2 > v3 (crashed) > v2", canary: "v3", slow: "v3", mute: "v3", others: "v2" },
  },
  {
    name: "a site that a new record has repaired is healthy",
    sequence: "failed, pause: repair, new record, retry",
    ends: { frail: "v3@2", others: "v3" },
    shows: /frail +healthy/,
  },
  {
    name: "retry can be repeated",
    sequence: "failed, pause: retry, repair, retry",
    ends: { others: "v3" },
  },
  {
    name: "start lets a repaired site try again",
    sequence: "failed, revertAll: wait, wait, repair, start",
    ends: { others: "v3" },
  },
  {
    name: "a site can try a version again that was not the last to fail there",
    sequence: "failed, pause: sites return, release bad, wait, git revert, wait, repair, retry",
    ends: { others: "v3" },
  },
  {
    name: "a redeploy while a site verifies is no retry",
    sequence: "completed, pause: sites return, release bad for slow, wait, redeploy slow",
    ends: { slow: "v2 > v3 > v4 (crashed) > v3", last: "v3", others: "v4" },
    shows: /v4 paused:/,
  },
  {
    name: "a site that waits for its signed delay has not failed",
    sequence: "completed, revertAll: release with delay",
    ends: { others: "v4" },
  },
  {
    name: "a site that waits for another bundle has not failed",
    sequence: "completed, revertAll: sites return, release with requires",
    ends: { others: "v3" },
    shows: /v4 rolling:[^]*needs base/,
  },
  {
    name: "a site outside the scope stays as it is, and stops no run",
    sequence: "completed, revertAll: release with scope",
    ends: { frail: "v3", others: "v4" },
    shows: /frail +healthy/,
  },
  {
    name: "a version that was paused at its canary goes through its waves after a git revert of its fix",
    sequence: "completed, pause: sites return, with approval, release, pause, release, wait, approve, wait, git revert",
    ends: { canary: "v4 > v5 > v4", others: "v3 > v5 > v3" },
  },
  {
    name: "an aborted version goes through its waves again, also if it had once completed",
    sequence: "completed, pause: sites return, git revert, git revert, abort, git revert, git revert, pause",
    ends: { canary: "v2 > v3", others: "v2" },
  },
  {
    name: "a person's revert takes sites back whose data is newer",
    sequence: "ready, revertAll: with noReturn, release, wait, wait, revert",
    ends: { others: "v2" },
  },
  {
    name: "a fix can be reverted to the version that migrated the data",
    sequence: "ready, revertAll: with noReturn, release bad, wait, with a floor, release, revert",
    ends: { canary: "v3 > v4 > v3", others: "" },
    shows: /[✗!] (.|\n {4})*canary/,
  },
  {
    name: "revert works on a restored hub, and no site gets the version again",
    sequence: "completed, pause: sites return, backup, revert, restore, revert, fleet resume",
    ends: { late: "v3", others: "v2 > v3 > v2" },
  },
  {
    name: "git revert works on a new hub before anybody resumes",
    sequence: "completed, pause: new hub, git revert",
    ends: { late: "nothing", others: "v3 > v2" },
  },
  {
    name: "a site whose other bundle requires the reverted version needs a person",
    sequence:
      "two bundles, pause: sites return, release base, requiring this base, release, wait, wait, wait, revert base",
    ends: { others: "v3" },
    shows: /[✗!] (.|\n {4})*canary/,
  },
  {
    name: "retry asks a site again that was not ready",
    sequence: "ready, pause: sites return, with prepare, blocked at frail, release, wait, repair, retry",
    ends: { others: "v3" },
  },
  {
    name: "the same fleet resume does not end a freeze the second time",
    sequence: "ready, pause: long freeze, release, fleet pause, fleet resume, again",
    ends: { late: "nothing", others: "v2" },
    shows: /All rollouts were paused by kim: freeze/,
  },
  {
    name: "the canary gets a new password before further sites do",
    sequence: "ready, pause: sites return, release, secret set",
    ends: { canary: "v3 > v3@2", others: "v2 > v3@2" },
  },
  {
    name: "a run does not deliver a password that --no-return has replaced",
    sequence: "ready, pause: release, wait, secret set with no return",
    ends: { offline: "v2 > v3@2", held: "v2 > v3@2", last: "v2 > v3@2", late: "v3", others: "v3@2" },
  },
  {
    name: "a site that waits for another bundle does not start after its window",
    sequence:
      "two bundles, pause: with windows, requiring the next base, release, window closes, release base, long freeze",
    ends: { late: "nothing", others: "v2" },
  },
  {
    name: "a site that waits for its signed delay does not start after its window",
    sequence: "ready, pause: with windows, with a delay, release",
    ends: { others: "v3" },
  },
  {
    name: "a site that loses its disk during an aborted update gets its last committed version",
    sequence: "two bundles, pause: release, wait, slow loses its disk, abort",
    ends: { slow: "v3 (not healthy) > v2", canary: "v3", frail: "v3", mute: "v3", others: "v2" },
  },
  {
    name: "a site that reports late keeps its password after the run has completed",
    sequence: "ready, pause: with windows, release, wait, window closes, secret set",
    ends: { others: "v3" },
    shows: /The newest values are not at canary/,
  },
  {
    name: "a run completes when the file no longer selects the sites of its last wave",
    sequence: "ready, pause: release, sites close",
    ends: { frail: "v2", offline: "v2", last: "v2", others: "v3" },
    shows: /pos v3 completed/,
  },
  {
    name: "sites prepare a lower version when the file goes down to it",
    sequence: "ready, pause: with prepare, release, pause, release, wait, wait, wait, git revert",
    ends: { others: "v3" },
  },
  {
    name: "the abort of a return does not halt an earlier rollback",
    sequence: "completed, pause: revert, wait, release, wait, wait, release, git revert, abort",
    // The last report of `mute` shows v3, so it is sent back whenever no run admits it.
    ends: { offline: "v3 > v2", held: "v3 > v2", mute: "v2", others: "v4" },
  },
  {
    name: "a pin that another rollout has ended does not come back",
    sequence: "completed, pause: fleet pause, release north, release, revert slow, fleet resume",
    ends: { others: "v5" },
  },
  {
    name: "a site with a newer version from another rollout is named",
    sequence: "half way, pause: pause, comment, release north, wait, wait, resume",
    ends: { slow: "v4", others: "v3" },
    shows: /slow .*runs a newer version than v3 of pos-4/,
  },
  {
    name: "a site that gets a new record during a pause has the whole deadline to prepare",
    sequence:
      "ready, pause: with prepare, release, release, pause, site redeploy, wait, wait, wait, wait, wait, resume",
    ends: { canary: "v4@2", others: "v4" },
  },
  {
    name: "a new hub says that its sites would get other values",
    sequence: "completed, pause: sites return, secret set, new hub",
    ends: { others: "v3" },
    shows: /A resume gives canary, frail, held and 5 more newer site records.*canary .*then gets site record 2/s,
  },
  {
    name: "a revert takes back only the new values that a new hub has brought",
    sequence: "completed, pause: sites return, secret set, new hub, fleet resume, wait, wait, revert",
    ends: { others: "v3 > v3@2 > v3" },
  },
  {
    name: "a revert on a restored hub also reaches a machine that has lost its disk",
    sequence: "completed, pause: release, restore, revert, disks are lost",
    ends: { canary: "v4 > v3", late: "nothing", others: "v3" },
  },
  {
    name: "an empty machine says that it waits for a restored hub",
    sequence: "ready, pause: release, slow loses its disk, restore, abort",
    ends: { canary: "v3", late: "nothing", others: "v2" },
    shows: /slow +unhealthy +- +lacks the bundle pos v2, because the hub was restored/,
  },
  {
    name: "a new hub gives an empty machine the version to which its site had gone back",
    sequence: "completed, revertAll: git revert, new hub, disks are lost, fleet resume",
    ends: { offline: "v3", held: "v3", others: "v2" },
    shows: /canary +healthy +pos v2/,
  },
  {
    name: "an automatic revert leaves a site on a version that has migrated its data twice",
    sequence: "ready, revertAll: crashing at frail, with noReturn, release, restart canary, revert canary, values",
    ends: { last: "v2", late: "v2", frail: "v3+1 (crashed)", others: "v3+1" },
  },
  {
    name: "a run pauses after a freeze if its only canary is pinned",
    sequence:
      "completed, revertAll: hold frail, short freeze, disks are lost, minSample 9, revert canary, release holds",
    ends: { canary: "v2", others: "v3" },
    shows: /Paused because no site can show that the version works/,
  },
  {
    name: "a restored hub does not take sites for offline that already have the assignment of a return",
    sequence: "completed, revertAll: git revert, restore, fleet resume",
    ends: { others: "v2" },
    shows: /pos v2 completed: \d+ of \d+ sites are updated.*\n(?![^]*of its sites (is|are) offline)/,
  },
  {
    name: "ending a rollout does not bring back a revert that it had lifted",
    sequence: "completed, pause: git revert, git revert, delete file, abort",
    ends: { canary: "v3 > v2 > v3", offline: "v3", held: "v3", late: "nothing", others: "v2" },
  },
  {
    name: "start tries a version again at a site where another version has failed since",
    sequence: "failed, revertAll: release bad, wait, git revert, repair, wait, start",
    ends: { others: "v3" },
  },
  {
    name: "a site that took later values without a report keeps them, as the other sites do",
    sequence: "completed, pause: values, wait, release, revert",
    ends: { canary: "v3+1", frail: "v3+1", slow: "v3+1", mute: "v3 > v3+1", others: "v3" },
  },
  {
    name: "a step back ends a person's pause even if the file starts no run",
    sequence: "failed, revertAll: release, pause, git revert, git revert",
    ends: { others: "v4" },
  },
  ...REGION_CASES,
];
