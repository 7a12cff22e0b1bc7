# shellcheck shell=bash
# Runs checks and reports their results. Stages run concurrently, so the results are collected in files in $scratch.

lanes=()

start_report() {
  touch "${scratch:?}"/{counts,failures,labels,times}
}

# Prints its input without interleaving it with the output of another stage.
print_atomically() {
  { flock 9; cat; } 9>>"$scratch/counts"
}

# count PASSED FAILED
count() {
  echo "$1 $2 ${current_stage:-none}" >>"$scratch/counts"
}

record_failure() {
  count 0 1
  echo "$1" >>"$scratch/failures"
}

# has_failed [STAGE]: without an argument, any stage counts.
has_failed() {
  grep -qE "^[0-9]+ [1-9][0-9]* ${1:-.*}\$" "$scratch/counts"
}

format_time() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# time_stage NAME COMMAND…
time_stage() {
  local current_stage=$1 began=$SECONDS result=ok
  "${@:2}"
  if has_failed "$current_stage"; then result=FAIL; fi
  printf '%-5s stage %-9s %6s\n' "$result" "$current_stage" "$(format_time $((SECONDS - began)))" |
    tee -a "$scratch/times" | print_atomically
}

# run_lanes LANE…: runs the lanes concurrently, passing each list of stages to the caller's run_stages. Each lane has its own process
# group so that it can be terminated with its child processes.
run_lanes() {
  local lane process
  set -m
  for lane; do
    # shellcheck disable=SC2086 # Word splitting is intended.
    run_stages $lane </dev/null &
    lanes+=($!)
  done
  set +m
  for process in "${lanes[@]}"; do
    wait "$process" || record_failure 'a stage ended unexpectedly'
  done
  lanes=()
}

end_lanes() {
  local process
  for process in "${lanes[@]}"; do kill -- "-$process" 2>/dev/null || true; done
}

# check NAME COMMAND…: shows the output only if the command fails.
check() {
  local name=$1 began=$SECONDS output
  shift
  output=$(mktemp -p "$scratch")
  if "$@" >"$output" 2>&1; then
    count 1 0
    print_atomically <<<"ok    $name ($((SECONDS - began)) s)"
  else
    record_failure "FAIL  $name"
    { echo "FAIL  $name ($((SECONDS - began)) s): $*"; tail -n 60 "$output"; } | print_atomically
  fi
}

# sum_test_results OUTPUT: prints the numbers of passed, failed and skipped tests.
sum_test_results() {
  sed -nE 's/.*(Passed!|Failed!|Skipped!) +- Failed: +([0-9]+), Passed: +([0-9]+), Skipped: +([0-9]+),.*/\2 \3 \4/p' "$1" |
    awk '{ f += $1; p += $2; s += $3 } END { print p + 0, f + 0, s + 0 }'
}

# list_failed_tests OUTPUT: prints the name of a theory once for each failed case.
list_failed_tests() {
  sed -nE 's/^  Failed ([[:alnum:]_.+]+).*/\1/p' "$1"
}

# run_tests NAME OUTPUT COMMAND…: adds up the results of `dotnet test`. Skipped tests and a run without results count as failures.
run_tests() {
  local name=$1 output=$2 code=0 began=$SECONDS passed failed skipped
  shift 2
  "$@" >"$output" 2>&1 || code=$?
  read -r passed failed skipped < <(sum_test_results "$output")
  failed=$((failed + skipped))
  if ((failed == 0 && (code != 0 || passed == 0))); then failed=1; fi
  count "$passed" "$failed"
  local summary="$name: $passed passed, $failed failed, $skipped skipped ($((SECONDS - began)) s)"
  if ((failed == 0)); then
    { echo "ok    $summary"; sed -nE 's/^Passed! .*Duration: (.*) - (.*)\.dll.*/        \2: \1/p' "$output"; } | print_atomically
  else
    { echo "FAIL  $summary"; grep -vE '^\s*(Passed |\[xUnit\.net )' "$output" | tail -n 150 || true; } | print_atomically
    grep -A 4 '^  Failed ' "$output" | grep -vE '^(--| +(Error Message|Stack Trace):)' >>"$scratch/failures" || true
    # The failure of an end-to-end test includes the logs of its programs, whose last warnings usually name the cause.
    grep -E '[0-9]Z (WARN|ERROR) ' "$output" | tail -n 8 >>"$scratch/failures" || true
  fi
}

# label_failed_tests OUTPUT COMMAND…: reruns each failed test alone to show whether it is flaky or broken. The result of the stage does not
# change. Only the first five tests are rerun, because each can wait for several minutes. All cases of a theory are rerun together.
label_failed_tests() {
  local output=$1 test label rerun command=("${@:2}")
  rerun=$(mktemp -p "$scratch")
  while read -r test; do
    label=BROKEN
    if "${command[@]}" --no-build --filter "FullyQualifiedName=$test" </dev/null >"$rerun" 2>&1; then
      label=FLAKY
      grep -q '^Passed!' "$rerun" || label='NOT RERUN'
    fi
    echo "$label: $test" | tee -a "$scratch/labels" | print_atomically
  done < <(list_failed_tests "$output" | sort -u | head -n 5)
}

# Repeats the times and failures at the end, which is the part of a long log that people see. Fails if any check has failed.
finish() {
  echo
  cat "$scratch/times"
  printf '      total           %6s\n' "$(format_time $SECONDS)"
  head -n 24 "$scratch/failures" | cut -c 1-200
  cat "$scratch/labels"
  awk '{ p += $1; f += $2 } END { print p + 0 " passed, " f + 0 " failed"; exit (f > 0) }' "$scratch/counts"
}
