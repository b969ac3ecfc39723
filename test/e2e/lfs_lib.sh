# Sourced after lib.sh by the tests of Git LFS, which use the stock client.
# shellcheck shell=bash

git lfs install --skip-repo >/dev/null || exit 1
git config --global lfs.transfer.maxretrydelay 1

# lfs_id FILE
lfs_id() { sha256sum <"$1" | cut -c-64; }

# lfs_commit DIR FILE BYTES: commits random bytes as an LFS file. FILE ends with .bin. Creates DIR if necessary.
lfs_commit() {
  [[ -d $1 ]] || { git init --quiet "$1" && git -C "$1" lfs track '*.bin' >/dev/null; } || return
  head -c "$3" /dev/urandom >"$1/$2" && git -C "$1" add --all && git -C "$1" commit --quiet --message "$2"
}

# lfs_push DIR URL [options of git push]: pushes HEAD.
lfs_push() { git -C "$1" config remote.origin.url "$2" && git -C "$1" push --quiet "${@:3}" origin HEAD; }

# lfs_clones URL DIR: a new clone, `copy`, has the files of DIR, and gets their earlier versions.
lfs_clones() {
  rm -rf copy && git clone --quiet "$1" copy && diff --recursive --brief --exclude .git copy "$2" && git -C copy lfs fetch --all
}

# lfs_batch URL download|upload FILE [options of curl]: prints the answer. URL ends with .git.
lfs_batch() {
  curl --silent --header 'Content-Type: application/vnd.git-lfs+json; charset=utf-8' "${@:4}" "$1/info/lfs/objects/batch" \
    --data "{\"operation\":\"$2\",\"objects\":[{\"oid\":\"$(lfs_id "$3")\",\"size\":$(stat --format %s "$3")}]}"
}

# lfs_get URL FILE [options of curl]: asks for the file by its id, and prints the status. The body is in `got`.
lfs_get() { curl --silent --output got --write-out '%{http_code}' "${@:3}" "$1/info/lfs/objects/$(lfs_id "$2")"; }

# lfs_put URL FILE [options of curl]: uploads the file, and prints the status.
lfs_put() { lfs_get "$1" "$2" --upload-file "$2" "${@:3}"; }

# lfs_member PATH: prints a member of the JSON on standard input, such as objects.0.actions.upload.href.
lfs_member() {
  python3 -c 'import json, sys
value = json.load(sys.stdin)
for step in sys.argv[1].split("."):
    value = value[int(step) if step.isdigit() else step]
print(value)' "$1"
}
