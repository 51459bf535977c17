# shellcheck shell=bash
# For the tests that type commands: a working directory, and expect(). $1 has the programs.
set -euo pipefail
PATH=$(realpath "$1"):$PATH
unset "${!VARVE_TLS_@}" VARVE_JOURNAL VARVE_PROFILE
work=$(realpath "$(mktemp -d)")
end_work() {
  local pid
  for pid in $(jobs -p); do kill -9 "$pid" 2>/dev/null || true; done
  wait 2>/dev/null
  rm -rf "$work"
}
trap end_work EXIT
cd "$work"

fail() { printf '%s\n' "$@" >&2; exit 1; }

# expect STATUS PATTERN COMMAND...: the pattern matches all that the command prints, which is left
# in $printed.
expect() {
  local status=0
  printed=$("${@:3}" 2>&1 </dev/null) || status=$?
  # shellcheck disable=SC2053 # they are patterns
  [[ $status == $1 && $printed == $2 ]] ||
    fail "${*:3}" "ended with $status and printed" "$printed" "expected $1 and" "$2"
}

# eventually STATUS PATTERN COMMAND...: the same, within two minutes.
eventually() {
  local end=$((SECONDS + 120))
  while ((SECONDS < end)); do
    if (expect "$@") 2>/dev/null; then return; fi
    sleep 0.2
  done
  expect "$@"
}
