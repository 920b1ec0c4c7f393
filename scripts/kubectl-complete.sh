#!/usr/bin/env bash
# `make plugin` installs this as kubectl_complete-shepherd, which kubectl asks to complete `kubectl shepherd`.
set -euo pipefail
exec kubectl-shepherd __complete "$@"
