# Written by `skerry bundle lock`: the digests that a build puts in place of tags. Commit it.
kind: BundleLock/v1
images:
  "rancher/k3s-upgrade:v1.33.5-k3s1": sha256:197a65c78aea7fab6b01ca0d224c5ce14bbe0931b8f11001d19a75a3fc61161e
  "rancher/k3s-upgrade:v1.34.3-k3s1": sha256:2d066c010b47c970eaed4f3692fc08d39bbd6cf0d434863433cf35d7072b8066
  "rancher/system-upgrade-controller:v0.20.1": sha256:2917a91fa710808f7024fe835eb6ec6fbc8a5bd81d5fe8ddc6074fe11165c894
