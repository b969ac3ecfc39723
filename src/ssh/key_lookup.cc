#include "ssh/key_lookup.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "ssh/refusal.h"
#include "ssh/server_connection.h"

namespace quorate::ssh {
namespace {

constexpr std::size_t kUnavailableReasonBytesMax = 400;

// kUnavailable: the server gave no verdict.
Result<bool> AskWhetherKeyIsKnown(const KeyLookup& lookup, const std::string& id) {
  ServerConnection server = QUORATE_TRY(ServerConnection::Open(lookup.socket, lookup.timeout));
  QUORATE_TRY(server.Begin("GET", "/api/v1/whoami", {{"Quorate-Ssh-Key", id}}, /*body=*/false));
  QUORATE_TRY(server.AwaitAnswer(lookup.timeout));
  const unsigned status = QUORATE_TRY(server.ReadHead());
  if (status < 500 && status != 429) {
    return status == 200 || status == 403;  // The session tells a suspended user the reason.
  }
  const Error refusal = RefusalIn(QUORATE_TRY(server.ReadAll()));
  return refusal.message().empty() ? Error(Code::kUnavailable, fmt::format("status {}", status))
                                   : refusal;
}

}  // namespace

std::string AuthorizedKeyLine(const KeyLookup& lookup) {
  const std::string id = Sha256(lookup.blob).ToHex();
  const Result<bool> is_known = AskWhetherKeyIsKnown(lookup, id);
  if (is_known && !*is_known) {
    return "";  // sshd then tries the client's next key.
  }
  // The reason passes through sshd's parser and a shell, so it is in hexadecimal.
  const std::string arguments =
      is_known ? "session " + id
               : "unavailable " +
                     HexEncode(is_known.error().message().substr(0, kUnavailableReasonBytesMax));
  return fmt::format("restrict,command=\"/usr/bin/quorate-ssh {}\" {} {}\n", arguments, lookup.type,
                     lookup.blob);
}

std::string UnavailableMessage(std::string_view reason_in_hex) {
  return fmt::format(
      "the Git server on this machine is unavailable, and cannot verify your key: {}\n"
      "quorate: try again in a moment, on a new connection if ssh shares one (ssh -O exit HOST)",
      Printable(HexDecode(reason_in_hex).value_or(""), kUnavailableReasonBytesMax));
}

}  // namespace quorate::ssh
