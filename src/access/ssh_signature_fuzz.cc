// The input is an SSH signature, with or without its armour, or a public key. The seeds have signed kSigned, and no change
// of a seed makes it a signature of another text.
#include <absl/strings/escaping.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "access/ssh_keys.h"
#include "access/ssh_signature.h"
#include "base/check.h"

namespace quorate::access {
namespace {

constexpr std::string_view kSigned = "signed\n";

void CheckArmour(std::string_view armour) {
  if (const std::optional<SshSignature> signature = ParseSshSignature(armour)) {
    QUORATE_CHECK(signature->hash == "sha256" || signature->hash == "sha512");
    QUORATE_CHECK(!VerifySshSignature(*signature, kSigned) ||
                  !VerifySshSignature(*signature, "forged\n"));
  }
}

void Check(std::string_view input) {
  const std::string encoded = absl::Base64Escape(std::string(input));
  CheckArmour(input);
  CheckArmour("-----BEGIN SSH SIGNATURE-----\n" + encoded + "\n-----END SSH SIGNATURE-----\n");
  const Result<PublicKey> key = ParsePublicKey(input);
  QUORATE_CHECK(key || key.error().code() == Code::kInvalidArgument);
}

}  // namespace
}  // namespace quorate::access

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::access::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
