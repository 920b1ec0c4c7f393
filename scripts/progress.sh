#!/usr/bin/env bash
# progress.sh TEXT COMMAND... runs a command, and prints the text every 45 seconds until it has ended. Go compiles in silence.
set -euo pipefail
text=${1:?usage: progress.sh TEXT COMMAND...}
shift
tick() {
  local next=45
  while sleep 0.5 && kill -0 $$ 2>/dev/null; do
    [ "$SECONDS" -ge "$next" ] || continue
    echo "... $text ($SECONDS s)"
    next=$((SECONDS + 45))
  done
}
(tick >&2 &)
# The command replaces this shell, so that it gets the signals.
exec "$@"
