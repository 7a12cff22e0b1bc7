name: Pull request

on: pull_request

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [style, lint, test, browser, terminal]
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests start and kill processes, which an init process must reap.
      options: --init
    timeout-minutes: 60
    steps:
      - name: Install the prerequisites of the actions
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.stage == 'lint'
        with:
          init-shell: none
      - name: Run the stage
        run: git config --global --add safe.directory "$PWD" && .ci/run ${{ matrix.stage }}
