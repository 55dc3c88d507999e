#!/usr/bin/env bash
# Runs TLC and `heardof check` on equal models, with one thread each, and prints states and CPU seconds (user + system).
# Fails if a tool reports an error, or if the numbers of states without symmetry differ.
set -euo pipefail

if (($# != 2)); then
    echo "usage: $0 TLA2TOOLS_JAR HEARDOF" >&2
    exit 2
fi
jar=$(realpath "$1")
heardof=$(realpath "$(command -v "$2")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$(dirname "$0")"/*.{tla,rs} "$work"
cd "$work"

# Runs a command with its output in the file `output`, and sets `seconds`.
measure() {
    local TIMEFORMAT='%U %S'
    { time "$@" >output 2>&1; } 2>times || { cat output >&2 && exit 1; }
    seconds=$(awk '{ printf "%.2f", $1 + $2 }' times)
}

# compare MODULE FILE PROCESSES PHASES SYMMETRY
compare() {
    local module=$1 file=$2 n=$3 phases=$4 symmetry=$5 flags=()
    {
        echo "INIT Init NEXT Next INVARIANT Invariants PROPERTY Steps"
        echo "CONSTANTS p0 = p0 p1 = p1 p2 = p2 Phases = $phases Processes = {$(seq -s , -f 'p%g' 0 $((n - 1)))}"
    } >model.cfg
    if [[ $symmetry == yes ]]; then echo "SYMMETRY Symmetry" >>model.cfg; else flags=(--no-reduction); fi

    measure java -XX:+UseParallelGC -cp "$jar" tlc2.TLC -workers 1 -deadlock -config model.cfg "$module"
    grep -q 'No error has been found' output || { cat output >&2 && exit 1; }
    local tlc_seconds=$seconds tlc_states states
    tlc_states=$(sed -n 's/^[0-9]* states generated, \([0-9]*\) distinct.*/\1/p' output)

    measure "$heardof" check "$file" -n "$n" --phases "$phases" --threads 1 --json "${flags[@]}"
    states=$(grep -o '"states": *[0-9]*' output | head -n 1 | tr -dc 0-9)

    echo "| $module | $n | $phases | $symmetry | $tlc_states | $states | $tlc_seconds | $seconds |"
    [[ $symmetry == yes || $tlc_states == "$states" ]] || { echo "the numbers of states differ" >&2 && exit 1; }
}

echo "| model | n | phases | symmetry | TLC states | check states | TLC s | check s |"
compare LastVoting last_voting.rs 3 2 no
compare LastVoting last_voting.rs 4 2 no
compare LastVoting last_voting.rs 4 2 yes
compare ReplicatedLog replicated_log.rs 4 2 no
compare ReplicatedLog replicated_log.rs 4 2 yes
