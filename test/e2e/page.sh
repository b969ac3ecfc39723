#!/usr/bin/env bash
# The page in headless Chromium: with a keyboard, on a phone's width, in light and dark.
# usage: page.sh [FOLDER]      puts screenshots there
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

pictures=${1:-$work}
start_server --create-on-push true || exit 1
# The server refuses to call itself, so this webhook fails.
"$QUORATE" webhook add deploy "$url/hook" --scope website --server "$url" >/dev/null || exit 1
webhook_fails() { "$QUORATE" webhook list website --server "$url" | grep failed >/dev/null; }
for name in platform/billing platform/gateway tools/deploy website; do
  git init --quiet "$work/w" && git -C "$work/w" commit --quiet --allow-empty --message first &&
    git -C "$work/w" push --quiet "$url/$name.git" main main:feature/search main:refs/tags/v1.0 && rm -rf "$work/w" || exit 1
done
eventually webhook_fails || exit 1
"$QUORATE" user create ann --admin --server "$url" >"$work/ann" || exit 1
git clone --quiet "http://ann:$(sed -n 's/^token: //p' "$work/ann")@${url#http://}/platform/billing.git" "$work/b" &&
  (cd "$work/b" && test_commit . invoice && git push --quiet origin main main:feature/search &&
    git push --quiet --force origin main~1:feature/search) || exit 1
(
  cd "$work/b" && mkdir src docs && printf '# Billing\n\nWrites invoices.\n' >README.md && echo 'The rates are in src/tax.py.' >docs/rates.md &&
    printf '<img src=x onerror="window.ran=1">\n' >'docs/<b>note.html' && printf 'gr\366\337er\r\n' >"$(printf 'docs/caf\351 #1?.txt')" &&
    printf '"""Taxes."""\n\nRATES = {"de": 19, "fr": 20}\n\n\ndef tax(amount, country):\n    return amount * RATES[country] / 100\n' >src/tax.py &&
    git add . && git commit --quiet --message 'Compute taxes' && sed -i 's|return amount \(.*\)|return round(amount \1, 2)|' src/tax.py &&
    git commit --quiet --all --message 'Round taxes to cents' --message 'Invoices showed <long> fractions.' && git push --quiet origin main
) || exit 1

test_expect_success 'the page works in a browser' '
  python3 "$source_dir/test/e2e/page.py" "$url" "$(sed -n "s/^token: //p" "$work/ann")" "$pictures"'

test_done
