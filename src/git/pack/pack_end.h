// PackEnd finds the end of a pack in a stream that continues. Some clients wait for the answer to a push
// without closing their side.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::git {

class PackEnd {
 public:
  // `hash_bytes` is the length of an object id.
  explicit PackEnd(std::size_t hash_bytes);
  ~PackEnd();

  PackEnd(const PackEnd&) = delete;
  PackEnd& operator=(const PackEnd&) = delete;

  // Returns how many of these bytes belong to the pack. kInvalidArgument: this is not a pack.
  Result<std::size_t> Feed(std::string_view bytes);
  bool reached() const { return state_ == State::kEnded; }

 private:
  enum class State { kHeader, kSize, kBase, kData, kChecksum, kEnded };

  Status Take(char byte);
  Result<std::size_t> Inflate(std::string_view bytes);
  void Expect(State next, std::size_t bytes);
  void EndObject();

  struct Inflater;

  const std::size_t hash_bytes_;
  State state_ = State::kHeader;
  std::size_t left_;  // Bytes of this part, if their number is known.
  std::string header_;
  std::uint32_t objects_ = 0;  // That are still to come.
  bool first_size_byte_ = true;
  int kind_ = 0;
  const std::unique_ptr<Inflater> inflater_;
};

}  // namespace quorate::git
