// Types that the parsers and writers of the Git protocols share: services, versions, values of
// capabilities, and references as clients see them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "git/object/object_id.h"

namespace quorate::git {

enum class Service : std::uint8_t { kUploadPack, kReceivePack };

// "git-upload-pack" or "git-receive-pack".
std::string_view ServiceName(Service service);
std::optional<Service> ParseServiceName(std::string_view name);

enum class ProtocolVersion : std::uint8_t { kV0 = 0, kV1 = 1, kV2 = 2 };

// The value of a Git-Protocol header (or GIT_PROTOCOL): keys separated by colons, of which only
// version=N is known. As in Git, the highest version that we speak wins. Anything else is v0.
ProtocolVersion ParseGitProtocol(std::string_view header);

// "version=2", as in GIT_PROTOCOL.
std::string_view ProtocolVersionKey(ProtocolVersion version);

// A reference as a writer takes it. The views are borrowed for the call.
struct AdvertisedRef {
  std::string_view name{};  // "HEAD", or a full name.
  ObjectId id{};  // The object that it resolves to. Zero for a symbolic reference without a target.
  std::optional<ObjectId> peeled{};  // For an annotated tag, the object that it finally names.
  std::string_view symref_target{};  // For a symbolic reference; otherwise empty.
};

// Appends `id` in hexadecimal without a temporary string, because an advertisement can have
// hundreds of thousands of ids.
void AppendHex(std::string& out, const ObjectId& id);

// A client's agent or session id, fit for a log: printable ASCII without spaces (others become
// '.'), cut to 256 bytes.
std::string SanitizedToken(std::string_view value);

}  // namespace quorate::git
