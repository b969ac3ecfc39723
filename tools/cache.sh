# Sourced: results that all clones of a user share, in ~/.cache/quorate or below $XDG_CACHE_HOME.
# shellcheck shell=bash

# cache_folder KIND: prints the folder for this kind of result. Without a writable cache folder it is in the clone's build/.
cache_folder() {
  local folder=${XDG_CACHE_HOME:-${HOME:-}/.cache}/quorate/$1
  if ! mkdir -p "$folder" 2>/dev/null || [[ ! -w $folder ]]; then
    folder=$(dirname "${BASH_SOURCE[0]}")/../build/cache/$1
    mkdir -p "$folder" || return
  fi
  realpath "$folder"
}

# cached KIND INPUTS COMMAND...: prints a folder that `COMMAND... FOLDER` has filled, now or in an earlier call with the same
# text INPUTS. The command fills the folder at its final path. Entries that were not used for 30 days are removed.
cached() (
  local root entry old
  root=$(cache_folder "$1") || exit
  entry=$root/$(sha256sum <<<"$2" | cut -c 1-32)
  shift 2
  exec 9>"$root/lock" && flock 9 || exit
  if [[ ! -e $entry.used || ! -d $entry ]]; then
    rm -rf "$entry" "$entry.used" && mkdir "$entry" || exit
    "$@" "$entry" >&2 9>&- || { rm -rf "$entry"; exit 1; }
  fi
  touch "$entry.used"
  find "$root" -maxdepth 1 -name '*.used' -mtime +30 | while read -r old; do
    rm -rf "$old" "${old%.used}"
  done
  echo "$entry"
)
