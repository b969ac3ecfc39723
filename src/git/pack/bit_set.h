// BitSet: a set of small numbers, with the layout of Git's reachability bitmaps. Pure.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

namespace quorate::git {

class BitSet {
 public:
  static constexpr std::uint32_t kEnd = std::numeric_limits<std::uint32_t>::max();

  BitSet() = default;
  explicit BitSet(std::vector<std::uint64_t> words) : words_(std::move(words)) {}

  bool Has(std::uint32_t number) const {
    return number / 64 < words_.size() && (words_[number / 64] & BitOf(number)) != 0;
  }
  void Add(std::uint32_t number) {
    Extend(number / 64 + 1);
    words_[number / 64] |= BitOf(number);
  }
  void Remove(std::uint32_t number) {
    if (Has(number)) {
      words_[number / 64] ^= BitOf(number);
    }
  }

  void AddAll(const BitSet& other) {
    Extend(other.words_.size());
    for (std::size_t i = 0; i < other.words_.size(); ++i) {
      words_[i] |= other.words_[i];
    }
  }
  void RemoveAll(const BitSet& other) {
    for (std::size_t i = 0; i < std::min(words_.size(), other.words_.size()); ++i) {
      words_[i] &= ~other.words_[i];
    }
  }

  std::uint32_t Count() const {
    std::uint32_t count = 0;
    for (const std::uint64_t word : words_) {
      count += static_cast<std::uint32_t>(std::popcount(word));
    }
    return count;
  }
  // The first member that is not less than `number`, or kEnd.
  std::uint32_t Next(std::uint32_t number) const {
    for (; number / 64 < words_.size(); number += 64 - number % 64) {
      if (const std::uint64_t rest = words_[number / 64] >> (number % 64); rest != 0) {
        return number + static_cast<std::uint32_t>(std::countr_zero(rest));
      }
    }
    return kEnd;
  }

 private:
  static std::uint64_t BitOf(std::uint32_t number) { return std::uint64_t{1} << (number % 64); }
  void Extend(std::size_t words) { words_.resize(std::max(words_.size(), words)); }

  std::vector<std::uint64_t> words_;
};

}  // namespace quorate::git
