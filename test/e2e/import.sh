#!/usr/bin/env bash
# `quorate repo import` on one node: sources, what is left out, updates, LFS files, rights, and the page of the manual.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"
# shellcheck source=test/e2e/import_lib.sh
source "$(dirname "$0")/import_lib.sh"

start_server || exit 1
export QUORATE_SERVER=unix:$data/admin.sock
mkdir -p "$work/trash/old"
python3 "$source_dir/test/e2e/old_server.py" "$work/trash/old" >"$work/old.out" 2>"$work/old.log" &
pid[old]=$!
disown
eventually test -s "$work/old.out" && old=$(<"$work/old.out") || exit 1

fingerprint() { find "$1" -printf '%p %s %T@\n' | sort | sha256sum; }
stored_file() { echo "$1/lfs/objects/${2:0:2}/${2:2:2}/$2"; }

# make_lfs_source DIR: the working tree `art` as a bare repository. It has two versions of a.bin, and b.bin.
make_lfs_source() {
  [[ -d art ]] || { lfs_commit art a.bin 300000 && lfs_commit art a.bin 2000 && lfs_commit art b.bin 3000; } || return
  git clone --quiet --mirror art "$1" && cp --recursive art/.git/lfs "$1"
}

# make_harmful_source DIR: a branch has a file named .git.
make_harmful_source() {
  local tree
  make_source "$1" && tree=$(printf '100644 blob %s\t.git\n' "$(git -C "$1" rev-parse trunk:one)" | git -C "$1" mktree) &&
    git -C "$1" branch harmful "$(git -C "$1" commit-tree -m harm "$tree")"
}

# before_first_pack COMMAND IMPORT-ARGUMENTS...: imports, and runs the command after the LFS files and before the references.
before_first_pack() {
  mkdir -p shim && echo "$1" >shim/once && cat >shim/git <<END && chmod +x shim/git || return
#!/usr/bin/env bash
if [[ " \$* " == *" pack-objects "* ]] && mv "$PWD/shim/once" "$PWD/shim/done" 2>/dev/null; then
  bash "$PWD/shim/done" </dev/null >"$PWD/shim/said" 2>&1
fi
exec "$(type -P git)" "\$@"
END
  PATH=$PWD/shim:$PATH quorate repo import "${@:2}"
}

test_expect_success 'a dry run changes nothing, and the import brings every kind of repository' '
  make_source srv/tool.git && make_source srv/web/wide.git --object-format sha256 && git init --quiet --bare -b first srv/empty.git &&
  git clone --quiet --bare --shared srv/tool.git srv/borrower.git && git init --quiet "srv/work tree" && test_commit "srv/work tree" one &&
  git -C "srv/work tree" branch "$(printf "caf\xe9%%41")" && make_source srv/detached.git && advance srv/detached.git trunk &&
  git -C srv/detached.git update-ref --no-deref HEAD trunk && git -C srv/detached.git branch --force trunk main && before=$(fingerprint srv) &&
  quorate repo import srv --as team/ --dry-run >said && grep "^team/web/wide  *would be imported  *5 of 5" said && quorate repo list >names && ! grep team/ names &&
  GIT_TEST_ASSUME_DIFFERENT_OWNER=1 quorate repo import srv/ --as team >said && grep "^\[6/6\]" said && same "$(fingerprint srv)" "$before" &&
  for name in tool web/wide borrower detached; do arrived "srv/$name.git" "team/$name" || return 1; done &&
  arrived "srv/work tree" "team/work%20tree" && quorate repo info team/empty | grep "ref: refs/heads/first" &&
  git clone --quiet --mirror "$url/team/borrower.git" borrowed && git -C borrowed fsck'

test_expect_success 'a second run sends nothing' '
  before=$(quorate repo log team/tool) && quorate repo import srv --as team/ >said && same "$(grep --count " unchanged  *0 of" said)" 6 &&
  same "$(quorate repo log team/tool)" "$before"'

