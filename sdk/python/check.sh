#!/bin/sh
# Checks the Python code: check.sh VENV_DIR [lint] [types] [test] [quick]   (default: the first three)
# `quick` is `test` without the tests that are marked `slow`.
#
# Creates the virtual environment if needed. Tests against a real node use $GANGLION, or
# `ganglion` on PATH; with GANGLION_TEST_BINARY=required they fail instead of being skipped.
set -eu

[ $# -ge 1 ] || { echo "usage: $0 VENV_DIR [lint] [types] [test] [quick]" >&2; exit 2; }
sdk=$(cd "$(dirname "$0")" && pwd)
[ -x "$1/bin/python" ] || python3 -m venv "$1"
bin=$(cd "$1/bin" && pwd)
shift
[ $# -ge 1 ] || set -- lint types test

# Only the dependencies are installed, so that an SDK wheel in this environment stays as it is.
if ! cmp -s "$sdk/requirements-dev.txt" "$bin/../ganglion-requirements-dev.txt"; then
  "$bin/python" -m pip install --quiet --disable-pip-version-check -r "$sdk/requirements-dev.txt"
  cp "$sdk/requirements-dev.txt" "$bin/../ganglion-requirements-dev.txt"
fi

for step; do
  case $step in
    lint) (cd "$sdk/../.." && "$bin/ruff" check . && "$bin/ruff" format --check sdk/python node/template) ;;
    types)
      (cd "$sdk" && "$bin/mypy" --strict ganglion_sdk hatch_metadata.py ganglion-node/hatch_build.py)
      # The templates share file names, so each is a program of its own. That of neurons needs Bittensor.
      for template in task competition episodes chat; do
        (cd "$sdk" && "$bin/mypy" --strict "../../node/template/$template")
      done
      (cd "$sdk" && "$bin/mypy" --strict --config-file ../../.ci/mypy.ini ../../node/template/gpu)
      (cd "$sdk/ganglion-bittensor" && MYPYPATH=.. "$bin/mypy" --strict --package ganglion_bittensor --module _ganglion_hook)
      ;;
    test) "$bin/python" -m pytest -q "$sdk/tests" ;;
    quick) "$bin/python" -m pytest -q -m "not slow" "$sdk/tests" ;;
    *) echo "unknown step $step: expected lint, types, test or quick" >&2; exit 2 ;;
  esac
done
