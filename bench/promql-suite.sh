#!/usr/bin/env bash
# Runs every .test file in a folder against the PromQL engine, and ends with "N passed, N failed, N skipped".
#
# usage: bench/promql-suite.sh DIR
# DIR: scripts in the format of promql/promqltest/testdata in the Prometheus repository.
set -euo pipefail
# shellcheck source=bench/help.sh
source "$(dirname "${BASH_SOURCE[0]}")/help.sh"
folder=$(realpath -e "${1:?usage: bench/promql-suite.sh DIR}")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec dotnet run -c Release --project tests/Benchmarks -- promql-suite "$folder"
