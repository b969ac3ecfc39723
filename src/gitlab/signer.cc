#include "gitlab/signer.h"

#include <string>
#include <string_view>
#include <utility>

#include "gitlab/signing/signing_key.h"

namespace quorate::gitlab {

Result<std::string> SignCommit(service::Worker& worker, const GitLabOptions& options,
                               std::string_view text) {
  if (!options.signs()) {
    return std::string();
  }
  Result<std::string> signature = worker.Command([&] { return options.signing_key->Sign(text); });
  return signature ? std::move(signature)
                   : std::move(signature).error().Wrap("gitlab.signing_key_file");
}

Result<bool> IsOwnSignature(service::Worker& worker, const GitLabOptions& options,
                            std::string_view signature, std::string_view text) {
  if (!options.signs() || !options.signing_key->IsNamedIn(signature)) {
    return false;
  }
  return worker.Command([&] { return options.signing_key->Verify(signature, text); });
}

}  // namespace quorate::gitlab
