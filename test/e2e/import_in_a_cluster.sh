#!/usr/bin/env bash
# `quorate repo import` on four nodes: through a node without a replica, interrupted, and while the leader is killed.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"
# shellcheck source=test/e2e/import_lib.sh
source "$(dirname "$0")/import_lib.sh"

for node in 1 2 3 4; do start_member "$node" || exit 1; done
export QUORATE_SERVER=$url
eventually has_voters 3 || exit 1

# of_group NAME EXPRESSION: evaluates Python with `p`, the repository's partition. A node without a replica lists a new one
# a moment after its creation.
of_group() {
  quorate cluster status --json | python3 -c 'import json, sys
p = next(p for p in json.load(sys.stdin)["partitions"] if sys.argv[1] in p["repositories"])
print(eval(sys.argv[2]))' "$@"
}

# A git that runs the file `trap` before it makes a pack, once the server has a part of the history.
mkdir "$work/bin"
cat >"$work/bin/git" <<END
#!/bin/bash
if [[ " \$* " == *' pack-objects '* && -e trap ]] && "$QUORATE" repo log "\$NAME" | grep --quiet refs/heads/trunk; then
  mv trap sprung && source ./sprung
fi
exec $(command -v git) "\$@"
END
chmod +x "$work/bin/git"

# prepare NAME: an empty repository that takes only small packs. $url is then the node without a replica.
prepare() {
  quorate repo create "$1" && quorate repo config set "$1" receive.maxInputSize 100000 &&
    url=${url_of[$(eventually of_group "$1" 'min({1, 2, 3, 4} - set(p["voters"]))')]} && QUORATE_SERVER=$url
}

test_expect_success 'an interrupted import cannot be cloned, and the next run sends the rest' '
  lfs_commit art a.bin 300000 && git -C art branch --move trunk && git clone --quiet --mirror art long.git && cp --recursive art/.git/lfs long.git &&
  git -C long.git branch art && for _ in 1 2 3 4 5 6; do advance long.git trunk 40000 || return 1; done && prepare first &&
  echo "kill -KILL \$PPID; exit" >trap && { NAME=first PATH=$work/bin:$PATH "$QUORATE" repo import long.git --as first; same $? 137; } &&
  for node in 1 2 3 4; do test_must_fail git clone "${url_of[$node]}/first.git" 2>said && grep "is not finished" said || return 1; done &&
  quorate repo config unset first receive.maxInputSize && quorate repo import long.git --as first --json >said && arrived long.git first &&
  same "$(reported "r[\"lfs_files_sent\"], r[\"bytes_sent\"] < 6 * 40000")" "(0, True)" && same "$(lfs_get "$url/first.git" art/a.bin)" 200'

test_expect_success 'an import outlasts the loss of the leader' '
  prepare second && leader=$(eventually of_group second "p[\"leader\"] or sys.exit(1)") && echo "kill -KILL ${pid[$leader]}" >trap &&
  NAME=second PATH=$work/bin:$PATH quorate repo import long.git --as second && test ! -e trap && arrived long.git second &&
  git clone --quiet --mirror "$url/second.git" copy && git -C copy fsck && same "$(lfs_get "$url/second.git" art/a.bin)" 200'

test_done
