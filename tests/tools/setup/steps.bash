# shellcheck shell=bash
# For the tests that follow the printed steps of `varve cluster`. It comes after expect.bash.
printed=

# A temporary directory may be small, or on a disk that other tests keep busy.
varve() {
  [ "$1" = doctor ] || { command varve "$@"; return; }
  command varve "$@" >doctor.out && return
  cat doctor.out
  grep -q '^problem' doctor.out && ! grep '^problem' doctor.out | grep -qv ' sync \| space '
}

# follow WORD...: runs `varve cluster WORD...`, and then each step that it prints.
follow() {
  local lines line
  varve cluster "$@" >steps
  mapfile -t lines <steps
  for line in "${lines[@]}"; do
    eval "$line" >>steps.log 2>&1 || fail "this step of '$*' failed: $line" "$(tail -n 40 ./*.log)"
  done
}

# writes_and_reads [OPTION...]
writes_and_reads() {
  count=$((${count:-0} + 1))
  expect 0 '*' varve submit "$@" --timeout 1m "{\"put\":{\"key\":\"n\",\"value\":\"$count\"}}"
  expect 0 "txid * $count" varve query "$@" --timeout 1m '{"get":"n"}'
}

# Prints the host of the replica that leads.
leader() {
  expect 0 '*' varve ha wait-active --timeout 1m
  echo "${printed%% *}"
}
