# A drive can arrive late or never, and so can the report of it. The next drive must fit each case.

- given: a opens, b opens, north completes v1, c is visited
  rules:
    - rule: A machine that may have got its first version by drive gets the steps from there
      when: c is sent a drive, north completes v2, v3 is from v2, north completes v3
      expect: { c gets by drive: v2 v3 }
    - rule: A machine that has never been sent a drive needs no steps
      when: north completes v2, v3 is from v2, north completes v3
      expect: { c gets by drive: v3 }
    - rule: A reverted version is no start for these steps
      when: north names v2, c is sent a drive, revert north, north completes v3, c is sent a drive, north completes v4, v5 is from v4, north completes v5
      expect: { c gets by drive: v4 v5 }
    - rule: A held machine gets nothing, although it has been sent a drive
      when: c is sent a drive, c is held
      expect: { c gets by drive: nothing }
    - rule: A machine that may be empty gets the stable version, even if no steps lead there
      when: c is sent a drive, north completes v2, north completes v3, v3 is from v4
      expect: { c gets by drive: v3 }
    - rule: A site rolls back to a good version whose report was lost
      when: c adopts its drive without a report, north completes v2, c adopts its drive without a report, north completes v3, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }
    - rule: It rolls back to the newest of several such versions
      when: c adopts its drive without a report, north names v2, c adopts its drive without a report, abort north, north completes v3, c adopts its drive without a report, north names v4, c adopts its drive, revert north
      expect: { c gets by drive: v3 back }
    - rule: A site whose first version is reverted needs a person
      when: north completes v2, c adopts its drive, revert north
      expect: { c is behind: no-rollback }
    - rule: A site that no rollout selects any more still rolls back by drive
      when: c is sent a drive, north completes v2, c is sent a drive, c moves west, revert north
      expect: { c gets by drive: v1 back }

