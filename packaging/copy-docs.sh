#!/usr/bin/env bash
# Copies the user manual and the default settings to a directory. Links to files that are not copied are replaced with plain text.
#
# usage: packaging/copy-docs.sh DIR [--no-images]
set -euo pipefail

source=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
target=${1:?usage: copy-docs.sh DIR [--no-images]}
excluded=(-path ./dev)
# shellcheck disable=SC2016 # The backticks are Markdown.
edits=(
    -e 's,\]\(\.\./hocon/\),](./),g'
    -e 's,\]\(\.\./\.\./hocon/,](../,g'
    -e 's,\[([^]]+)\]\((\.\./)?(dev/[^)#]+)[^)]*\),\1 in `docs/\3` of the source repository,g'
    -e 's,\[[^]]+\]\(\.\./\.\./(packaging/[^)]+)\),`\1` in the source repository,g'
)
if [[ ${2-} == --no-images ]]; then
    excluded+=(-o -path ./images)
    edits+=(-e '/^!\[.*\]\((\.\.\/)?images\//d')
fi

while read -r file; do
    install -D -m 0644 "$source/docs/$file" "$target/$file"
done < <(cd "$source/docs" && find . \( "${excluded[@]}" \) -prune -o -type f -print)
install -m 0644 "$source"/hocon/*.conf "$target"
sed -i '/^## Development$/,$d' "$target/README.md"
find "$target" -name '*.md' -exec sed -i -E "${edits[@]}" {} +
