# shellcheck shell=bash
# Keeps what `.ci/run --failed` needs between runs. A stage is pending from the moment that it is selected until it passes, so a run that
# is stopped or killed leaves its remaining stages pending.

state=artifacts/ci

list_pending_stages() {
  if [[ -d $state/pending ]]; then ls "$state/pending"; fi
}

mark_pending() {
  mkdir -p "$state/pending" "$state/failed-tests"
  touch "$state/pending/$1"
}

mark_passed() {
  rm "$state/pending/$1"
}

# forget_failed_tests STAGE: a list of failed tests is named after all the stages that ran together.
forget_failed_tests() {
  rm -f "$state"/failed-tests/*"$1"*
}

# save_failed_tests OUTPUT FILE: saves the names only if every other test has passed. Otherwise, the whole stage must be rerun.
save_failed_tests() {
  local started finished failed skipped names
  started=$(grep -c '^Test run for ' "$1" || true)
  finished=$(grep -cE '^(Passed!|Failed!|No test matches) ' "$1" || true)
  read -r _ failed skipped < <(sum_test_results "$1")
  mapfile -t names < <(list_failed_tests "$1")
  if ((started != finished || skipped > 0 || failed != ${#names[@]})) || grep -qE 'Test Run Aborted|Cleanup Failure' "$1"; then
    return 0
  fi
  # The names must fit into one command-line argument.
  if ((failed > 0 && failed <= 200)); then printf '%s\n' "${names[@]}" | sort -u >"$2"; fi
}

# get_rerun_filter FILE COMMAND…: prints the filter for the tests in FILE. Prints nothing if one of them has been renamed or removed,
# because `dotnet test` would ignore it.
get_rerun_filter() {
  local filter existing
  [[ -f $1 ]] || return 0
  filter=$(sed 's/^/FullyQualifiedName=/' "$1" | paste -s -d '|')
  existing=$("${@:2}" --no-build --list-tests --filter "$filter" | sed -nE 's/^    ([[:alnum:]_.+]+).*/\1/p') || return 0
  if ! grep -qvxF -e "$existing" "$1"; then echo "$filter"; fi
}

hash_build_output() {
  find .ci/compile-ahead {Seed,NodeAgent,Tui}/bin/Release/net11.0 -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum
}

has_current_programs() {
  [[ -f $state/programs/hash && $(<"$state/programs/hash") == "$(hash_build_output)" ]]
}

# save_programs DIR
save_programs() {
  rm -rf "$state/programs" && mkdir "$state/programs" && cp -a "$1"/{Seed,NodeAgent,Tui} "$state/programs/" &&
    hash_build_output >"$state/programs/hash"
}

# restore_programs DIR: tests run the programs under other accounts, which may be unable to read the clone.
restore_programs() {
  cp -a "$state/programs" "$1"
}
