// Compresses a stream at the levels that `git archive` uses. The output does not depend on how the
// input is cut into pieces.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::service {

// For one thread at a time. Calls fail like the sink, which may pause a fiber.
class Compressor {
 public:
  enum class Method : std::uint8_t { kNone, kDeflate, kGzip, kBzip2 };

  static std::unique_ptr<Compressor> Create(Method method, query::Sink sink);
  // Of the libraries. Other versions may write other bytes.
  static std::string Versions();

  Compressor() = default;
  Compressor(const Compressor&) = delete;
  Compressor& operator=(const Compressor&) = delete;
  virtual ~Compressor() = default;

  Status Write(std::string_view bytes);
  Status Finish() { return Compress(block_, /*is_last=*/true); }

 private:
  virtual Status Compress(std::string& block, bool is_last) = 0;

  std::string block_;
};

}  // namespace quorate::service
