#include "query/browse/search.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "query/browse/text_finder.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"

namespace quorate::query {
namespace {

Result<std::vector<TextFinder>> FindersFor(const SearchOptions& options) {
  if (options.is_pattern) {
    return std::vector{QUORATE_TRY(TextFinder::ForPattern(options.wanted, options.match_case))};
  }
  std::vector<TextFinder> whole = {
      QUORATE_TRY(TextFinder::For(options.wanted, options.match_case))};
  std::vector<TextFinder> words;
  for (std::string_view rest = options.wanted; options.in_names && !rest.empty();) {
    if (const std::string_view word = TakeLine(rest, ' '); !word.empty()) {
      words.push_back(QUORATE_TRY(TextFinder::For(word, options.match_case)));
    }
  }
  return words.empty() ? whole : words;
}

FoundLine ExcerptOfLine(std::uint64_t number, std::string_view before, std::string_view match,
                        std::string_view after) {
  constexpr std::size_t kAroundBytes = 200;
  after.remove_suffix(after.ends_with('\r') ? 1 : 0);
  const std::size_t begin =
      StartOfLetter(before, before.size() - std::min(before.size(), kAroundBytes));
  const std::size_t end = StartOfLetter(after, kAroundBytes);
  // A pattern can match a whole line of any length.
  constexpr std::size_t kMatchBytesMax = 1024;
  if (match.size() > kMatchBytesMax) {
    return {number, std::string(before.substr(begin)),
            std::string(match.substr(0, StartOfLetter(match, kMatchBytesMax))), "", true};
  }
  return {number, std::string(before.substr(begin)), std::string(match),
          std::string(after.substr(0, end)), begin > 0 || end < after.size()};
}

// Gives the numbers of the lines at ascending positions in one text.
struct LineCounter {
  const char* position = nullptr;
  std::uint64_t number = 1;

  std::uint64_t NumberAt(const char* next) {
    number += static_cast<std::uint64_t>(std::count(std::exchange(position, next), next, '\n'));
    return number;
  }
};

class FileSearch {
 public:
  FileSearch(Repo& repo, DeclaredEncodings& declared, const SearchOptions& options,
             std::vector<TextFinder> finders, const Visit<FoundFile>& visit)
      : repo_(repo),
        declared_(declared),
        options_(options),
        finders_(std::move(finders)),
        ascii_(options.is_pattern             ? TextFinder::ForPartsOfPattern(options.wanted)
               : IsPlainAscii(options.wanted) ? std::optional(finders_.front())
                                              : std::nullopt),
        visit_(visit) {}

  Result<SearchEnd> Run(const Entry& within) {
    const auto take = [this](const Entry& entry) -> Result<bool> {
      QUORATE_TRY(Take(entry));
      return true;
    };
    const Status walked =
        within.is_folder() ? WalkTree(repo_, within.id, within.path, take) : Take(within);
    QUORATE_TRY(UntilEnough(walked));
    return SearchEnd{walked ? std::nullopt : std::optional(entries_ - 1), skipped_};
  }

 private:
  Status Take(const Entry& entry) {
    constexpr std::uint64_t kEntriesMax = 2'000'000;
    if (++entries_ > kEntriesMax) {
      return Error(Code::kResourceExhausted,
                   "a search covers at most 2,000,000 paths; narrow it to a folder");
    }
    if (entries_ <= options_.offset) {
      return Ok();
    }
    if (read_bytes_ >= options_.read_bytes_max) {
      return Enough();
    }
    return options_.in_names ? SearchName(entry) : entry.is_blob() ? SearchContent(entry) : Ok();
  }

  std::uint64_t Weighted(std::uint64_t bytes) const {
    constexpr std::uint64_t kFreeSteps = 8;
    return options_.is_pattern ? bytes * (1 + finders_.front().StepsPerByte() / kFreeSteps) : bytes;
  }

  Status SearchName(const Entry& entry) {
    const std::string path = DecodeName(entry.path);
    read_bytes_ += Weighted(path.size());
    QUORATE_TRY(options_.is_pattern ? repo_.host().Pace() : Ok());
    const auto finds = [&path](const TextFinder& one) { return one.FindIn(path).has_value(); };
    return std::ranges::all_of(finders_, finds) ? visit_({.entry = entry}) : Ok();
  }

  Status SearchContent(const Entry& entry) {
    constexpr std::uint64_t kFileBytesMax = 8 << 20;
    constexpr std::uint64_t kCountedBytesMin = 4 << 10;
    const std::uint64_t size = QUORATE_TRY(repo_.ReadInfo(entry.id)).size;
    if (size > kFileBytesMax) {
      skipped_ += 1;
      return Ok();
    }
    read_bytes_ += std::max(Weighted(size), kCountedBytesMin);
    const FoundFile found = QUORATE_TRY(SearchBlob(entry, size));
    return found.line_count > 0 ? visit_(found) : Ok();
  }

