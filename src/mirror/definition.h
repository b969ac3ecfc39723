// Turns what a person asks for into the record of a mirror.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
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
  std::string credential{};  // For HTTP: USER:PASSWORD, or a token.
  std::string host_key{};    // For SSH: public keys, or lines of ssh-keyscan.
};

// Makes the id, and for SSH a key. kInvalidArgument; the message has no secret.
Result<access::Mirror> Define(const NewMirror& wanted);

// Whether `mirror` may join the others of its repository. kAlreadyExists, kInvalidArgument, kResourceExhausted.
Status CheckFitsWith(const std::vector<access::Mirror>& others, const access::Mirror& mirror);

// Never 0.
std::uint64_t NewRandomId();

}  // namespace quorate::mirror