test_expect_success 'what is left out is named' '
  GIT_DEFAULT_REF_FORMAT=files make_source odd.git && mkdir odd.git/hooks && touch odd.git/hooks/{update,pre-push.sample} && git -C odd.git config receive.denyDeletes true &&
  git -C odd.git update-ref refs/stash main && echo rubbish >odd.git/refs/heads/rubbish && printf "%040d\n" 1 >odd.git/refs/heads/dangling &&
  quorate repo import odd.git >said && cat said && grep "hooks update:" said && grep "settings receive.denydeletes:" said &&
  grep "refs/stash" said && grep "refs/heads/rubbish: it is broken" said && grep "refs/heads/dangling: it is broken" said &&
  same "$(git ls-remote --refs "$url/odd.git" | wc -l)" 5 &&
  advance odd.git main && blob=$(git -C odd.git rev-parse main:noise) && rm -f "odd.git/objects/${blob:0:2}/${blob:2}" && advance odd.git trunk &&
  test_must_fail quorate repo import odd.git --update >said && grep "missing: reference refs/heads/main: its history is broken" said &&
  same "$(remote_ref odd trunk) $(remote_ref odd main)" "$(git -C odd.git rev-parse trunk main^ | xargs)"'

test_expect_success 'the description arrives, but not the placeholder of Git, and replaces none' '
  described() { quorate repo config get "$1" gitweb.description; } &&
  for name in file variable placeholder latin link; do
    git clone --quiet --bare srv/tool.git texts/$name.git && echo "Unnamed repository; edit this file to name it." >texts/$name.git/description || return 1
  done &&
  printf "Prints the\r\ninvoices\r\n" >texts/file.git/description && git -C texts/variable.git config gitweb.description "Größen" &&
  printf "caf\xe9\n" >texts/latin.git/description && ln --symbolic --force "$PWD/making/one" texts/link.git/description &&
  quorate repo import texts --as texts/ >said && test_must_fail grep "left out" said &&
  same "$(described texts/file), $(described texts/variable), $(described texts/latin)" "Prints the invoices, Größen, café" &&
  test_must_fail described texts/placeholder && test_must_fail described texts/link &&
  quorate repo set texts/file --description Bills && quorate repo import texts --as texts/ --update >said &&
  grep "left out: settings description: the repository has another one" said && same "$(described texts/file)" Bills'

test_expect_success 'references whose objects are out of reach are missing, and so is a broken default branch' '
  GIT_DEFAULT_REF_FORMAT=files make_source lender.git && git clone --quiet --bare --shared lender.git debtor.git &&
  git -C debtor.git branch pages "$(git -C debtor.git commit-tree -m own "$(git -C debtor.git mktree </dev/null)")" &&
  git -C debtor.git symbolic-ref HEAD refs/heads/pages && mv lender.git away.git &&
  test_must_fail quorate repo import debtor.git >said && grep "missing: reference refs/heads/main: .* alternate .*lender.git" said &&
  mv away.git lender.git && git -C lender.git repack --quiet -a -d && index=$(echo lender.git/objects/pack/*.idx) && mv "$index" aside &&
  test_must_fail quorate repo import debtor.git >said && grep "missing: reference refs/heads/main: .*idx cannot be read" said &&
  mv aside "$index" && quorate repo import debtor.git && arrived debtor.git debtor &&
  : >lender.git/refs/heads/trunk && test_must_fail quorate repo import lender.git >said && grep "missing: reference refs/heads/trunk" said'

test_expect_success 'a branch whose object is in a damaged file is missing' '
  is_missed() { test_must_fail quorate repo import torn.git >said && grep "missing: reference refs/heads/main: .*$1" said; } &&
  make_source torn.git && advance torn.git main && tip=$(git -C torn.git rev-parse main) &&
  pack=torn.git/objects/pack/pack-$(echo "$tip" | git -C torn.git pack-objects --quiet objects/pack/pack).pack &&
  loose=torn.git/objects/${tip:0:2}/${tip:2} && rm -f "$loose" && chmod u+w "$pack" &&
  truncate --size 40 "$pack" && is_missed "Git reports" && rm "$pack" && is_missed "pack cannot be read" &&
  rm -f "${pack%.pack}.idx" && : >"$loose" && is_missed "is empty"'

test_expect_success 'one flaw of an old commit leaves out exactly its references, after few walks' '
  make_source deep.git && advance deep.git main && blob=$(git -C deep.git rev-parse main:noise) && loose=deep.git/objects/${blob:0:2}/${blob:2} &&
  advance deep.git main && for i in {1..20}; do git -C deep.git tag --message "$i" "late$i" main || return 1; done && mv "$loose" aside &&
  lacks_them() { test_must_fail quorate repo import deep.git >said && same "$(grep --count "missing: .*/\(main\|late[0-9]*\): its history" said)" 21; } &&
  GIT_TRACE=$PWD/walks lacks_them && (($(grep --count "git rev-list" walks) < 20)) && same "$(git ls-remote --refs "$url/deep.git" | wc -l)" 4 &&
  : >"$loose" && lacks_them && mv aside "$loose" && quorate repo import deep.git && arrived deep.git deep'

