// Signatures of OpenPGP, by the program `sqop`. It keeps no state, and gets keys through its environment.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/secret_text.h"
#include "gitlab/signing/signing_key.h"
#include "query/common/repo.h"

namespace quorate::gitlab {
namespace {

// Both pipes take a whole key, so it is safe to write first and read then.
constexpr std::size_t kOpenPgpBytesMax = 48 << 10;

class OpenPgpKey final : public SigningKey {
 public:
  OpenPgpKey(env::ChildLauncher& children, std::string path_variable)
      : children_(children), path_variable_(std::move(path_variable)) {}

  // Once, before all other calls.
  Status Load(std::string_view file) {
    secret_ = QUORATE_TRY(Output({"armor"}, {}, file));
    certificate_ = QUORATE_TRY(Output({"extract-cert"}, {}, secret_));
    certificate_packets_ = RemoveArmour(certificate_, "PGP PUBLIC KEY BLOCK").value_or("");
    const Ran verified = QUORATE_TRY(RunVerify(QUORATE_TRY(Sign("test")), "test"));
    // A line for each signature: its time, the fingerprint of the signing key, and more.
    std::string_view lines = verified.output;
    std::string_view line = TakeLine(lines);
    TakeLine(line, ' ');
    fingerprint_ = HexDecode(TakeLine(line, ' ')).value_or("");
    if (verified.status != 0 || fingerprint_.size() < kIdBytes) {
      return Error(Code::kInvalidArgument, "`sqop verify` does not accept a signature of this key");
    }
    return lines.empty() ? Ok()
                         : Error(Code::kInvalidArgument,
                                 "it has several keys, and Git accepts only one signature");
  }

  Result<std::string> Sign(std::string_view text) const override {
    return Output({"sign", "@ENV:KEY"}, {"KEY=" + secret_}, text);
  }

  // A signature has the id of its key, alone or as the end of a fingerprint. Another program may have chosen another subkey.
  // The certificate names each subkey that signs, as the issuer of its own binding.
  bool IsNamedIn(std::string_view signature) const override {
    constexpr std::string_view kIssuerFollows = "\x09\x10";
    if (signature.size() > kOpenPgpBytesMax || signature.contains('\0')) {
      return false;
    }
    const std::string packets = RemoveArmour(signature, "PGP SIGNATURE").value_or("");
    for (std::size_t at = 0; (at = packets.find(kIssuerFollows, at)) != std::string::npos; ++at) {
      if (certificate_packets_.contains(packets.substr(at + kIssuerFollows.size(), kIdBytes))) {
        return true;
      }
    }
    return packets.contains(fingerprint_.substr(fingerprint_.size() - kIdBytes));
  }

  Result<bool> Verify(std::string_view signature, std::string_view text) const override {
    return IsNamedIn(signature) && QUORATE_TRY(RunVerify(signature, text)).status == 0;
  }

  std::string public_key() const override { return certificate_; }
  std::string identity() const override { return fingerprint_; }

 private:
  static constexpr std::size_t kIdBytes = 8;

  struct Ran {
    int status = 0;
    std::string output{};
    std::string complaint{};
  };

  Result<Ran> Run(std::vector<std::string> arguments, std::vector<std::string> variables,
                  std::string_view input) const {
    constexpr int kKilled = 128;
    arguments.insert(arguments.begin(), "sqop");
    variables.push_back("PATH=" + path_variable_);
    const auto launched = children_.Launch({.argv = std::move(arguments),
                                            .environment = std::move(variables),
                                            .directory = "",
                                            .pipe_stdin = true,
                                            .pipe_stdout = true,
                                            .pipe_stderr = true});
    if (!launched && launched.error().code() == Code::kNotFound) {
      return Error(Code::kInternal,
                   "a key of OpenPGP needs the program sqop; install the package of that name");
    }
    QUORATE_TRY(launched ? Ok() : Status(launched.error()));
    env::Child& child = **launched;
    static_cast<void>(child.Write(input));  // If it has stopped reading, its status says why.
    child.CloseStdin();
    Ran ran;
    for (std::string piece; !(piece = QUORATE_TRY(child.ReadStdout(kOpenPgpBytesMax))).empty();) {
      ran.output += piece;
    }
    ran.complaint = QUORATE_TRY(child.ReadStderr(kOpenPgpBytesMax));
    ran.status = QUORATE_TRY(child.Wait());
    QUORATE_TRY(ran.status < kKilled ? Ok() : Error(Code::kInternal, "sqop was killed"));
    return ran;
  }

  // Another node has perhaps made the signature, with a clock that is ahead.
  Result<Ran> RunVerify(std::string_view signature, std::string_view text) const {
    return Run({"verify", "--not-after=2100-01-01T00:00:00Z", "@ENV:SIGNATURE", "@ENV:CERTIFICATE"},
               {fmt::format("SIGNATURE={}", signature), "CERTIFICATE=" + certificate_}, text);
  }

  Result<std::string> Output(std::vector<std::string> arguments, std::vector<std::string> variables,
                             std::string_view input) const {
    constexpr int kKeyIsProtected = 67;
    constexpr int kKeyCannotSign = 79;
    Ran ran = QUORATE_TRY(Run(std::move(arguments), std::move(variables), input));
    switch (ran.status) {
      case 0:
        return std::move(ran.output);
      case kKeyIsProtected:
        return Error(Code::kInternal, "the key is encrypted; export it without a passphrase");
      case kKeyCannotSign:
        return Error(Code::kInternal,
                     "the key cannot sign: it is only a public key, has expired, is revoked, or is "
                     "not made for signing");
      default:
        std::string_view lines = ran.complaint;
        lines.remove_prefix(std::min(lines.find_first_not_of(' '), lines.size()));
        return Error(Code::kInternal, "sqop cannot use the key: " + Printable(TakeLine(lines)));
    }
  }

  env::ChildLauncher& children_;
  const std::string path_variable_;
  std::string secret_;  // In armour.
  std::string certificate_;
  std::string certificate_packets_;
  std::string fingerprint_;  // Of the key or subkey that signs.
};

}  // namespace

Result<std::shared_ptr<const SigningKey>> LoadOpenPgpKey(std::string_view file,
                                                         env::ChildLauncher& children,
                                                         const std::string& path_variable) {
  if (file.size() > kOpenPgpBytesMax * 2 / 3) {
    return Error(Code::kInvalidArgument,
                 "it has more than 32 KiB; export the key with `--export-options export-minimal`");
  }
  const auto key = std::make_shared<OpenPgpKey>(children, path_variable);
  QUORATE_TRY(key->Load(file));
  return std::shared_ptr<const SigningKey>(key);
}

}  // namespace quorate::gitlab
