// The parts of Git's pack format that the reader and the writer share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "git/object_id.h"

struct evp_md_ctx_st;

namespace quorate::git {

constexpr std::string_view kPackSignature = "PACK";
constexpr std::size_t kPackHeaderSize = 12;

// Smaller kinds of entries are the values of ObjectType.
constexpr int kOffsetDelta = 6;
constexpr int kReferenceDelta = 7;

// Returns the checksum for the end of a pack: the format's hash over everything before it. It
// detects accidents, not attacks.
std::string PackChecksum(ObjectFormat format, std::string_view bytes);

// Checks a pack or its index against the checksum at its end, piece by piece.
class TrailerCheck {
 public:
  explicit TrailerCheck(ObjectFormat format);

  void Update(std::string_view bytes);
  // Whether the file that ends here is intact. The last call.
  bool Finish();

 private:
  void Hash(std::string_view bytes);

  const std::size_t trailer_size_;
  const std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
  std::string tail_;  // The last bytes, which may be the checksum.
};

}  // namespace quorate::git
