#include "cluster/meta/other_spellings.h"

#include <fmt/format.h>

#include <clocale>
#include <cwctype>
#include <optional>
#include <string_view>
#include <utility>

#include "access/records.h"
#include "base/utf8.h"
#include "cluster/meta/catalog.h"

namespace quorate::cluster {
namespace {

// Returns the letter itself unless it is one of a pair, like "ä" and "Ä".
char32_t InOtherCase(char32_t letter) {
  static auto* const unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const auto flip = [](std::wint_t one) {
    if (unicode == nullptr) {  // Then only ASCII has pairs.
      return std::iswupper(one) != 0 ? std::towlower(one) : std::towupper(one);
    }
    return ::iswupper_l(one, unicode) != 0 ? ::towlower_l(one, unicode)
                                           : ::towupper_l(one, unicode);
  };
  const std::wint_t other = flip(letter);
  return flip(other) == letter ? other : letter;
}

std::string BytesOfLetter(char32_t letter) {
  const unsigned more = letter < 0x80 ? 0 : letter < 0x800 ? 1 : letter < 0x10000 ? 2 : 3;
  const unsigned mark = more == 0 ? 0 : 0xff80U >> more;
  std::string bytes(1, static_cast<char>(mark | (letter >> (6 * more))));
  for (unsigned left = more; left > 0; --left) {
    bytes += static_cast<char>(0x80U | ((letter >> (6 * (left - 1))) & 0x3fU));
  }
  return bytes;
}

// Takes the first character of `text`. Returns it as it is written, and then in the other case if it has one.
std::vector<std::string> TakeBothCases(std::string_view& text) {
  const std::optional<char32_t> letter = TakeCodePoint(text);
  if (!letter) {
    return {std::string(std::exchange(text, {}))};
  }
  std::vector<std::string> cases = {BytesOfLetter(*letter)};
  if (const char32_t other = InOtherCase(*letter); other != *letter) {
    cases.push_back(BytesOfLetter(other));
  }
  return cases;
}

class SpellingSearch {
 public:
  // `reader` may be null. It declares every range in which another spelling could appear.
  SpellingSearch(const txn::Snapshot& meta, txn::Transaction* reader, const std::string& name)
      : meta_(meta), reader_(reader), name_(name) {}

  Result<std::vector<OtherSpelling>> Run() {
    QUORATE_TRY(Collect(std::string(kRepositoryKeyPrefix), /*are_former=*/false));
    QUORATE_TRY(Collect(std::string(access::KeyPrefix(access::Key::Kind::kFormerName)),
                        /*are_former=*/true));
    return std::move(found_);
  }

 private:
  Status Collect(const std::string& prefix, bool are_former) {
    const std::vector<std::string> keys = QUORATE_TRY(Candidates(prefix));
    for (const std::string& key : keys) {
      const std::optional<std::string> value =
          QUORATE_TRY(reader_ == nullptr ? meta_.FindKey(key) : reader_->FindKey(key));
      if (value) {
        const std::string name = key.substr(prefix.size());
        QUORATE_TRY(Add({.name = name, .present = are_former ? *value : name}));
      }
    }
    return Ok();
  }

  Status Add(OtherSpelling other) {
    const std::optional<CatalogRecord> record = QUORATE_TRY(ReadRecord(meta_, other.present));
    if (other.present != name_ && record && record->state != CatalogRecord::State::kDeleting) {
      found_.push_back(std::move(other));
    }
    return Ok();
  }

  // The other spellings with which some key begins. The name's own spelling is never declared, so that creations of
  // names with a common beginning do not conflict.
  Result<std::vector<std::string>> Candidates(std::string own) {
    std::vector<std::string> others;
    for (std::string_view rest = name_; !rest.empty();) {
      const std::vector<std::string> cases = TakeBothCases(rest);
      for (const std::string& begun : std::exchange(others, {})) {
        for (const std::string& letter : cases) {
          QUORATE_TRY(KeepIfUsed(begun + letter, others));
        }
      }
      QUORATE_TRY(cases.size() > 1 ? KeepIfUsed(own + cases.back(), others) : Ok());
      own += cases.front();
    }
    return others;
  }

  Status KeepIfUsed(const std::string& prefix, std::vector<std::string>& used) {
    constexpr int kSeeksMax = 10'000;
    if (++seeks_ > kSeeksMax) {
      return Error(Code::kResourceExhausted,
                   fmt::format("too many names resemble {}; use `quorate repo create`", name_));
    }
    const std::size_t before = used.size();
    QUORATE_TRY(meta_.ForEachKey(prefix, [&](std::string_view, std::string_view) {
      used.push_back(prefix);
      return false;
    }));
    return used.size() > before || reader_ == nullptr ? Ok()
                                                      : reader_->DeclareKeyPrefixRead(prefix);
  }

  const txn::Snapshot& meta_;
  txn::Transaction* const reader_;
  const std::string& name_;
  std::vector<OtherSpelling> found_;
  int seeks_ = 0;
};

}  // namespace

Result<std::vector<OtherSpelling>> FindOtherSpellings(const txn::Snapshot& meta,
                                                      const std::string& name) {
  return SpellingSearch(meta, nullptr, name).Run();
}

Status CheckNoOtherSpelling(txn::Transaction& transaction, const std::string& name) {
  if (QUORATE_TRY(SpellingSearch(transaction.snapshot(), &transaction, name).Run()).empty()) {
    return Ok();
  }
  return Error(Code::kPermissionDenied,
               fmt::format("{} differs only in letter case from a name that is in use", name));
}

}  // namespace quorate::cluster
