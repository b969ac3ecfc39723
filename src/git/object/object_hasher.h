// ObjectHasher computes the id of an object that a client has sent. Like Git, it detects collision
// attacks on SHA-1. One thread at a time may use it.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/object_id.h"

struct qc_sha1;

namespace quorate::git {

class ObjectHasher {
 public:
  // The caller passes ObjectHeader() to Update() first, and then the content.
  explicit ObjectHasher(ObjectFormat format);

  void Update(std::string_view bytes);
  // Fails with kInvalidArgument if the bytes are part of an attack. Call it once.
  Result<ObjectId> Finish();

 private:
  const std::unique_ptr<qc_sha1, void (*)(qc_sha1*)> sha1_;  // Null for SHA-256.
  std::optional<Sha256Hasher> sha256_;
};

}  // namespace quorate::git
