#!/usr/bin/env bash
# Tokens for one job: stored ones and those that a backend signs, also through a node without a replica.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '[cluster]\nhold = ["elsewhere/"]\n' >"$work/edge.toml"
start_member voter --create-on-push true && start_member edge --read-replica --config "$work/edge.toml" || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
token_in() { sed -n 's/^token: //p'; }
as() { printf 'http://any:%s@%s' "$1" "${url#http://}"; }
sign() { python3 -B "$source_dir/test/e2e/sign_token.py" "$@"; }
# ask TOKEN METHOD PATH [BODY]: prints the status, and keeps the answer.
ask() { curl --silent --output answer --write-out '%{http_code}' --oauth2-bearer "$1" --request "$2" ${4:+--json "$4"} "$url$3"; }
first=''
shop=/api/v1/repositories/apps/shop.git
commit_on() { ask "$1" POST $shop/commits '{"branch":"'"$2"'","start":"main","message":"m","files":[{"path":"f'$RANDOM'","content":"x"}]}'; }

QUORATE_TOKEN=$(quorate user create ann --admin | token_in) && export QUORATE_TOKEN &&
  quorate user create backend --robot --no-token >/dev/null && quorate grant set backend admin apps/ >/dev/null || exit 1

# writes_only_its_own TOKEN NAME: the token is limited to refs/heads/NAME/* of apps/shop.
writes_only_its_own() {
  test_commit w "$2" && git -C w push "$(as "$1")/apps/shop.git" "main:$2/a/b" 2>err && test_must_fail grep expires err &&
    test_must_fail git -C w push "$(as "$1")/apps/shop.git" main "main:$2/second" "main:refs/tags/$2/x" 2>err &&
    same "$(grep -c "the token may write only refs/heads/$2/\*" err)" 2 && grep "new branch.*$2/second" err &&
    test_must_fail git -C w push "$(as "$1")/apps/shop.git" :other 2>err && grep "may write only" err &&
    same "$(commit_on "$1" "$2/api")" 200 && same "$(commit_on "$1" main)" 403 && grep "may write only" answer &&
    same "$(ask "$1" POST $shop/merges '{"branch":"main","source":"'"$2"'/api"}')" 403 &&
    same "$(ask "$1" POST $shop/refs '{"refs":[{"ref":"refs/heads/other","old":"'"$first"'","new":null}]}')" 403 &&
    same "$(ask "$1" POST $shop/tags '{"tag":"v1","target":"main","message":"m"}')" 403 && grep "may write only" answer &&
    same "$(ask "$1" POST $shop/cherry-picks '{"branch":"main","commit":"'"$2"'/api"}')" 403 &&
    same "$(ask "$1" POST $shop/consumers '{"name":"c"}')" 403 && same "$(ask "$1" PUT $shop/import '{"state":"finished"}')" 403 &&
    same "$(ask "$1" POST /apps/shop.git/info/lfs/locks '{"path":"a"}')" 403 && same "$(ask "$1" POST /apps/shop.git/info/lfs/locks/verify '{}')" 200 &&
    same "$(ask "$1" PUT "/apps/shop.git/info/lfs/objects/$(printf '{}' | sha256sum | cut -c-64)" '{}')" 200 &&
    same "$(ask "$1" GET /api/v1/repositories/apps/other.git)" 404 &&
    git ls-remote "$(as "$1")/apps/shop.git" main other >tips && same "$(grep -c "$first" tips)" 2
}

test_expect_success 'a stored token writes only its references' '
  git init --quiet w && test_commit w first && first=$(git -C w rev-parse main) &&
  url=${url_of[voter]} && for name in shop other; do git -C w push --quiet "$(as "$QUORATE_TOKEN")/apps/$name.git" main main:other || return 1; done &&
  for node in voter edge; do
    url=${url_of[$node]} && token=$(quorate token create "$node" --user backend --scope apps/shop --refs "refs/heads/$node/*" --expires 10m | token_in) &&
      writes_only_its_own "$token" "$node" || return 1
  done &&
  quorate token list --user backend | grep "^edge  *write  apps/shop .*writes only refs/heads/edge/\*"'

test_expect_success 'it creates no repository, and chooses no default branch' '
  url=${url_of[voter]} && token=$(quorate token create wide --user backend --scope apps/ --refs "refs/heads/a*" --refs "refs/tags/*" | token_in) &&
  same "$(ask "$token" POST /api/v1/repositories "{\"name\":\"apps/new\"}")" 403 && same "$(ask "$token" POST $shop/fork "{\"name\":\"apps/new\"}")" 403 &&
  test_must_fail git -C w push "$(as "$token")/apps/new.git" main:agent &&
  quorate repo create apps/new && git -C w push --quiet "$(as "$token")/apps/new.git" main:agent && quorate repo info apps/new | grep "ref: refs/heads/main"'

