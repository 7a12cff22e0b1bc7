# shellcheck shell=bash
# Prints the header comment of the script that sources this file and exits, if its first argument asks for help.
if [[ ${1:-} == -h || ${1:-} == --help ]]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 0
fi
