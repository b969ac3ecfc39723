#include "gitlab/signing/signing_key.h"

#include <memory>
#include <string>
#include <string_view>

namespace quorate::gitlab {

Result<std::shared_ptr<const SigningKey>> LoadSigningKey(std::string_view file,
                                                         env::ChildLauncher& children,
                                                         const std::string& path_variable) {
  const auto has = [file](std::string_view text) { return file.contains(text); };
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

}  // namespace quorate::gitlab
