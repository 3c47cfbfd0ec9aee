# A version can remove the bundle. A site that has removed it counts as running nothing.

- given: a opens, b opens, c opens in the west, all completes v1 everywhere, v4 removes the bundle, west completes v4 exclusive
  rules:
    - rule: An exclusive rollout keeps its sites from a later run
      when: all names v5 everywhere
      expect: { a gets: v5, c gets: nothing, all plans: a b, all leaves out: "c: another rollout removes the bundle there" }
    - rule: A later exclusive rollout takes them
      when: kiosk names v5 only-c exclusive
      expect: { c gets: v5 }
    - rule: A file whose sites all belong to an exclusive rollout still starts a run
      when: kiosk names v5 only-c
      expect: { kiosk plans: c, c gets: nothing }
    - rule: A new site does not belong to the exclusive rollout before that selects it
      when: d opens in the south, e opens in the west, all names v5 everywhere
      expect: { all plans: a b d }
    - rule: The exclusive rollout plans its own sites again
      when: d opens in the west, west names v4 exclusive prepared
      expect: { west plans: c d }
    - rule: A site that has removed the bundle is not behind
      expect: { c is behind: "no" }
    - rule: A site that leaves the removal gets the stable version, although its number is lower
      when: c moves north
      expect: { c gets: v1, c is behind: updating }
    - rule: It gets the stable version while a candidate soaks
      when: all names v2 everywhere soaking, c moves north
      expect: { c gets: v1 }
    - rule: A site that is still removing the bundle does not count as running nothing
      when: b moves west, b begins, b moves north
      expect: { b gets: nothing, b is in all: ahead }
    - rule: A later revert never sends it to the removal
      when: all completes v2 everywhere, c moves north, c commits, revert all
      expect: { c gets: v1 }
    - rule: A replaced machine of such a site gets the stable version
      when: c moves north, c loses its disk
      expect: { c gets: v1 }
    - rule: A replaced machine that stays in the removal gets the removal
      when: c loses its disk
      expect: { c gets: v4 }
    - rule: A reverted removal keeps no site from a later run
      when: revert west, sites follow, all names v5 everywhere
      expect: { c gets: v5, all plans: a b c }
    - rule: A removal without a file keeps its sites empty while another rollout selects them
      when: west loses its file
      expect: { c gets: nothing, west serves: c }
    - rule: It gives the removal to no further site
      when: west loses its file, b moves west
      expect: { b gets: nothing, west serves: c }
    - rule: It keeps no site from a later run
      when: west loses its file, all names v5 everywhere
      expect: { c gets: v5, all plans: a b c }
    - rule: A file that takes its place inherits no removal
      when: in one commit west loses its file and coast names v5 western
      expect: { coast stable: nothing }

- given: a opens, b opens in the west, c opens in the west, north completes v1, west completes v1, v4 removes the bundle
  rules:
    - rule: A removal without a file ends when its sites have removed the bundle
      when: west completes v4, west loses its file
      expect: { rollouts: north }
    - rule: It does not end while a site has yet to remove the bundle
      when: c leaves, west completes v4, west loses its file
      expect: { west serves: c }
    - rule: That site gets the removal when it returns
      when: c leaves, west completes v4, west loses its file, c returns
      expect: { c gets: v4 }
    - rule: A new site does not keep it from ending
      when: west completes v4, d opens in the west, west loses its file
      expect: { rollouts: north }
    - rule: A removal that takes the place of a file inherits no version
      when: in one commit west loses its file and gone names v4 western, pause gone, d opens in the west
      expect: { gone stable: nothing, d gets: nothing }
    - rule: A file that takes the place of a reverted candidate does not inherit the removal before it
      when: west completes v4, west names v5, in one commit west loses its file and coast names v5 western
      expect: { coast stable: nothing }
    - rule: A removal is the stable version of its own rollout
      when: west completes v4
      expect: { west stable: v4 }
    - rule: A revert in its own rollout can lead back to the removal
      when: west completes v4, west completes v5, revert west
      expect: { b gets: v4 }

- given: a opens, b opens, north completes v1, lab completes v1+5 only-a exclusive
  rules:
    - rule: An exclusive rollout keeps its sites on their version
      when: north names v2
      expect: { a gets: nothing, north leaves out: "a: it belongs to another rollout" }
    - rule: A rollout that is not exclusive loses its sites to the same run
      when: kiosk completes v1+6 only-b, c opens, north names v2
      expect: { b gets: v2, north plans: b c }

- given: a opens, b opens, c opens in the west, all completes v1 everywhere, v4 removes the bundle, west completes v4 exclusive
  rules:
    - rule: Two exclusive rollouts follow the usual order, and the later run plans the site
      when: all names v5 everywhere exclusive
      expect: { all plans: a b c }
    - rule: A site that leaves the removal gets the bundle with its newest site record
      when: c has a new secret, c moves north
      expect: { c gets: "v1#2" }
    - rule: A removal without a file still removes the bundle at a site that it had planned
      when: d opens in the south, d commits, d leaves, d moves west, west names v4 exclusive prepared, west loses its file
      expect: { west serves: c d }

- given: a opens, v4 removes the bundle, north names v4, sites follow
  rules:
    - rule: A site that has the removal is not behind while a later version is under way
      when: north names spring soaking
      expect: { a is behind: 'no' }
