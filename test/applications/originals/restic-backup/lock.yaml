# Written by `skerry bundle lock`: the digests that a build puts in place of tags. Commit it.
kind: BundleLock/v1
images:
  "busybox:1.37.0": sha256:9d75f0d7c398df565d7ac04c6819b62d6d8f9560f5eb4672596ecd8f7e96ae91
  "restic/restic:0.18.0": sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e