test_expect_success 'a HEAD without its branch is replaced, and named' '
  make_source old/astray.git && git -C old/astray.git branch --quiet -D main && git -C old/astray.git symbolic-ref HEAD refs/heads/gone &&
  printf "old/astray.git\tastray1\n%s\tastray2\n" "$old/astray.git" >list && quorate repo import --list list >said &&
  same "$(grep --count "left out: reference HEAD: .* refs/heads/trunk" said)" 2 &&
  same "$(remote_ref astray1 HEAD) $(remote_ref astray2 HEAD)" "$(git -C old/astray.git rev-parse trunk trunk | xargs)" &&
  quorate repo import --list list >said && same "$(grep --count " unchanged " said)" 2'

test_expect_success 'links take no names from folders, and repositories inside another are named' '
  make_source home/git/web/shop.git && make_source home/private.git && make_source mounted/far.git &&
  ln --symbolic web home/git/current && ln --symbolic .. home/git/up && ln --symbolic ../../mounted home/git/more &&
  quorate repo import home/git --as l/ --dry-run >said && same "$(grep --only-matching "^l/[^ ]*" said | xargs)" "l/more/far l/web/shop" &&
  git init --quiet home/git && test_must_fail quorate repo import home/git/ --as l/ --dry-run >said && grep "missing: repositories web/shop.git:" said &&
  test_commit home/git one && quorate repo import home/git/ --as l/ --dry-run >said && grep "left out: repositories web/shop.git:" said'

test_expect_success 'a link that leads nowhere, and a repository without HEAD, are not passed over' '
  make_source gaps/good && cp --recursive gaps/good gaps/headless && rm gaps/headless/HEAD && ln --symbolic ../unmounted gaps/disk &&
  test_must_fail quorate repo import gaps --as gaps/ --dry-run >said && cat said && grep "^gaps/good  *would be imported" said &&
  grep "^gaps/disk  *failed" said && grep "cannot read the folder: No such file" said &&
  grep "^gaps/headless  *failed" said && grep "lacks HEAD" said'

test_expect_success 'a dry run finds bad sources, and they stop no other' '
  make_source bad/good.git && git clone --quiet --bare --depth 1 "file://$PWD/bad/good.git" bad/shallow.git && mkdir bad/none.git &&
  for name in "what?.git" twin.git twin; do cp --recursive bad/good.git "bad/$name" || return 1; done &&
  for option in --dry-run --jobs=1; do
    test_must_fail quorate repo import bad --as bad/ $option >said 2>error && grep "is shallow" said && grep "has a .?." said &&
    grep "2 sources would get this name" said && grep "is not a repository" said && same "$(wc -l <error)" 1 || return 1
  done &&
  arrived bad/good.git bad/good && same "$(quorate repo list | grep --count bad/)" 1 &&
  { quorate repo import; same $? 2; } && { quorate repo import bad --fsck nothing=warn; same $? 2; }'

test_expect_success 'a web page is no empty repository' '
  git init --quiet --bare old/blank.git && quorate repo import "$old/blank.git" --as blank && printf "<html>Sign in</html>" >old/blank.git/page &&
  test_must_fail quorate repo import "$old/blank.git" --as paged >said && grep "not a Git repository" said && test_must_fail quorate repo info paged'

