# shellcheck shell=bash
# Three journal nodes, and the replicas a, b and c of examples/ledger. Source tests/tools/expect.bash
# first.
ulimit -c 0
declare -A process number=([a]=1 [b]=2 [c]=3)
network=127.$(($$ % 250 + 1)).$(($$ / 250 % 250))
export VARVE_JOURNAL=quorum://$network.1:8485,$network.2:8485,$network.3:8485/books

stop() {
  [ -n "${process[$1]:-}" ] || return 0
  kill -9 "${process[$1]}" 2>/dev/null || true
  wait "${process[$1]}" 2>/dev/null || true
}
has_ended() { ! kill -0 "${process[$1]}" 2>/dev/null; }

# start_node NAME JOURNALNODE
start_node() {
  local host=$network.${number[$1]}
  stop "node_$1"
  : > "node_$1.log"
  "$2" --dir "$PWD/node_$1" --name "node_$1" --listen "$host:8485" --http "$host:8480" \
    --log-segment-bytes 1048576 --log-disk-reserve-bytes 0 2>> "node_$1.log" &
  process[node_$1]=$!
  eventually 0 '*' grep ready: "node_$1.log"
}

# try_start NAME LEDGER [ARBITER]: returns when the replica runs, or has ended.
try_start() {
  stop "$1"
  : > "$1.out"
  "$2" "$VARVE_JOURNAL" "images_$1" "$1" "${@:3}" >> "$1.out" 2>> "$1.log" &
  process[$1]=$!
  until [ -s "$1.out" ] || has_ended "$1"; do sleep 0.05; done
}
start() {
  try_start "$@"
  [ -s "$1.out" ] || fail "$1 does not start" "$(tail "$1.log")"
}

# balance_is AMOUNT: at each replica in turn.
balance_is() {
  local name
  for name in a b c; do
    eventually 0 '*' varve ha transfer --to "$name"
    expect 0 "txid * code 0 $1" varve submit '{"balance":"x"}'
  done
  ! grep 'state is not that of' ./?.log || fail "the replicas' states differ"
}
