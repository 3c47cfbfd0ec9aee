# What a site does about a version that it should prepare. See decisions.yaml for the other keys.
#   prepares  the version, with options
#   found     the result of the last dry run: its version, then ready or not; drifted: a compared object has changed; 59m: its age;
#             retried: the assignment had another run name
#   seen      no: the watches have not listed the cluster yet; throttled: another dry run is running, or the last one has just ended
#   does      dry-run, and why; keep the last result; refuse, with the code; wait, and for what

# Dry runs
- case: a bundle that is not installed yet
  prepares: v1
  does: dry-run, new
- case: the next version
  prepares: v2
  site: { runs: committed v1 }
  does: dry-run, new
- case: the running version
  prepares: v1
  site: { runs: committed v1 }
  does: dry-run, new
- case: ready before, and nothing has changed
  prepares: v2
  found: v2 ready
  site: { runs: committed v1 }
  does: keep
- case: not ready before, and nothing has changed
  prepares: v2
  found: v2 not 4m
  does: keep
- case: not ready before, and a person has asked for a retry since
  prepares: v2 retry
  found: v2 not retried
  does: dry-run, new
- case: the result from before a retry is not kept while the new dry run has to wait
  prepares: v2 retry
  found: v2 not retried
  seen: throttled
  does: wait, throttled
- case: the last result is for another version
  prepares: v3
  found: v2 ready
  site: { runs: committed v1 }
  does: dry-run, new
- case: the last result is for another site record
  prepares: v2 record 2
  found: v2 ready
  site: { runs: committed v1, record: newer }
  does: dry-run, new
- case: an object has changed
  prepares: v2
  found: v2 ready drifted
  site: { runs: committed v1 }
  does: dry-run, changed
- case: an object has changed, and dry runs are throttled
  prepares: v2
  found: v2 ready drifted
  seen: throttled
  site: { runs: committed v1 }
  does: keep
- case: the last result is old
  prepares: v2
  found: v2 ready 61m
  site: { runs: committed v1 }
  does: dry-run, old
- case: the last result is old, and dry runs are throttled
  prepares: v2
  found: v2 ready 61m
  seen: throttled
  site: { runs: committed v1 }
  does: keep
- case: the last refusal is old
  prepares: v2
  found: v2 not 6m
  does: dry-run, old

- case: no result, and dry runs are throttled
  prepares: v2
  seen: throttled
  site: { runs: committed v1 }
  does: wait, throttled

# Waiting
- case: not fetched yet
  prepares: v1
  disk: missing
  does: wait, not-on-disk
- case: refused when it was fetched
  prepares: v1
  disk: refused
  does: refuse, digest
- case: during an update
  prepares: v3
  site: { runs: applying v2, committed: v1 }
  does: wait, moving
- case: during an update, with a result from before
  prepares: v3
  found: v3 ready drifted
  site: { runs: verifying v2, committed: v1 }
  does: keep
- case: stuck
  prepares: v3
  site: { runs: stuck v1 }
  does: dry-run, new
- case: the cluster is not listed yet
  prepares: v2
  seen: "no"
  site: { runs: committed v1 }
  does: wait, unseen
- case: the cluster is not listed yet, with a result from before
  prepares: v2
  found: v2 ready
  seen: "no"
  site: { runs: committed v1 }
  does: keep
- case: not before tomorrow
  prepares: v2 tomorrow
  site: { runs: committed v1 }
  does: wait, not-before
- case: the version marks are unknown
  prepares: v2
  site: { runs: nothing, marks: unread }
  does: wait, marks-unread

# Refusals
- case: the signed pace lets the site start later
  prepares: v1
  disk: paced
  does: refuse, rushed
- case: meant for other sites
  prepares: v1
  disk: elsewhere
  does: refuse, scope
- case: it cannot be rendered with the assigned values
  prepares: v1
  disk: unfit
  does: refuse, variable
- case: a required bundle is missing
  prepares: v1
  lacks: needs base 2.0.0 or newer
  does: refuse, requires
- case: the committed version is too old for the upgrade
  prepares: v4
  from: v3
  site: { runs: committed v1 }
  does: refuse, requires
- case: a downgrade without back
  prepares: v1
  site: { runs: committed v3 }
  does: refuse, rollback
- case: a downgrade with back
  prepares: v2 back
  site: { runs: committed v3 }
  does: dry-run, new
- case: a downgrade below the floor
  prepares: v1 back
  site: { runs: committed v4 }
  does: refuse, floor
- case: assigned with a record that the site does not have
  prepares: v2 record 2
  site: { runs: committed v1 }
  does: refuse, record
- case: a retired site
  prepares: v2
  site: { runs: committed v1, record: retired }
  does: refuse, record
- case: it failed here before
  prepares: v2
  site: { runs: reverted v1, failed: [v2] }
  does: refuse, unhealthy
- case: it failed here before, and is retried
  prepares: v2 retry
  site: { runs: reverted v1, failed: [v2] }
  does: dry-run, new
- case: an expired assignment
  prepares: v2 expired
  site: { runs: committed v1 }
  does: refuse, assignment
- case: an expired assignment, with a result from before
  prepares: v2 expired
  found: v2 ready
  site: { runs: committed v1 }
  does: keep
- case: ready before, with a replaced site record
  prepares: v2
  found: v2 ready
  site: { runs: committed v1, record: none }
  does: refuse, record
