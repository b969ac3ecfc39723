#include "service/push/commit_signatures.h"

#include <fmt/format.h>

#include <optional>

#include "access/ssh_keys.h"
#include "access/ssh_signature.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "git/object/parsed_object.h"
#include "query/history/object_text.h"

namespace quorate::service {
namespace {

// Git leaves all these headers out of the signed text, so a second one could carry anything.
int CountSignatureHeaders(std::string_view commit) {
  int count = 0;
  while (const std::optional<git::HeaderLine> header = git::TakeHeaderLine(commit)) {
    count += header->key.starts_with("gpgsig") ? 1 : 0;
  }
  return count;
}

Result<bool> MaySign(const Signers& signers, const git::RefProtection::Holders& listed,
                     const access::PublicKey& key) {
  if (signers.table == nullptr) {
    return false;
  }
  // A key that could not sign in, because it has expired or its user is suspended, does not count.
  const Result<access::Caller> owner = signers.table->AuthenticateKey(Sha256(key.blob).ToHex());
  if (!owner) {
    return owner.error().code() == Code::kUnavailable ? Result<bool>(owner.error()) : false;
  }
  return signers.table->IsAmong(*owner, listed) ||
         (signers.is_pusher_among && signers.is_pusher_among({{.name = owner->user}}));
}

}  // namespace

Result<std::string> FaultOfSignature(const Signers& signers,
                                     const git::RefProtection::Holders& listed,
                                     std::string_view commit) {
  if (CountSignatureHeaders(commit) > 1) {
    return std::string("the commit has several signatures");
  }
  const query::Signed parts = query::SplitSignedCommit(commit);
  const std::optional<access::SshSignature> signature = access::ParseSshSignature(parts.signature);
  if (!signature) {
    return std::string("the commit has no SSH signature for Git; sign it with gpg.format=ssh");
  }
  // The message does not name the owner of the key, whom the pushing user need not know.
  const access::PublicKey key{.type = "", .blob = Base64Encode(signature->key)};
  if (!QUORATE_TRY(MaySign(signers, listed, key))) {
    return fmt::format(
        "the signing key {} is not a valid key of the pushing user or of pushRule.signers",
        key.Fingerprint());
  }
  return std::string(access::VerifySshSignature(*signature, parts.text)
                         ? ""
                         : "the signature does not match the commit, or its algorithm is too weak");
}

}  // namespace quorate::service
