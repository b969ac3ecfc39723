// Lets a message of fields.h contain a Sha256Digest.
#pragma once

#include <algorithm>
#include <string>
#include <type_traits>

#include "base/digest.h"
#include "base/fields.h"

namespace quorate {

template <>
struct Fields<Sha256Digest> {
  static void Visit(auto& archive, auto& digest) {
    std::string raw(digest.view());
    archive(raw);
    if constexpr (std::decay_t<decltype(archive)>::kReads) {
      if (raw.size() == digest.bytes.size()) {
        std::ranges::copy(raw, digest.bytes.begin());
      } else {
        archive.Fail();
      }
    }
  }
};

}  // namespace quorate
