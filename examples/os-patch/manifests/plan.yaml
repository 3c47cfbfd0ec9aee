apiVersion: v1
kind: ServiceAccount
metadata: { name: os-patch, namespace: system-upgrade }
automountServiceAccountToken: false
---
# The Plan neither cordons nor drains, because a failed Job would leave a site's only node cordoned.
apiVersion: upgrade.cattle.io/v1
kind: Plan
metadata: { name: os-patch, namespace: system-upgrade }
spec:
  # Each node is patched once for each value. Change it to start the next round.
  version: round-1
  concurrency: 1
  nodeSelector: { matchLabels: { kubernetes.io/os: linux } }
  tolerations: [{ operator: Exists }]
  serviceAccountName: os-patch
  jobActiveDeadlineSecs: 3600
  upgrade:
    image: busybox:1.37.0
    command: [sh, -ec]
    args:
      - |
        on_node() { nsenter -t 1 -m -- "$@"; }
        # As a unit of systemd, dpkg finishes its work even if this Pod is stopped.
        as_unit() {
          on_node systemd-run --wait --collect --property=SyslogIdentifier=os-patch \
            --setenv=DEBIAN_FRONTEND=noninteractive "$@"
        }
        # This completes an installation that a power cut has interrupted.
        as_unit dpkg --force-confdef --force-confold --configure -a
        # Without this option, apt succeeds although it cannot reach its repository.
        as_unit apt-get -o APT::Update::Error-Mode=any update
        as_unit apt-get -y -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confdef \
          -o Dpkg::Options::=--force-confold --with-new-pkgs upgrade
        if on_node test -e /run/reboot-required; then
          # The reboot ends this Pod. The Job's next Pod succeeds, which proves that the node is back.
          on_node systemctl reboot
          sleep 900
          exit 1
        fi
