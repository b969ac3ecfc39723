// Turns what a person asks for into the record of a mirror.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/mirrors.h"
#include "base/result.h"

namespace quorate::mirror {

struct NewMirror {
  std::string name{};
  bool pushes = false;
  std::string url{};                // For HTTP it may contain USER:PASSWORD.
  std::vector<std::string> refs{};  // None: branches and tags.
  std::optional<std::int64_t> every_seconds{};
  std::string credential{};   // For HTTP: USER:PASSWORD, or a token.
  std::string host_key{};     // For SSH: public keys, or lines of ssh-keyscan.
  std::string private_key{};  // For SSH. Empty: the mirror gets a new one.
  bool skips_lfs = false;
};

// Makes the id, and for SSH perhaps a key. kInvalidArgument; the message has no secret.
Result<access::Mirror> Define(const NewMirror& wanted);

// The members of NewMirror that can change. An empty credential removes the stored one.
struct MirrorChange {
  std::optional<std::string> url{};
  std::optional<std::vector<std::string>> refs{};
  std::optional<std::int64_t> every_seconds{};
  std::optional<std::string> credential{};
  std::optional<std::string> host_key{};
  std::optional<std::string> private_key{};
  std::optional<bool> skips_lfs{};
};

// Keeps the id. A stored password never passes to another host. A credential may open other repositories too, so it passes
// to another URL only with `may_reuse_credential`. Otherwise HTTP needs a new one, and SSH gets a new key. Fails like Define().
Result<access::Mirror> Redefine(access::Mirror mirror, const MirrorChange& change,
                                bool may_reuse_credential);
// Compares what Redefine() can change.
bool HasSameSettings(const access::Mirror& a, const access::Mirror& b);

// Whether a shell at the other server needs no quotes around this path.
bool IsPlainSshPath(std::string_view path);

// Whether `mirror` may join the others of its repository. kAlreadyExists, kInvalidArgument, kResourceExhausted.
Status CheckFitsWith(const std::vector<access::Mirror>& others, const access::Mirror& mirror);

// Never 0.
std::uint64_t NewRandomId();

}  // namespace quorate::mirror