test_expect_success 'hidden references stay hidden, in the order of Git and also after an update' '
  make_source hiding.git && hide() { git -C hiding.git update-ref "$1" trunk; } && hide refs/private/fix && hide refs/private/open &&
  printf "[uploadpack]\nhideRefs = refs/private/\n[transfer]\nhideRefs = !refs/private/open\nhideRefs = refs/*\n[receive]\nhideRefs = refs/pull\n" >hiding.git/more &&
  git -C hiding.git config include.path more && quorate repo import hiding.git --as hiding && arrived hiding.git hiding &&
  quorate repo log hiding | grep refs/private/fix && test_must_fail git -C hiding.git push "$url/hiding.git" trunk:refs/pull/2/head &&
  hide refs/later/fix && git -C hiding.git config transfer.hideRefs refs/later && quorate repo import hiding.git --as hiding --update &&
  arrived hiding.git hiding && quorate repo config list hiding >before && quorate repo import hiding.git --as hiding | grep " unchanged " &&
  quorate repo config list hiding | diff before - &&
  quorate repo config set hiding uploadpack.hideRefs "!refs/private" && hide refs/private/next &&
  test_must_fail quorate repo import hiding.git --as hiding --update >said && grep "the source hides refs/private/next" said'

test_expect_success 'the temporary reference shows no hidden commits' '
  make_source veiled.git && git -C veiled.git config transfer.hideRefs refs/tags/secret && quorate repo import veiled.git --as veiled &&
  git -C veiled.git branch draft main && advance veiled.git draft 60000 && advance veiled.git draft 60000 &&
  git -C veiled.git tag secret draft && git -C veiled.git branch -D draft && quorate repo config set veiled receive.maxInputSize 100000 &&
  test_must_fail quorate repo import veiled.git --as veiled --update >said && grep "would show hidden commits" said &&
  quorate repo log veiled >log && test_must_fail grep refs/import/step log'

test_expect_success 'a list from Windows, with URLs and a password' '
  make_source old/tool.git && make_source old/private/secret.git && git -C old/tool.git bundle create ../../tool.bundle --all &&
  printf "\xef\xbb\xbf# all\r\n%s\tone.git\r\n\r\n%s\r\ntool.bundle\tthree\r\n" "$old/tool.git/" "${old/\/\//\/\/ann:s3cret%2F!@}/private/secret.git" >list &&
  GIT_TRACE=$PWD/trace quorate repo import --list list --as listed --json >said && arrived "$old/tool.git" listed/one &&
  arrived old/private/secret.git listed/secret && arrived old/tool.git listed/three && grep remote-http trace && ! grep s3cret trace said &&
  same "$(reported "r[\"result\"], r[\"refs_sent\"]")" "('"'imported'"', 5)" && prints_nothing ls "$TMPDIR"'

test_expect_success 'the settings of the caller add no reference, and hide no commit' '
  git config --file settings remote.origin.fetch "+refs/pull/*/head:refs/remotes/origin/pr/*" && git config --file settings core.useReplaceRefs true &&
  GIT_CONFIG_GLOBAL=$PWD/settings quorate repo import "$old/tool.git" --as pulls && arrived old/tool.git pulls &&
  make_source grafted.git && advance grafted.git trunk && advance grafted.git trunk && git -C grafted.git replace --graft trunk &&
  GIT_CONFIG_GLOBAL=$PWD/settings quorate repo import grafted.git && arrived grafted.git grafted'

test_expect_success 'another repository of that name is not touched' '
  git -C making push --quiet "$url/taken.git" main && before=$(git ls-remote "$url/taken.git" && git ls-remote "$url/team/tool.git") &&
  test_must_fail quorate repo import srv/tool.git --as taken --update >said && grep "was not imported" said &&
  test_must_fail quorate repo import old/tool.git --as team/tool >said && grep -e --update said &&
  test_must_fail quorate repo import srv/empty.git --as team/tool --update >said && grep "source is empty" said &&
  same "$(git ls-remote "$url/taken.git" && git ls-remote "$url/team/tool.git")" "$before"'

test_expect_success '--update follows the source' '
  git -C old/tool.git branch --move trunk next && advance old/tool.git next && git -C old/tool.git branch --move main main/old &&
  git -C old/tool.git tag --force v1 next && quorate repo import "$old/tool.git" --as listed/one --update >said && grep " updated " said &&
  arrived "$old/tool.git" listed/one'