test_expect_success 'patterns that would not limit a token are refused' '
  for members in "\"refs\":[]" "\"refs\":[\"main\"]" "\"refs\":[\"refs/heads/a/\"]" "\"refs\":[\"refs/*\"],\"level\":\"admin\""; do
    same "$(ask "$QUORATE_TOKEN" POST /api/v1/users/backend/tokens "{\"name\":\"bad\",$members}")" 400 && grep "\"field\":\"refs\"" answer || return 1
  done'

test_expect_success 'a backend signs such tokens with a registered key' '
  openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ec.pem && openssl genpkey -quiet -algorithm RSA -out rsa.pem &&
  openssl pkey -in ec.pem -pubout | quorate signing-key add ec - --robot backend &&
  openssl pkey -in rsa.pem -pubout | sed "s/$/\r/" >rsa.pub && quorate signing-key add rsa rsa.pub --robot backend &&
  url=${url_of[voter]} && writes_only_its_own "$(sign ec.pem ec "{\"sub\":\"job-1\",\"scope\":\"apps/shop\",\"level\":\"write\",\"refs\":[\"refs/heads/one/*\"]}")" one &&
  url=${url_of[edge]} && writes_only_its_own "$(sign rsa.pem rsa "{\"scope\":\"apps/shop\",\"level\":\"write\",\"refs\":[\"refs/heads/two/*\"]}")" two &&
  quorate repo log apps/shop --ref refs/heads/one/api | grep backend/ec:job-1'

test_expect_success 'wrong keys are refused with their cause' '
  test_must_fail quorate signing-key add other ec.pem --robot backend 2>err && grep "is a private key" err &&
  test_must_fail quorate signing-key add other rsa.pub --robot ann 2>err && grep "not a robot" err &&
  openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:secp256k1 | openssl pkey -pubout >k1.pub &&
  test_must_fail quorate signing-key add other k1.pub --robot backend 2>err && grep P-256 err'

refuses() { same "$(ask "$(sign ec.pem "${3-ec}" "$2")" GET $shop)" 401 && grep "$1" answer; }
test_expect_success 'a token with a missing or misspelt limit, or a long life, does not count' '
  refuses scope "{\"level\":\"read\"}" && refuses level "{\"scope\":\"*\"}" &&
  refuses "unknown claim" "{\"scope\":\"*\",\"level\":\"write\",\"ref\":[\"refs/heads/a\"]}" &&
  refuses "needs a pattern" "{\"scope\":\"*\",\"level\":\"write\",\"refs\":[]}" &&
  refuses expired "{\"scope\":\"*\",\"level\":\"read\",\"exp\":1}" && refuses "within a day" "{\"scope\":\"*\",\"level\":\"read\",\"exp\":$(date +%s)000}" &&
  refuses audience "{\"scope\":\"*\",\"level\":\"read\",\"aud\":\"other\"}" && refuses "not signed" "{\"scope\":\"*\",\"level\":\"read\"}" rsa'

test_expect_success 'it never exceeds its robot, and leaves nothing that outlasts it' '
  token=$(sign ec.pem ec "{\"scope\":\"*\",\"level\":\"admin\"}") && quorate repo create private &&
  same "$(ask "$token" GET $shop)" 200 && same "$(ask "$token" GET /api/v1/repositories/private.git)" 404 &&
  same "$(ask "$token" POST /api/v1/users/backend/tokens "{\"name\":\"x\"}")" 403 && same "$(ask "$token" POST /api/v1/session)" 400'

test_expect_success 'the removal of the key, or of its robot, revokes the tokens on every node' '
  { ask "$token" GET "/api/v1/events?after=now&wait=60" >waited & } && waiter=$! &&
  quorate signing-key remove ec && wait "$waiter" && same "$(cat waited)" 401 && for url in "${url_of[@]}"; do same "$(ask "$token" GET $shop)" 401 || return 1; done &&
  token=$(sign rsa.pem rsa "{\"scope\":\"*\",\"level\":\"read\"}") && same "$(ask "$token" GET /api/v1/whoami)" 200 &&
  quorate user delete backend && quorate user create backend --robot && same "$(ask "$token" GET /api/v1/whoami)" 401'

test_done
