# The hub lists the sites that wait: docs/upgrading.md#an-upgrade-moves-no-site-by-itself

- given: a opens, c opens, north completes v1, c leaves, north completes v2, c waits after an upgrade for v2 of
    north-2, c returns
  rules:
    - rule: A site that waits after an upgrade is listed with its old and its new version
      expect: { upgrade waits: c from 1.1.0 to 1.2.0, c gets: nothing }
    - rule: A fleet pause does not hide the waiting site
      when: the fleet is paused
      expect: { upgrade waits: c from 1.1.0 to 1.2.0 }
    - rule: A site that has got the version in another way waits no longer
      when: c installs v2 by USB
      expect: { upgrade waits: nothing }
    - rule: A site that no rollout selects waits no longer
      when: c moves west
      expect: { upgrade waits: nothing }
    - rule: A site that may not run the bundle waits no longer
      when: c drops the bundle
      expect: { upgrade waits: nothing }
    - rule: A site that is ahead waits no longer
      when: c installs v3 by USB
      expect: { upgrade waits: nothing }
    - rule: A new release reaches the waiting site
      when: north names v3
      expect: { upgrade waits: nothing, c gets: v3 }
    - rule: The site waits again when that release is reverted
      when: north names v3 soaking, revert north
      expect: { upgrade waits: c from 1.1.0 to 1.2.0, c gets: nothing }
    - rule: A site that must roll back first is listed with the version to which it would catch up
      when: north names v3, c commits, revert north
      expect: { upgrade waits: c from 1.3.0 to 1.2.0, c gets: v1 }
    - rule: A site of the plan is listed although the file ignores late sites
      when: north names v3 soaking ignoring-late, revert north
      expect: { upgrade waits: c from 1.1.0 to 1.2.0 }
    - rule: A site does not wait for a version that another rollout has stopped
      when: d opens in the south, south names v2, abort south
      expect: { upgrade waits: nothing }
    - rule: A site does not wait to catch up to a stopped version after a revert
      when: north names v3 soaking, revert north, d opens in the south, south names v2, abort south
      expect: { upgrade waits: nothing }
    - rule: A pinned site does not wait to catch up
      when: north names v3, c commits, c is pinned, revert north
      expect: { upgrade waits: nothing }

- given: a opens, north completes v1, north completes v2
  rules:
    - rule: A waiting site that runs nothing is listed without an old version
      when: c waits after an upgrade for v2 of north-2, c opens
      expect: { upgrade waits: c from nothing to 1.2.0, c gets: nothing }
    - rule: A site that runs nothing waits for the stable version during a candidate
      when: north names v3 soaking, c waits after an upgrade for v2 of north-2, c opens
      expect: { upgrade waits: c from nothing to 1.2.0 }
    - rule: A site that runs nothing waits for the stable version even if that is stopped
      when: d opens in the south, south names v2, abort south, c waits after an upgrade for v2 of north-2, c opens
      expect: { upgrade waits: c from nothing to 1.2.0 }
    - rule: A site that runs nothing does not wait for a stopped candidate
      when: north names v3 soaking, d opens in the south, south names v3, abort south, c waits after an upgrade for v3
        of north-3, c opens
      expect: { upgrade waits: nothing }
    - rule: A late site that the file ignores does not wait
      when: north names v3 soaking ignoring-late, c waits after an upgrade for v2 of north-2, c opens
      expect: { upgrade waits: nothing }
    - rule: A rollback that waits after an upgrade is listed
      when: a waits after an upgrade for v1 of north-2, revert north
      expect: { upgrade waits: a from 1.2.0 to 1.1.0, a gets: nothing }