test_expect_success '--update refuses what was changed here' '
  git clone --quiet "$url/listed/one.git" here && test_commit here mine && git -C here push --quiet origin next next:own :refs/tags/v1 &&
  advance old/tool.git next && advance old/tool.git main/old &&
  test_must_fail quorate repo import old/tool.git --as listed/one --update >said && grep "refs/heads/next: refused" said &&
  grep "refs/tags/v1: refused" said && grep "refs/heads/own: .* stays" said && prints_nothing remote_ref listed/one v1 &&
  same "$(remote_ref listed/one next) $(remote_ref listed/one own)" "$(git -C here rev-parse next next | xargs)" &&
  same "$(remote_ref listed/one main/old)" "$(git -C old/tool.git rev-parse main/old)" &&
  git -C here push --quiet --force origin next^:next v1 :own && quorate repo import old/tool.git --as listed/one --update && arrived old/tool.git listed/one'

test_expect_success '--update refuses two sources that reach one repository through a former name' '
  make_source was.git && cp --recursive was.git now.git && git -C was.git branch only main && quorate repo import was.git &&
  quorate repo rename was now && printf "was.git\nnow.git\n" >list && test_must_fail quorate repo import --list list --update >said &&
  grep "2 sources would get this name, which now leads to now" said && arrived was.git now &&
  advance was.git main && printf "was.git\nnow.git\tnever\n" >list && quorate repo import --list list --update && arrived was.git now'

test_expect_success 'a harmful history stays unfinished, until --fsck admits it for this import' '
  make_harmful_source harm.git && test_must_fail quorate repo import harm.git >said && grep -e "--fsck hasDotgit=warn" said &&
  for version in 0 2; do test_must_fail git -c protocol.version=$version clone "$url/harm.git" 2>said && grep "import .* is not finished" said || return 1; done &&
  test_must_fail quorate repo fork harm forked && quorate repo import --fsck hasDotgit=warn harm.git && arrived harm.git harm &&
  quorate repo config list harm >said && ! grep -i fsck said'

test_expect_success 'the API neither shows an unfinished import nor builds on it' '
  ask_half() { curl --silent --output said --write-out "%{http_code}" "$url/api/v1/repositories/half.git/$1" "${@:2}"; } &&
  write="{\"branch\":\"main\",\"message\":\"m\",\"files\":[{\"path\":\"new\",\"content\":\"x\"}]}" &&
  curl --silent --fail --json "{\"name\":\"half\"}" "$url/api/v1/imports" &&
  git init --quiet --object-format sha1 half && test_commit half one && git -C half push --quiet -o quorate.import "$url/half.git" main &&
  for route in archive tree commits; do same "$(ask_half "$route?rev=main")" 409 && grep "is not finished" said || return 1; done &&
  same "$(ask_half commits --json "$write")" 409 && grep "is not finished" said &&
  quorate repo config set half quorate.import finished && same "$(ask_half "archive?rev=main")" 200 && quorate repo delete half'

test_expect_success 'a history goes in steps that the server takes' '
  make_source long.git --object-format sha1 && for _ in 1 2 3 4 5 6; do advance long.git trunk 40000 || return 1; done && quorate repo create long &&
  quorate repo config set long receive.maxInputSize 100000 && quorate repo import long.git && arrived long.git long &&
  (($(quorate repo log long --ref refs/heads/trunk | wc -l) >= 3))'

test_expect_success 'a large merged history goes in steps, too, and a branch in use only moves forward' '
  merge_into_trunk() { git -C merged.git update-ref refs/heads/trunk "$(git -C merged.git commit-tree -p "$1" -p "$2" -m merge "$1^{tree}")"; } &&
  grow_side() { git -C merged.git branch side main && for _ in 1 2 3 4; do advance merged.git side 40000 || return 1; done; } &&
  make_source merged.git --object-format sha1 && grow_side && merge_into_trunk trunk side && git -C merged.git branch --quiet -D side &&
  quorate repo create merged && quorate repo config set merged receive.maxInputSize 100000 &&
  quorate repo import merged.git && arrived merged.git merged &&
  grow_side && merge_into_trunk side trunk && git -C merged.git branch --quiet -D side && before=$(remote_ref merged trunk) &&
  quorate repo import merged.git --update --json >said && arrived merged.git merged && same "$(reported "r[\"refs_sent\"]")" 1 &&
  quorate repo log merged --ref refs/heads/trunk --limit 1 --json | grep "\"old\": *\"$before"'

