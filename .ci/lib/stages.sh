# shellcheck shell=bash
# The stages of .ci/run. Most run in a subshell, so they pass results to later stages only through files in $scratch.

read -ra test_command < <(grep -m 1 '^dotnet test' README.md)

# A slow test may also have requirements, which then determine its stage. See tests/TestKit/ExtendedSuiteDiscoverer.cs.
declare -A test_filters=(
  [browser]='Stage=browser' [terminal]='Stage=terminal' [postgres]='Stage=postgres' [servers]='Stage=servers'
  [slow]='(Suite=Extended&Stage!=browser&Stage!=terminal&Stage!=postgres&Stage!=servers)'
)

# run_suite NAME FILTER COMMAND…: runs the tests that match FILTER, which may be empty. If the same stages have left a list of failed
# tests, only those run.
run_suite() {
  local name=$1 filter=$2 command=("${@:3}") output=${scratch:?}/${current_stage:?}.log arguments=() rerun_filter stage
  local failed_tests=${state:?}/failed-tests/$current_stage
  rerun_filter=$(get_rerun_filter "$failed_tests" "${command[@]}")
  if [[ -n $rerun_filter ]]; then
    name="the failed tests of $name"
    filter=$rerun_filter
  fi
  if [[ -n $filter ]]; then arguments=(--no-build --filter "$filter"); fi
  for stage in ${current_stage//,/ }; do forget_failed_tests "$stage"; done
  run_tests "$name" "$output" "${command[@]}" "${arguments[@]}"
  save_failed_tests "$output" "$failed_tests"
  label_failed_tests "$output" "${command[@]}"
}

# The Debug configuration keeps this build, which has no analyzers, apart from that of the build stage.
stage_style() {
  local formatting
  check 'C# formatting' dotnet format whitespace . --folder --verify-no-changes &
  formatting=$!
  run_tests 'line lengths, code style and documentation links' "$scratch/style.log" dotnet test tests/Style.Tests
  wait "$formatting"
}

stage_lint() {
  check 'scripts: ESLint, tsc, ruff, mypy, ShellCheck, actionlint' .ci/lint-scripts
}

# Installs the tools of the selected stages. If none of them has any, this stage was selected by name, and installs all tools.
stage_tools() {
  local stage users=()
  # shellcheck disable=SC2154 # Defined in tools.sh.
  for stage in "${!tools_by_stage[@]}"; do
    if is_selected "$stage"; then users+=("$stage"); fi
  done
  check 'Debian packages' install_tools "${users[@]}"
  if is_selected servers; then
    check 'Kubernetes API server' install_kubernetes
    check 'OpenID Connect provider' install_oidc_provider
  fi
}

stage_build() {
  check 'build (Release)' dotnet build -c Release -p:RunAnalyzersDuringBuild=true --nologo -v q
}

stage_test() {
  # A different value of RunAnalyzersDuringBuild would cause a second build.
  run_suite "${test_command[*]}, without optional tools" '' \
    env -u DOTNET_TieredPGO -u DOTNET_TC_CallCountThreshold -u DOTNET_EnableWriteXorExecute \
    RunAnalyzersDuringBuild=true PATH="$(create_plain_path)" "${test_command[@]}"
}

stage_programs() {
  if ${is_rerun:?} && has_current_programs; then
    check 'programs, reused from an earlier run' restore_programs "$scratch/programs"
  else
    check 'programs, compiled ahead of time' compile_programs
  fi
}

compile_programs() {
  .ci/compile-ahead "$scratch/programs" && save_programs "$scratch/programs"
}

stage_browser() {
  run_suite 'the browser suite' "${test_filters[browser]}" "${test_command[@]}" tests/EndToEnd
}

# run_extended_tests STAGE…: the stages share one test run, so that their waits overlap and the tests are discovered only once.
run_extended_tests() {
  local stage filter=''
  for stage; do filter+="|${test_filters[$stage]}"; done
  if is_selected postgres; then check 'PostgreSQL' start_postgres; fi
  if is_selected servers; then
    export MONITOR_TEST_LINTERS=installed MONITOR_TEST_RABBITMQ=/usr/lib/rabbitmq/bin
    export MONITOR_TEST_KUBERNETES=$scratch/kubernetes/bin MONITOR_TEST_OIDC=$scratch/oidc
    check 'mail server' start_mail_server
    check 'Postfix and Dovecot' start_postfix_server
    check 'IRC server' start_irc_server
  fi
  run_suite "the extended suite ($*)" "${filter#|}" "${test_command[@]}"
}

stage_packages() {
  check "the agent's package: built, installed, purged" test_agent_package
  check 'the install command: errors, installation, upgrade, reboot' test_install_command
}

# Skips the native build, which takes too long, but keeps ReadyToRun. Without it, each of the agent's 200 starts would take seconds.
test_agent_package() {
  packaging/build.sh --arch "$(dpkg --print-architecture)" --only agent --programs "$scratch/published" --out "$scratch/packages" \
    -- -p:NativeCompiler= &&
    .ci/install-package "$scratch"/packages/*.deb
}

# Packages the seed of the programs stage with the agent of test_agent_package, so that nothing is compiled again.
test_install_command() {
  local arch
  arch=$(dpkg --print-architecture)
  cp -r "$scratch/programs/Seed" "$scratch/published/$arch/" &&
    DPKG_DEB_COMPRESSOR_TYPE=none packaging/build.sh --arch "$arch" --only seed --programs "$scratch/published" --out "$scratch/packages" &&
    BASE=/ PACKAGES=$scratch/packages tests/install-command.sh
}

stage_windows() {
  check 'the installers for Windows' build_windows_installers
  check 'the agent on Windows: measures, joins, misses no second, upgraded, removed' .ci/agent-on-windows "$scratch/windows"
  check 'the seed on Windows: agents, notification, dashboard, upgrade, backups, removal' .ci/seed-on-windows "$scratch/windows"
}

# Reuses the assemblies of the build stage and the Linux agent of the programs stage, so that nothing is compiled again.
build_windows_installers() {
  local arch
  arch=$(dpkg --print-architecture)
  mkdir -p "$scratch/windows-programs/$arch" &&
    cp -r "$scratch/programs/NodeAgent" "$scratch/windows-programs/$arch/" &&
    packaging/build.sh --only windows --only windows-seed --arch "$arch" --programs "$scratch/windows-programs" --out "$scratch/windows" \
      -- -p:PublishReadyToRun=false "-p:CompiledAssemblies=$PWD/Seed/bin/Release/net11.0"
}

# The timeout allows for 20 starts of the seed on a busy machine. See docs/reference/reliability.md.
stage_faults() {
  check 'an independent decoder reads the format in docs/dev/storage.md' python3 bench/read-block.py \
    tests/Messages.Tests/Fixtures/wire/sampleblock-v3-recording.bin --is tests/Messages.Tests/Fixtures/recording/node-10min.csv.gz
  check 'kills, a full disk and a locked database' timeout 900 python3 bench/faults/run.py short --built Release
  check 'an overloaded seed' timeout 900 python3 bench/faults/overload.py --quick --built Release
}

# See docs/reference/reliability.md.
stage_failover() {
  local scenario=(timeout 600 python3 bench/faults/supervisor.py --quick --built Release --topology) standby
  check 'a crash and a stall with a standby seed' "${scenario[@]}" standby &
  standby=$!
  check 'a crash and a stall with a shared database' "${scenario[@]}" shared
  wait "$standby"
}
