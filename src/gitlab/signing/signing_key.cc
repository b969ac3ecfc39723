#include "gitlab/signing/signing_key.h"

#include <fmt/format.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "query/common/repo.h"

namespace quorate::gitlab {

Result<std::shared_ptr<const SigningKey>> LoadSigningKey(std::string_view file,
                                                         env::ChildLauncher& children,
                                                         const std::string& path_variable) {
  const auto has = [file](std::string_view text) {
    return file.find(text) != std::string_view::npos;
  };
  if (has("-----BEGIN OPENSSH PRIVATE KEY-----")) {
    return LoadSshKey(file);
  }
  // The first byte of each packet of OpenPGP has its highest bit set.
  if (has("-----BEGIN PGP PRIVATE KEY BLOCK-----") ||
      (!file.empty() && static_cast<unsigned char>(file.front()) >= 0x80)) {
    return LoadOpenPgpKey(file, children, path_variable);
  }
  if (has("PUBLIC KEY") || file.starts_with("ssh-") || file.starts_with("ecdsa-")) {
    return Error(Code::kInvalidArgument, "it is a public key; signing needs the private one");
  }
  return Error(Code::kInvalidArgument,
               has("PRIVATE KEY-----")
                   ? "it has the format PEM; convert a copy with `ssh-keygen -p -N '' -f FILE`"
                   : "it is not a private key of OpenSSH or OpenPGP");
}

std::optional<std::string> RemoveArmour(std::string_view text, std::string_view label) {
  const std::string first = fmt::format("-----BEGIN {}-----", label);
  const std::size_t begin = text.find(first);
  const std::size_t end = text.find(fmt::format("\n-----END {}-----", label), begin);
  if (end == std::string_view::npos) {
    return std::nullopt;
  }
  std::string base64;
  for (std::string_view lines = text.substr(begin + first.size(), end - begin - first.size());
       !lines.empty();) {
    const std::string_view line = query::TakeLine(lines);
    if (!line.starts_with('=') && line.find(':') == std::string_view::npos) {
      base64 += line.substr(0, line.find_first_of("\r= "));
    }
  }
  return Base64Decode(base64);
}

}  // namespace quorate::gitlab
