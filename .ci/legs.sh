# For `run` and `release`. A leg is a named list of commands. A failure in one leg stops no other.
export SKERRY_MOSQUITTO=1 SKERRY_NGINX=1 SKERRY_HAPROXY=1 SKERRY_PROMETHEUS=1 SKERRY_POSTGRES=1
export SKERRY_RABBITMQ=${SKERRY_CACHE:-$HOME/.cache/skerry}/rabbitmq-4.2.5

declare -A commands
names=() defaults=() chosen=() lanes=()
results=$(mktemp -d)
trap 'kill -- "${lanes[@]/#/-}" 2>/dev/null || true; rm -rf "$results"' EXIT

minutes() { printf '%d min %02d s' $(($1 / 60)) $(($1 % 60)); }
is_chosen() { [[ " ${chosen[*]} " = *" $1 "* ]]; }

# leg NAME COMMAND...: defines a leg.
leg() {
  names+=("$1")
  commands[$1]=$(printf '%s\n' "${@:2}")
}

# choose LEG...: reads the arguments of the script. Without any, it chooses the legs in `defaults`,
# or all legs if the script has set none.
choose() {
  local name
  [ ${#defaults[@]} -gt 0 ] || defaults=("${names[@]}")
  for name in "$@"; do
    [[ " ${names[*]} " != *" $name "* ]] || continue
    [[ $name = --help || $name = -h ]] || echo "There is no leg $name." >&2
    echo "usage: $0 [LEG...]"
    echo "legs: ${names[*]}"
    [ "${defaults[*]}" = "${names[*]}" ] || echo "default: ${defaults[*]}"
    [[ $name = --help || $name = -h ]] && exit 0 || exit 2
  done
  if [ $# = 0 ]; then chosen=("${defaults[@]}"); else chosen=("$@"); fi
}

# prepare LEG...: installs what the chosen legs need, and builds the programs. The legs that are
# named here need only the npm packages.
prepare() {
  local name
  if [[ ${chosen[*]} = "${defaults[*]}" || package-lock.json -nt node_modules/.package-lock.json ]]; then
    npm ci --no-audit --no-fund
  fi
  PATH=$PWD/node_modules/.bin:$PATH
  for name in "${chosen[@]}"; do
    [[ " $* " != *" $name "* ]] || continue
    .ci/install.sh
    node build.ts
    break
  done
  echo "== prepared: $(minutes $SECONDS)"
}

# Runs all commands of a leg, and prints their output as it comes, after the name of the leg.
run_leg() {
  local name=$1 log=$results/$1.log start=$SECONDS verdict=passed command id began
  echo "== started $name at $(date +%T)"
  while read -r command; do
    echo "[$name] \$ $command"
    # A server that a failed test has left behind would keep a pipe open, so the output is a file.
    : >"$log"
    began=$SECONDS
    bash -c "$command" </dev/null &>>"$log" &
    id=$!
    tail -n +1 -f -s 0.2 --pid=$id "$log" | sed -u "s/^/[$name] /"
    # The test runners end with their slowest files, but a leg may also have several commands.
    [ "$command" = "${commands[$name]}" ] || echo "[$name] This command took $(minutes $((SECONDS - began)))."
    wait $id && continue
    verdict=FAILED
    echo "== FAILED in $name: $command"
    tail -n 60 "$log" >>"$results/$name.failures"
  done <<<"${commands[$name]}"
  echo "== $verdict $name: $(minutes $((SECONDS - start)))" | tee "$results/$name"
}

# side_by_side "LEG..."...: each argument is a list of legs that run one after the other.
side_by_side() {
  local lane name
  for lane in "$@"; do
    # In a process group of its own, so that Ctrl-C can end all of its processes.
    set -m
    (for name in $lane; do ! is_chosen "$name" || run_leg "$name"; done) &
    lanes+=($!)
    set +m
  done
  wait "${lanes[@]}" || true
  lanes=()
}

# Repeats the end of each failed command, lists all legs, and fails unless all have passed.
summary() {
  local name code=0
  for name in "${chosen[@]}"; do
    [ ! -f "$results/$name.failures" ] || { echo; sed "s/^/[$name] /" "$results/$name.failures"; }
  done
  echo
  for name in "${chosen[@]}"; do
    cat "$results/$name" 2>/dev/null || echo "== FAILED $name: it did not run to its end"
    grep -qs '^== passed' "$results/$name" || code=1
  done
  echo "== in all: $(minutes $SECONDS)"
  return $code
}
