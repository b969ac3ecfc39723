#!/usr/bin/env bash
# Builds the engine with cargo, unless a clone on this machine has built the same files with the same toolchain.
# usage, in engine/: ../cmake/engine.sh CARGO library FILE      copies the static library to FILE
#                    ../cmake/engine.sh CARGO test              runs the unit tests
set -euo pipefail
# shellcheck source=tools/cache.sh
source "$(dirname "$0")/../tools/cache.sh"
cargo=$1

inputs() {
  "$cargo" --version --verbose
  "${RUSTC:-rustc}" --version --verbose || true  # Cargo may have one that is not on the PATH.
  env | grep --extended-regexp '^(RUSTFLAGS|RUSTC|CARGO_(BUILD|ENCODED|PROFILE|TARGET))' | grep --invert-match '^CARGO_TARGET_DIR=' | sort || true
  cat "${CARGO_HOME:-${HOME:-}/.cargo}"/config{,.toml} 2>/dev/null || true
  find . -path ./target -prune -o -type f ! -name '*.md' -print0 | LC_ALL=C sort --zero-terminated | xargs --null sha256sum
  sha256sum <"$0"
}

# Cargo goes by the times of files. What it keeps of the engine's own crate must not enter the cache under a new key.
forget_crate() { "$cargo" clean --release --locked --quiet --package quorate-engine; }

build_library() {
  forget_crate && "$cargo" build --release --locked --quiet && cp "$CARGO_TARGET_DIR/release/libquorate_engine.a" "$1"
}

build_tests() {
  local program
  forget_crate && program=$("$cargo" test --release --locked --lib --no-run --message-format=json-render-diagnostics |
    sed --quiet 's/.*"executable":"\([^"]*\)".*/\1/p') && cp "$program" "$1/tests"
}

key=$(inputs)
if [[ $2 == library ]]; then
  folder=$(cached engine "library $key" build_library)
  cp "$folder/libquorate_engine.a" "$3"
else
  folder=$(cached engine "tests $key" build_tests)
  exec "$folder/tests"
fi
