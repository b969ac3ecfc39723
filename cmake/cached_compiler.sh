#!/bin/sh
# Runs the compiler through ccache.
# usage: cached_compiler.sh SOURCE_DIR CCACHE COMPILER ARGUMENT...

# ccache's manual: "Precompiled headers" explains the sloppiness, and "Compiling in different directories" the other two.
export CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_BASEDIR="$1" CCACHE_NOHASHDIR=1
shift

# ccache would look a precompiled header up by its former version instead of its headers, and may find a stale one.
previous=
for argument; do
  case "$previous $argument" in
    "-o "*.gch) rm -f "$argument" ;;
  esac
  previous=$argument
done
exec "$@"