  Result<FoundFile> SearchBlob(const Entry& entry, std::uint64_t size) {
    const MemoryCharge paid = QUORATE_TRY(repo_.Charge(2 * size));
    const objects::SharedObject blob = QUORATE_TRY(repo_.Read(entry.id, ObjectType::kBlob, paid));
    FoundFile found{.entry = entry};
    QUORATE_TRY(IsPlainUtf8(blob.content) ? SearchLines(WithoutByteOrderMark(blob.content), found)
                                          : SearchDecoded(blob.content, found));
    return found;
  }

  // Every guessed encoding keeps the bytes of ASCII, and UTF-16 only adds NUL bytes. So most files need no decoding.
  bool MayHaveAsciiMatch(std::string_view content) const {
    constexpr std::size_t kStrippedBytesMax =
        16 << 10;  // A look at the attributes costs less than more.
    const bool has_nul = content.contains('\0');
    if (!ascii_ || (has_nul && content.size() > kStrippedBytesMax)) {
      return true;
    }
    if (!has_nul) {
      return ascii_->FindIn(content).has_value();
    }
    std::string bytes(content);
    std::erase(bytes, '\0');
    return ascii_->FindIn(bytes).has_value();
  }

  Status SearchDecoded(std::string_view content, FoundFile& found) {
    constexpr std::uint64_t kGuessBytes = 256 << 10;  // Searching so much takes about as long.
    const bool may_match = MayHaveAsciiMatch(content);
    if (!may_match && LooksBinary(content)) {
      return Ok();
    }
    const std::string declared = QUORATE_TRY(declared_.Find(found.entry.path));
    if (!may_match && declared.empty()) {
      return Ok();
    }
    const std::optional<Encoding> encoding = FindEncoding(content, declared);
    if (!encoding) {
      return Ok();
    }
    read_bytes_ += encoding->is_guessed ? kGuessBytes : 0;
    QUORATE_TRY(repo_.host().Pace());
    const MemoryCharge paid =
        QUORATE_TRY(repo_.Charge((kDecodingMemoryFactor - 2) * content.size()));
    const std::string text = Decoder(*encoding).Decode(content);
    return SearchLines(WithoutByteOrderMark(text), found);
  }

  // One call of the finder cannot be paused, so a pattern gets a few lines at a time.
  Status SearchLines(std::string_view text, FoundFile& found) {
    constexpr std::size_t kUsualSteps = 4 << 20;
    constexpr std::size_t kStepsMax = 128 << 20;
    LineCounter counter{.position = text.data()};
    if (!options_.is_pattern) {
      return SearchPiece(text, counter, found);
    }
    const std::size_t steps = finders_.front().StepsPerByte();
    while (!text.empty()) {
      const std::string_view piece =
          text.substr(0, std::min(text.find('\n', kUsualSteps / steps), text.size() - 1) + 1);
      if (piece.size() > kStepsMax / steps) {
        skipped_ += 1;
        found = {.entry = found.entry};
        return Ok();
      }
      text.remove_prefix(piece.size());
      QUORATE_TRY(SearchPiece(piece, counter, found));
      QUORATE_TRY(repo_.host().Pace());
    }
    return Ok();
  }

  Status SearchPiece(std::string_view rest, LineCounter& counter, FoundFile& found) {
    while (!rest.empty()) {
      const std::optional<std::string_view> match = finders_.front().FindIn(rest);
      if (!match) {
        break;
      }
      const std::string_view passed(rest.data(), match->data());
      if (passed.size() == rest.size() && rest.ends_with('\n')) {  // No line begins there.
        break;
      }
      rest.remove_prefix(passed.size() + match->size());
      const std::string_view after = TakeLine(rest);
      if (++found.line_count <= options_.lines_max) {
        found.lines.push_back(ExcerptOfLine(counter.NumberAt(match->data()),
                                            passed.substr(passed.rfind('\n') + 1), *match, after));
      }
      QUORATE_TRY(repo_.Step());
    }
    return Ok();
  }

  Repo& repo_;
  DeclaredEncodings& declared_;
  const SearchOptions& options_;
  const std::vector<TextFinder> finders_;
  const std::optional<TextFinder> ascii_;  // Finds bytes in ASCII without which no file matches.
  const Visit<FoundFile>& visit_;
  std::uint64_t entries_ = 0;
  std::uint64_t read_bytes_ = 0;
  std::uint64_t skipped_ = 0;
};

}  // namespace

Status CheckSearch(const SearchOptions& options) {
  QUORATE_TRY(FindersFor(options));
  return Ok();
}

Result<SearchEnd> SearchFiles(Repo& repo, const Entry& within, DeclaredEncodings& declared,
                              const SearchOptions& options, const Visit<FoundFile>& visit) {
  std::vector<TextFinder> finders = QUORATE_TRY(FindersFor(options));
  return FileSearch(repo, declared, options, std::move(finders), visit).Run(within);
}

}  // namespace quorate::query