- given: a opens, b opens, c opens, north completes v1, c is visited, north completes v2
  rules:
    - rule: A rollback without a report applies only to the reverted version, and so spares a hotfix
      when: c is sent a drive, revert north
      expect: { c goes back by drive from: v2 }
    - rule: A rollback after a report has no such condition
      when: c adopts its drive, revert north
      expect: { c gets by drive: v1 back, c goes back by drive from: any version }
    - rule: A drive without a rollback has no such condition either
      when: c is sent a drive
      expect: { c gets by drive: v2, c goes back by drive from: any version }
    - rule: A drive names the reverted versions, so that no older drive installs them
      when: north completes v3, north names v1
      expect: { c is told by drive to avoid: v3 v2 }
    - rule: It does not name a version of which only values were reverted
      when: north names v2+5, revert north
      expect: { c gets by drive: v2, c is told by drive to avoid: nothing }
    - rule: During a pause, a rollback goes to the last good version that a drive has brought
      when: c is sent a drive, north completes v3, c is sent a drive, the fleet is paused, revert north
      expect: { c gets by drive: v2 back }
    - rule: That drive has the steps too, in case the earlier drives were lost
      when: v3 is from v2, north completes v3, c is sent a drive, north completes v4, c is sent a drive, the fleet is paused, revert north
      expect: { c gets by drive: v2 v3 back }
    - rule: A reverted rotation is undone without a report
      when: c adopts its drive, c has a new secret, start north --records-only, c is sent a drive, revert north
      expect: { c gets by drive: v2 back, c goes back by drive from: v2#2 }
    - rule: It is also undone after a report
      when: c adopts its drive, c has a new secret, start north --records-only, c adopts its drive, revert north
      expect: { c gets by drive: v2 back, c goes back by drive from: any version }
    - rule: The revert of a second rotation keeps the first, whose report was lost
      when: c adopts its drive, c has a new secret, start north --records-only, sites follow, c adopts its drive without a report, c has a new secret, start north --records-only, c adopts its drive, revert north
      expect: { c gets by drive: v2#2 back }
    - rule: A site rolls back with the rollout whose drive brought the version
      when: c adopts its drive, c moves west, revert north
      expect: { c gets by drive: v1 back }
    - rule: The preview of a revert counts a site that has reported the version by drive
      when: c adopts its drive
      expect: { north previews: sites=3 }
    - rule: A site without the bundle in its record is not behind
      when: c adopts its drive, revert north, c drops the bundle
      expect: { c is behind: 'no' }
    - rule: A site that has reported the stable version is not behind
      when: c adopts its drive
      expect: { c is behind: 'no' }
    - rule: A pin outlasts a drive that was written before it
      when: c adopts its drive, north completes v3, c returns, c commits, c is pinned, c is visited
      expect: { c gets by drive: v2 back }

- given: a opens, c opens, north completes v1, c is visited
  rules:
    - rule: If each reported version was reverted, a site rolls back to one that a drive has brought
      when: revert north, north completes v2, c is sent a drive, north names v3, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }
    - rule: A pause keeps a new password from the next drive, although an earlier drive had it
      when: north names v1, c has a new secret, c is sent a drive, the fleet is paused
      expect: { c gets by drive: v1 }
    - rule: A new version comes with the newest record if that has the same values
      when: north completes v2, c has a new record
      expect: { c gets by drive: v2#2 }
    - rule: Without a new version, the site keeps its record
      when: c has a new record
      expect: { c gets by drive: v1 }
    - rule: A rollback brings no newer record with the same values
      when: north names v2, c adopts its drive, c has a new record, revert north
      expect: { c gets by drive: v1 back }
    - rule: A rollback has no record that `--no-return` forbids
      when: c has a new secret with --no-return, north names v2, c adopts its drive, revert north
      expect: { c gets by drive: v1#2 back }
    - rule: A run of new records does not end a pin
      when: north names v2 only-c, c adopts its drive, c is pinned, start north --records-only, c is sent a drive
      expect: { c gets by drive: v1 back }
    - rule: Two separate reverts leave the site with its old password
      when: c has a new secret, north completes v2, revert north, north completes v3, revert north
      expect: { c gets by drive: v1 }
    - rule: So do two reverts in a row, if the site is not in the first wave
      when: c has a new secret, north completes v4 canary, north completes v3 canary, revert north
      expect: { c gets by drive: v1 }
    - rule: The revert of a rotation keeps a password that came with a version
      when: c adopts its drive, c has a new secret, north completes v2, start north --records-only, c adopts its drive, revert north
      expect: { c gets by drive: v2#2 }
    - rule: A run with only drives gives no reverted password
      when: north names v2 only-c, c has a new secret, start north --records-only, revert north
      expect: { c gets by drive: v2 }
    - rule: A run whose other sites were skipped keeps giving new passwords
      when: north names v2, skip north --site a, c adopts its drive, c has a new secret
      expect: { c gets by drive: v2#2 }
    - rule: An old rollback does not hide why the site gets nothing new
      when: north completes v2, c is sent a drive, revert north, north names v3 soaking
      expect: { c has the drive note: 'not 1.3.0: its wave has not begun' }
    - rule: The hub keeps the record of the last good run through several reverts
      when: c has a new secret, north completes v2, c has a new secret, north completes v3, revert north, north completes v4, revert north, north completes v5, revert north, c has a new secret
      expect: { c gets by drive: v2#2 }

- given: a opens, north completes v1, c is visited
  rules:
    - rule: A machine without any reported version leaves a reverted password
      when: c has a new secret, start north --records-only, c is sent a drive, revert north
      expect: { c gets by drive: v1 back, c goes back by drive from: v1#2 }
    - rule: If its first report has the reverted password, it returns to that of the earlier drive
      when: north completes v2, north names v2, c is sent a drive, c has a new secret, start north --records-only, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }

- given: a opens, north completes v1, c is visited
  rules:
    - rule: A drive has no rollback for a machine that was sent nothing but the reverted version
      when: north completes v2, c is sent a drive, revert north
      expect: { c gets by drive: v1 }
    - rule: A rollback goes on to a version that requires another bundle of the site
      when: c adopts its drive, c runs base, v2 requires base, a runs base, north completes v2, north completes v3, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }
    - rule: A reverted rotation that a drive may have brought is taken back, although a later run has completed
      when: c adopts its drive, c has a new secret, north completes v2, c is sent a drive, revert north, north completes v3, c has a new secret, north completes v4, revert north, north names v5 soaking
      expect: { c gets by drive: v3 back }
    - rule: Reverts in a row change no record once a later run has completed
      when: c adopts its drive, north completes v3, north completes v2, revert north, c has a new secret, north completes v4, c has a new secret
      expect: { c gets by drive: v4#2 }
    - rule: Reverts in a row change no record if both versions came with the same one
      when: c adopts its drive, north completes v3, north completes v2, c has a new secret, revert north
      expect: { c gets by drive: v1 }
    - rule: The reverts of another rollout change no record
      when: c adopts its drive, d opens in the south, south completes v1, c has a new secret, south completes v3, south completes v2, revert south, south completes v4, revert south, south completes v5, revert south
      expect: { c gets by drive: v1 }
    - rule: A connected site that is late gets no earlier record, because only a drive can bring one
      when: c adopts its drive, north completes v2, c has a new secret, north completes v3, c has a new secret, c returns
      expect: { c gets: v3 }
    - rule: A site that connects gets no new password from a run that had only drives
      when: c adopts its drive, north names v2 only-c, c has a new secret, c returns
      expect: { c gets: v2 }
