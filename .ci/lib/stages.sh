# shellcheck shell=bash
# The stages of .ci/run. Most run in a subshell, so they pass results to later stages only through files in $scratch.

read -ra test_command < <(grep -m 1 '^dotnet test' README.md)

stage_tools() {
  check 'Debian packages' install_tools
  check 'Kubernetes API server' install_kubernetes
  check 'OpenID Connect provider' install_oidc_provider
}

stage_lint() {
  check 'scripts: ESLint, tsc, ruff, mypy, ShellCheck, actionlint' .ci/lint-scripts
  check 'C# formatting' dotnet format whitespace . --folder --verify-no-changes
}

stage_build() {
  check 'build (Release)' dotnet build -c Release -p:RunAnalyzersDuringBuild=true --nologo -v q
}

stage_test() {
  # A different value of RunAnalyzersDuringBuild would cause a second build.
  run_tests "${test_command[*]}, without optional tools" \
    env -u DOTNET_TieredPGO -u DOTNET_TC_CallCountThreshold -u DOTNET_EnableWriteXorExecute \
    RunAnalyzersDuringBuild=true PATH="$(create_plain_path)" "${test_command[@]}"
}

stage_programs() {
  check 'programs, compiled ahead of time' .ci/compile-ahead "${scratch:?}/programs"
}

stage_browser() {
  check 'Chromium' install_programs chromium chromium-headless-shell
  run_tests 'the browser tests' "${test_command[@]}" --no-build tests/EndToEnd --filter Stage=Browser
}

stage_extended() {
  export MONITOR_TEST_LINTERS=installed MONITOR_TEST_RABBITMQ=/usr/lib/rabbitmq/bin
  export MONITOR_TEST_KUBERNETES=$scratch/kubernetes/bin MONITOR_TEST_OIDC=$scratch/oidc
  check 'PostgreSQL' start_postgres
  check 'mail server' start_mail_server
  check 'Postfix and Dovecot' start_postfix_server
  check 'IRC server' start_irc_server
  check 'an independent decoder reads the format in docs/dev/storage.md' python3 bench/read-block.py \
    tests/Messages.Tests/Fixtures/wire/sampleblock-v3-recording.bin --is tests/Messages.Tests/Fixtures/recording/node-10min.csv.gz
  run_tests 'the extended suite' "${test_command[@]}" --no-build --filter 'Suite=Extended&Stage!=Browser'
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