test_expect_success 'LFS files of all history come from the folder, and a lost one from a common store' '
  make_lfs_source art.git && id=$(lfs_id art/b.bin) && mkdir -p "store/${id:0:2}/${id:2:2}" && cp art/b.bin "store/${id:0:2}/${id:2:2}/${id:4}" &&
  head -c 3000 /dev/zero >"$(stored_file art.git "$id")" && test_must_fail quorate repo import art.git >said && grep "LFS file b.bin ($id)" said &&
  arrived art.git art && quorate repo import art.git --lfs-folder store --json >said && same "$(reported "r[\"lfs_files_sent\"]")" 1 &&
  lfs_clones "$url/art.git" art'

test_expect_success 'LFS files that are pruned before their pointers arrive are sent again' '
  make_lfs_source raced.git && before_first_pack "\"$QUORATE\" repo gc raced --prune now --lfs-without-pointers" raced.git --json >said &&
  grep "^removed 3 LFS files" shim/said && same "$(reported "r[\"lfs_files_sent\"]")" 3 && lfs_clones "$url/raced.git" art'

test_expect_success '--update brings back no purged file, but one that a changed branch lacks' '
  lfs_commit leak late.bin 2000 && lfs_commit leak secret.bin 2000 && late=$(stored_file leak/.git "$(lfs_id leak/late.bin)") &&
  mv "$late" aside && test_must_fail quorate repo import leak && mv aside "$late" &&
  git -C leak push --quiet --force --no-verify "$url/leak.git" main^:main && quorate repo purge leak "$(lfs_id leak/secret.bin)" &&
  test_must_fail quorate repo import leak --update >said && grep "refs/heads/main: refused" said &&
  same "$(lfs_get "$url/leak.git" leak/secret.bin) $(lfs_get "$url/leak.git" leak/late.bin)" "404 200"'

test_expect_success 'LFS files come from the old server, and its failure is no loss' '
  make_lfs_source old/private/art.git && echo "${old/\/\//\/\/ann:s3cret%2F!@}/private/art.git" >list && touch old/down &&
  test_must_fail quorate repo import --list list --as remote >said && cat said && test_must_fail git ls-remote "$url/remote/art.git" && rm old/down &&
  mv "$(stored_file old/private/art.git "$id")" aside && test_must_fail quorate repo import --list list --as remote >said && grep "LFS file b.bin" said &&
  arrived art.git remote/art && mv aside "$(stored_file old/private/art.git "$id")" && quorate repo import --list list --as remote &&
  lfs_clones "$url/remote/art.git" art'

test_expect_success 'the locks of the source are named, and so is a list that it refuses' '
  git -C art -c "lfs.url=$url/remote/art.git/info/lfs" lfs lock b.bin && quorate repo import "$url/remote/art.git" --as locked >said &&
  grep "left out: LFS lock b.bin: anonymous must take it again" said &&
  quorate repo import --list list --as remote >said && test_must_fail grep "LFS lock" said &&
  touch old/private/art.git/locks-down && quorate repo import --list list --as remote >said && rm old/private/art.git/locks-down &&
  grep "left out: LFS lock list of .* cannot be read" said'

test_expect_success 'a file that the old server sends damaged stops nothing, and a later run adds it' '
  git config --global lfs.transfer.maxretries 1 && make_lfs_source old/spoilt.git && head -c 3000 /dev/zero >"$(stored_file old/spoilt.git "$id")" &&
  test_must_fail quorate repo import "$old/spoilt.git" >said && grep " incomplete .* 2 of 3" said &&
  grep "missing: LFS file b.bin .* intact: .*expected OID $id" said && arrived old/spoilt.git spoilt &&
  cp art/b.bin "$(stored_file old/spoilt.git "$id")" && git config --global --unset lfs.transfer.maxretries &&
  quorate repo import "$old/spoilt.git" && lfs_clones "$url/spoilt.git" art'

