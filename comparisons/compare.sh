#!/usr/bin/env bash
# Runs `heardof check`, Stateright and TLC on equal models. docs/book/src/speed.md has the results.
set -euo pipefail

usage() {
    cat <<END
Usage: $0 [--only TOOL] [--model MODEL] HEARDOF [TLA2TOOLS_JAR]

Runs each tool with one thread, and prints its states, its CPU time (user and
system) and its peak resident memory. It fails if a tool reports an error, or
counts other states without a reduction than the others do.

TOOL is check, check-no-reduction, stateright or tlc. MODEL is Redlock, Raft,
LastVoting or ReplicatedLog. TLC runs only if its jar file is given. The script
needs GNU time, cargo for Stateright, and Java for TLC.

Example: $0 --only check target/release/heardof
END
}

fail() {
    echo "error: $*" >&2
    exit 1
}

only=
case ${1-} in
-h | --help) usage && exit ;;
--only)
    [[ ${2-} =~ ^(check|check-no-reduction|stateright|tlc)$ ]] || { usage >&2 && exit 2; }
    only=$2
    shift 2
    ;;
esac
only_model=
if [[ ${1-} == --model ]]; then
    [[ ${2-} =~ ^(Redlock|Raft|LastVoting|ReplicatedLog)$ ]] || { usage >&2 && exit 2; }
    only_model=$2
    shift 2
fi
(($# == 1 || $# == 2)) || { usage >&2 && exit 2; }

heardof=$(type -P "$1") || fail "$1 is not a program"
heardof=$(realpath "$heardof")
gnu_time=$(type -P time) || fail "GNU time is not installed"
jar=
if (($# == 2)); then
    [[ -f $2 ]] || fail "$2 is not a file"
    jar=$(realpath "$2")
elif [[ $only == tlc ]]; then
    fail "--only tlc needs TLC's jar file"
elif [[ -z $only ]]; then
    echo "note: TLC is not run, because no jar file was given" >&2
fi

is_selected() { [[ -z $only || $only == "$1" ]]; }

here=$(realpath "$(dirname "$0")")
target=$(realpath -m "${CARGO_TARGET_DIR:-$here/stateright/target}")
if is_selected stateright; then
    cargo build --quiet --release --locked --manifest-path "$here/stateright/Cargo.toml" \
        --target-dir "$target"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here"/tlc/*.{tla,rs} "$here"/../{algorithms/src/raft.rs,testdata/suite/redlock.rs} "$work"
cd "$work"

# model MODULE FILE PROCESSES PHASES VALUES STATES
# Selects the model for the runs that follow. Every tool must count STATES without symmetry.
model() { module=$1 file=$2 n=$3 phases=$4 values=$5 expected=$6; }

# measure LABEL symmetry|exact PATTERN COMMAND..
# Runs the command and prints its row. The group in PATTERN matches the number of states.
measure() {
    local label=$1 counting=$2 pattern=$3
    shift 3
    [[ -z $only_model || $only_model == "$module" ]] || return 0
    "$gnu_time" -o usage -f '%U %S %M' "$@" >output 2>&1 || fail "$label: $(cat output)"
    [[ $(<output) =~ $pattern ]] || fail "$label printed no result: $(cat output)"

    local states=${BASH_REMATCH[1]} cost
    cost=$(awk '{ printf "%.2f s | %.0f MB", $1 + $2, $3 * 1024 / 1e6 }' usage)
    echo "| $module | $n | $phases | $label | $states | $cost |"
    [[ $counting == symmetry || $states == "$expected" ]] ||
        fail "$label counts $states states instead of $expected"
}

check() {
    local pattern='"states": *([0-9]+)'
    local command=("$heardof" check "$file" -n "$n" --phases "$phases" --values "$values"
        --threads 1 --json "$@")
    if is_selected check; then
        measure "check" symmetry "$pattern" "${command[@]}"
    fi
    if is_selected check-no-reduction; then
        measure "check --no-reduction" exact "$pattern" "${command[@]}" --no-reduction
    fi
}

# The same without the run that has no reduction.
reduced() {
    is_selected check || return 0
    only=check check "$@"
}

# A check that runs on decision diagrams, which count all states.
diagrams() {
    is_selected check || return 0
    measure check exact '"states": *([0-9]+)' \
        "$heardof" check "$file" --phases "$phases" --threads 1 --json "$@"
}

# stateright symmetry|exact [FLAG..]
stateright() {
    is_selected stateright || return 0
    local command=("$target/release/${module,,}-stateright" "$phases")
    [[ $module != Raft ]] || command+=("$values")
    measure "Stateright${2:+ ${*:2}}" "$1" 'holds: ([0-9]+) states' "${command[@]}" "${@:2}"
}

# tlc symmetry|exact
tlc() {
    is_selected tlc && [[ -n $jar ]] || return 0
    local label=TLC
    echo "INIT Init NEXT Next INVARIANT Invariants" >model.cfg
    [[ $module == Redlock ]] || echo "PROPERTY Steps" >>model.cfg
    echo "CONSTANTS Phases = $phases" >>model.cfg
    if [[ $module == Raft ]]; then
        echo "Values = $values" >>model.cfg
    elif [[ $module != Redlock ]]; then
        echo "p0 = p0 p1 = p1 p2 = p2 Processes = {$(seq -s , -f 'p%g' 0 $((n - 1)))}" >>model.cfg
    fi
    if [[ $1 == symmetry ]]; then
        label="TLC with symmetry"
        echo "SYMMETRY Symmetry" >>model.cfg
    fi

    # Without a limit, the JVM sizes its heap by the machine's memory and not by the model.
    measure "$label" "$1" 'No error has been found.* states generated, ([0-9]+) distinct' \
        java -XX:+UseParallelGC -Xmx512m -Djava.io.tmpdir="$work" -cp "$jar" tlc2.TLC \
        -workers 1 -deadlock -config model.cfg "$module"
}

echo "| model | n | phases | tool | states | CPU time | peak memory |"
echo "|---|---|---|---|---|---|---|"

model Redlock redlock.rs 5 5 1 637171
diagrams --roles Server=3,Client=2
stateright exact
stateright symmetry --symmetry
tlc exact

model Redlock redlock.rs 5 8 1 36084409
diagrams --roles Server=3,Client=2
stateright exact
stateright symmetry --symmetry

model Raft raft.rs 3 5 1 183269
check --no-liveness
stateright exact
stateright symmetry --symmetry
stateright exact --assignments
tlc exact

# TLC, and Stateright with one action for each assignment, would take minutes here.
model Raft raft.rs 3 7 1 1916411
check --no-liveness
stateright exact
stateright symmetry --symmetry
stateright symmetry --reset --symmetry

# Without a reduction, `check` would take minutes here.
model Raft raft.rs 3 8 1 0
reduced --no-liveness
stateright symmetry --symmetry
stateright symmetry --reset --symmetry

model LastVoting last_voting.rs 3 2 2 11214
check
tlc exact

model LastVoting last_voting.rs 4 2 2 95354
check
stateright exact
tlc exact
tlc symmetry

model LastVoting last_voting.rs 4 5 2 0
reduced
stateright symmetry --symmetry

model ReplicatedLog replicated_log.rs 4 2 2 27840
check
tlc exact
tlc symmetry
