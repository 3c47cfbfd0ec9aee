#!/bin/sh
# Stands in for the script of the image rancher/klipper-helm, around the real helm. The controller
# passes `delete`, or `install` with flags.
set -eu
export HOME=/home/klipper-helm
action=$1
shift
# A Job that is replaced lets Helm finish.
trap "" INT TERM
run() { helm "$@" --namespace "$TARGET_NAMESPACE"; }

if [ -f "/chart/$NAME.tgz.base64" ]; then
  CHART=/tmp/chart.tgz
  base64 -d "/chart/$NAME.tgz.base64" >$CHART
fi
release=$(run status "$NAME" 2>/dev/null) || release=
status=$(echo "$release" | sed -n 's/^STATUS: //p')
revision=$(echo "$release" | sed -n 's/^REVISION: //p')
# So the second attempt of a failed upgrade succeeds, and the controller starts another Job.
[ -z "$revision" ] || [ "$revision" = "$EXPECTED_RELEASE_REVISION" ] || exit 0
if [ "$action" = delete ]; then
  [ -z "$revision" ] || run uninstall "$NAME" --wait
  exit
fi

for file in /config/*.yaml; do [ ! -f "$file" ] || set -- "$@" --values "$file"; done
set -- "$NAME" "$CHART" "$@" --labels "helmcharts.helm.cattle.io/configHash=$CONFIG_HASH"
case $status/$FAILURE_POLICY in
/*) run install "$@" ;;
deployed/*) run upgrade "$@" ;;
*/retry) run upgrade "$@" || true ;;
*/reinstall) run uninstall "$NAME" --wait && run install "$@" ;;
*) echo "the release is $status, and waits for a person" && exit 1 ;;
esac