test_expect_success 'the advised option accepts missing LFS files, in each run and each repository, but nothing else' '
  make_lfs_source lossy/art.git && make_source lossy/plain.git && rm "$(stored_file lossy/art.git "$id")" &&
  test_must_fail quorate repo import lossy --as lossy/ --dry-run 2>said && option=$(grep --only-matching -e "--allow[a-z-]*" said) &&
  quorate repo import lossy --as lossy/ "$option" --json >said && arrived lossy/art.git lossy/art && arrived lossy/plain.git lossy/plain &&
  same "$(reported "(r[\"result\"], r[\"lfs_files_sent\"], [o[\"missing\"] for o in r[\"left_out\"] if o[\"kind\"] == \"lfs_file\"])")" "('"'imported'"', 2, [False])" &&
  quorate repo import lossy --as lossy/ --update "$option" >said && grep "lossy/art  *unchanged" said && grep "left out: LFS file b.bin" said &&
  test_must_fail quorate repo import lossy --as lossy/ 2>said && grep -e "$option" said &&
  cp art/b.bin "$(stored_file lossy/art.git "$id")" && quorate repo import lossy --as lossy/ "$option" && lfs_clones "$url/lossy/art.git" art &&
  test_must_fail quorate repo import torn.git "$option" 2>said && test_must_fail quorate repo import torn.git 2>said && test_must_fail grep -e "$option" said'

test_expect_success 'it also finishes an import that an LFS server has stopped' '
  make_lfs_source old/stopped.git && touch old/down && test_must_fail quorate repo import "$old/stopped.git" 2>said && grep -e "$option" said &&
  quorate repo import "$old/stopped.git" "$option" >said && same "$(grep --count "left out: LFS file" said)" 3 && arrived old/stopped.git stopped &&
  rm old/down && quorate repo import "$old/stopped.git" && lfs_clones "$url/stopped.git" art'

test_expect_success 'a .lfsconfig is followed, and named' '
  make_lfs_source old/art.git && git clone --quiet --no-checkout art led && git -C led reset --quiet &&
  git config --file led/.lfsconfig lfs.url "$old/art.git/info/lfs" && git -C led add .lfsconfig && git -C led commit --quiet --message led &&
  git clone --quiet --bare led led.git && quorate repo import led.git >said && grep ".lfsconfig of refs/heads/main: .* $old/art.git" said &&
  same "$(lfs_get "$url/led.git" art/b.bin)" 200 && test ! -e led.git/lfs'

test_expect_success 'the old server replaces a damaged copy in the folder' '
  make_lfs_source rotten.git && git -C rotten.git config lfs.url "$old/art.git/info/lfs" &&
  head -c 3000 /dev/zero >"$(stored_file rotten.git "$(lfs_id art/b.bin)")" && quorate repo import rotten.git && lfs_clones "$url/rotten.git" art'

test_expect_success 'a lost file has the answer of each LFS server' '
  git clone --quiet --mirror led old/led.git && rm "$(stored_file old/art.git "$id")" &&
  test_must_fail quorate repo import "$old/led.git" --as twice >said && grep "LFS file b.bin .*; the next server: .*no such file" said &&
  cp art/b.bin "$(stored_file old/art.git "$id")"'

test_expect_success 'the commands of the manual' '
  make_source page/git/tool.git && make_source page/git/web/shop.git && make_harmful_source page/old/kernel.git && mkdir page/lfs-objects && printf "srv/tool.git\tpage/listed\n" >repositories.txt &&
  grep "^quorate " "$source_dir/docs/start/moving_in.md" |
    sed "s#/srv/#page/#g; s#https://old.example.org#$old#; s#team/#page/#" >commands && same "$(wc -l <commands)" 9 &&
  while read -r command; do eval "$command" </dev/null >>printed || return 1; done <commands &&
  grep "(import without scripts, rules and webhooks)$" printed && lfs_clones "$url/page/art.git" art && arrived page/old/kernel.git page/kernel'

test_expect_success 'the import of an administrator runs no scripts or rules, and that of another user does' '
  token() { quorate user create "$@" | sed -n "s/^token: //p"; } && admin=$(token root --admin) && writer=$(token bob) &&
  quorate grant set bob write guarded/ && make_source guarded.git && url=${url/\/\//\/\/root:$admin@} && plain=${url/root:*@/} &&
  printf "#!/bin/sh\necho not today; exit 1\n" >refuse && printf "#!/bin/sh\ncat >>$PWD/told\n" >tell &&
  quorate hook set pre-receive refuse --scope guarded/ && quorate hook set post-receive tell --scope guarded/ &&
  QUORATE_TOKEN=$admin quorate repo import guarded.git --as guarded/a --server "$plain" && quorate repo protect guarded/a main --push nobody &&
  advance guarded.git main && QUORATE_TOKEN=$admin quorate repo import guarded.git --as guarded/a --update --server "$plain" && arrived guarded.git guarded/a &&
  QUORATE_TOKEN=$writer test_must_fail quorate repo import guarded.git --as guarded/b --server "$plain" >said && grep "not today" said &&
  test_must_fail git ls-remote "$url/guarded/b.git" && quorate hook remove pre-receive --scope guarded/ &&
  git -C guarded.git push --quiet "$url/guarded/a.git" main:refs/heads/later && eventually test -s told && same "$(cut -d " " -f 3 told)" refs/heads/later &&
  QUORATE_TOKEN=$writer quorate repo import guarded.git --as guarded/b --server "$plain" && arrived guarded.git guarded/b &&
  eventually grep refs/heads/trunk told && quorate repo log guarded/b | grep "(import)$"'

test_expect_success 'a script that meets the temporary reference stops no more than it must' '
  guard() { printf "#!/bin/sh\n! grep -q %s || { echo guarded; exit 1; }\n" "$1" >script && quorate hook set pre-receive script --scope "guarded/$2"; } &&
  import_as() { QUORATE_TOKEN=$writer quorate repo import merged.git --as "guarded/$1" --server "$plain" >said; } &&
  for name in kept barred; do quorate repo create guarded/$name && quorate repo config set guarded/$name receive.maxInputSize 100000 || return 1; done &&
  guard "\" 0\{40\} refs/\"" kept && import_as kept && grep "left out: reference refs/import/step: it was temporary" said &&
  same "$(remote_ref guarded/kept trunk)" "$(git -C merged.git rev-parse trunk)" &&
  quorate hook remove pre-receive --scope guarded/kept && import_as kept && arrived merged.git guarded/kept &&
  guard refs/import/ barred && test_must_fail import_as barred && grep "refs/heads/trunk: .* its step on refs/import/step: .*guarded" said'

test_expect_success 'hidden references need an administrator of the repository' '
  import_hiding() { QUORATE_TOKEN=$writer quorate repo import hiding.git --as guarded/hiding --server "$plain" "$@" >said; } &&
  test_must_fail import_hiding && grep "the source hides refs/later/fix, but only an administrator" said &&
  quorate grant set bob admin guarded/hiding && import_hiding && arrived hiding.git guarded/hiding &&
  git -C hiding.git update-ref refs/later/more trunk && import_hiding --update && arrived hiding.git guarded/hiding'

test_expect_success 'a writer gets no more by importing' '
  QUORATE_TOKEN=$writer test_must_fail quorate repo import guarded.git --as elsewhere --server "$plain" >said && grep "may not create" said &&
  QUORATE_TOKEN=$writer test_must_fail quorate repo import harm.git --as guarded/c --fsck hasDotgit=warn --server "$plain" >said && grep "needs admin" said &&
  advance guarded.git main && QUORATE_TOKEN=$writer test_must_fail quorate repo import guarded.git --as guarded/a --update --server "$plain" >said &&
  grep "refs/heads/main: the server refuses it" said &&
  test_must_fail git -C guarded.git push -o quorate.import.unchecked "${plain/\/\//\/\/bob:$writer@}/guarded/b.git" main 2>said && grep "only the server" said &&
  same "$(curl --silent --output /dev/null --write-out "%{http_code}" --user "bob:$writer" --request PUT --json "{\"state\":\"unfinished\"}" \
    "$plain/api/v1/repositories/guarded/a.git/import")" 409'

stop_server
test_done
