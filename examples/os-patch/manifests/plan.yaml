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
  # Each node is patched once for each value. To start the next round, use a value that is new.
  version: round-1
  concurrency: 1
  nodeSelector: { matchLabels: { kubernetes.io/os: linux } }
  tolerations: [{ operator: Exists }]
  serviceAccountName: os-patch
  # The Job has no deadline, because it may have to wait for the night.
  jobActiveDeadlineSecs: 0
  upgrade:
    image: busybox:1.37.0
    envs:
      - { name: SITE_ZONE, value: "${ZONE}" }
      # A node is patched and rebooted only from this hour, and before that hour, of its site.
      - { name: FROM_HOUR, value: "1" }
      - { name: BEFORE_HOUR, value: "4" }
    command: [sh, -ec]
    args:
      - |
        on_node() { nsenter -t 1 -m -- "$@"; }
        # As a unit of systemd, dpkg finishes its work even if this Pod is stopped.
        as_unit() {
          on_node systemd-run --wait --collect --property=SyslogIdentifier=os-patch \
            --setenv=DEBIAN_FRONTEND=noninteractive "$@"
        }
        refuse() { echo "$1" >&2; exit 1; }
        is_window_open() {
          [ "$(on_node timedatectl show --value --property=NTPSynchronized)" = yes ] || return 1
          hour=$(on_node env TZ="$zone" date +%-H)
          [ "$hour" -ge "$FROM_HOUR" ] && [ "$hour" -lt "$BEFORE_HOUR" ]
        }
        # A new site gets this Plan at any time of the day. The script waits instead of failing,
        # because the controller creates a failed Job again only when it restarts.
        wait_for_window() {
          zone=$(echo "$SITE_ZONE" | tr . /)
          on_node test -f "/usr/share/zoneinfo/$zone" || refuse "this node does not know the time zone $zone"
          is_window_open || echo "waiting until the clock is synchronized, and it is $FROM_HOUR:00 in $zone" >&2
          until is_window_open; do sleep 60; done
        }
        # With this file, the Pod after a reboot succeeds even if the window has closed since.
        patched="/var/lib/os-patch.$SYSTEM_UPGRADE_PLAN_LATEST_VERSION"
        if ! on_node test -e "$patched"; then
          wait_for_window
          # This completes an installation that a power cut has interrupted.
          as_unit dpkg --force-confdef --force-confold --configure -a
          # Without this option, apt succeeds although it cannot reach its repository.
          as_unit apt-get -o APT::Update::Error-Mode=any update
          as_unit apt-get -y -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confdef \
            -o Dpkg::Options::=--force-confold --with-new-pkgs upgrade
          on_node touch "$patched"
        fi
        if on_node test -e /run/reboot-required; then
          wait_for_window
          # The reboot ends this Pod. The Job's next Pod succeeds, which proves that the node is back.
          on_node systemctl reboot
          sleep 900
          exit 1
        fi
