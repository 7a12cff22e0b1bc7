#!/usr/bin/env bash
# Bytes per sample, cost of compaction and latencies of queries, on nodes made of a recording.
#
# usage: bench/history.sh REC.csv [NODES=50] [SECONDS=all of it]
# REC.csv: `bench/record-node.py REC.csv 7200` while the machine does different things.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/help.sh"
recording=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec dotnet run -c Release --project tests/Benchmarks -- history "$recording" "${@:2}"
