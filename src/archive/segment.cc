#include "archive/segment.h"

#include <fmt/format.h>

#include <charconv>

#include "base/bytes.h"
#include "base/digest.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kFirstLine = "quorate changes 1\n";
constexpr std::string_view kSeal = "end ";

Error Damaged(std::string_view what) {
  return Error(Code::kCorruption,
               fmt::format("{} is damaged, or was written by a newer release", what));
}

template <class Number>
std::optional<Number> ParseNumber(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

// "-": nothing; "@refs/heads/main": symbolic.
std::string ValueWord(const std::optional<txn::RefValue>& value) {
  if (!value) {
    return "-";
  }
  return value->symref.empty() ? value->id.ToHex() : "@" + Word(value->symref);
}

std::optional<std::optional<txn::RefValue>> ParseValue(git::ObjectFormat format,
                                                       std::string_view word) {
  if (word == "-") {
    return std::optional<txn::RefValue>();
  }
  txn::RefValue value;
  if (word.starts_with('@')) {
    value.symref = TextOfWord(word.substr(1)).value_or("");
    if (value.symref.empty()) {
      return std::nullopt;
    }
    return std::optional(value);
  }
  const std::optional<git::ObjectId> id = git::ObjectId::FromHex(format, word);
  if (!id) {
    return std::nullopt;
  }
  value.id = *id;
  return std::optional(value);
}

// Reads the lines of a segment after the first.
class Reader {
 public:
  Result<Segment> Read(std::string_view text) {
    while (!text.empty()) {
      const std::string_view line = text.substr(0, text.find('\n'));
      text.remove_prefix(std::min(line.size() + 1, text.size()));
      if (!ReadLine(WordsOf(line))) {
        return Damaged("a segment of the archive");
      }
    }
    return std::move(segment_);
  }

 private:
  bool ReadLine(const std::vector<std::string_view>& words) {
    const std::string_view kind = words.front();
    if (kind == "ref" || kind == "config") {
      return !segment_.changes.empty() && words.size() >= 2 &&
             (kind == "ref" ? ReadMove(words) : ReadConfig(words));
    }
    if (kind == "change" && words.size() == 5) {
      return ReadChange(words);
    }
    if (kind == "pack" && words.size() == 3) {
      return ReadPack(words);
    }
    if (words.size() != 2) {
      return false;
    }
    const std::optional<std::string> text = TextOfWord(words[1]);
    if (kind == "repository" && text) {
      segment_.repository = *text;
    } else if (kind == "format" && (text == "sha1" || text == "sha256") &&
               segment_.changes.empty()) {  // The ids of the changes have this format.
      segment_.format = text == "sha1" ? git::ObjectFormat::kSha1 : git::ObjectFormat::kSha256;
    } else if (const auto range = SegmentRange::Parse(words[1]); kind == "range" && range) {
      segment_.range = *range;
    } else if (kind == "refs" && text) {
      segment_.refs_digest = *text;
    } else {
      return false;
    }
    return true;
  }

  bool ReadPack(const std::vector<std::string_view>& words) {
    const auto file = TextOfWord(words[1]);
    const auto digest = TextOfWord(words[2]);
    segment_.pack_file = file.value_or("");
    segment_.pack_digest = digest.value_or("");
    return file && digest;
  }

  bool ReadChange(const std::vector<std::string_view>& words) {
    const auto lsn = ParseNumber<std::uint64_t>(words[1]);
    const auto time = ParseNumber<std::int64_t>(words[2]);
    const auto id = HexDecode(words[3]);
    const auto actor = TextOfWord(words[4]);
    if (!lsn || !time || !id || !actor) {
      return false;
    }
    segment_.changes.push_back({.lsn = Lsn{*lsn},
                                .transaction_id = *id,
                                .actor = *actor,
                                .time_unix_micros = *time,
                                .moves = {},
                                .configs = {}});
    return true;
  }

  bool ReadMove(const std::vector<std::string_view>& words) {
    const auto name = TextOfWord(words[1]);
    const auto before = words.size() == 4 ? ParseValue(segment_.format, words[2]) : std::nullopt;
    const auto after = words.size() == 4 ? ParseValue(segment_.format, words[3]) : std::nullopt;
    if (!name || !before || !after) {
      return false;
    }
    segment_.changes.back().moves.push_back({.name = *name, .before = *before, .after = *after});
    return true;
  }

  bool ReadConfig(const std::vector<std::string_view>& words) {
    const auto name = TextOfWord(words[1]);
    if (!name) {
      return false;
    }
    txn::CommittedChange::ConfigMove move{.name = *name, .before = {}, .after = {}};
    for (std::size_t i = 2; i < words.size(); ++i) {
      const auto value = TextOfWord(words[i]);
      if (!value) {
        return false;
      }
      move.after.push_back(*value);
    }
    segment_.changes.back().configs.push_back(std::move(move));
    return true;
  }

  Segment segment_;
};

}  // namespace

std::string SegmentRange::ToString() const {
  return fmt::format("{:020}-{:020}", after.value, last.value);
}

std::optional<SegmentRange> SegmentRange::Parse(std::string_view text) {
  constexpr std::size_t kDigits = 20;
  if (text.size() != 2 * kDigits + 1 || text[kDigits] != '-') {
    return std::nullopt;
  }
  const auto after = ParseNumber<std::uint64_t>(text.substr(0, kDigits));
  const auto last = ParseNumber<std::uint64_t>(text.substr(kDigits + 1));
  return after && last ? std::optional(SegmentRange{.after = Lsn{*after}, .last = Lsn{*last}})
                       : std::nullopt;
}

std::string Segment::Encode() const {
  std::string text(kFirstLine);
  text +=
      fmt::format("repository {}\nformat {}\nrange {}\npack {} {}\n", Word(repository),
                  git::FormatName(format), range.ToString(), Word(pack_file), Word(pack_digest));
  for (const txn::CommittedChange& change : changes) {
    text += fmt::format("change {} {} {} {}\n", change.lsn.value, change.time_unix_micros,
                        HexEncode(change.transaction_id), Word(change.actor));
    for (const txn::CommittedChange::Move& move : change.moves) {
      text += fmt::format("ref {} {} {}\n", Word(move.name), ValueWord(move.before),
                          ValueWord(move.after));
    }
    for (const txn::CommittedChange::ConfigMove& move : change.configs) {
      text += "config " + Word(move.name);
      for (const std::string& value : move.after) {
        text += " " + Word(value);
      }
      text += "\n";
    }
  }
  text += fmt::format("refs {}\n", Word(refs_digest));
  return Seal(std::move(text));
}

Result<Segment> Segment::Decode(std::string_view bytes) {
  std::string_view text = QUORATE_TRY(Unseal(bytes));
  if (!text.starts_with(kFirstLine)) {
    return Damaged("a segment of the archive");
  }
  return Reader().Read(text.substr(kFirstLine.size()));
}

Result<std::string> DigestOfRefs(const txn::Snapshot& snapshot, RepositoryId repository) {
  Sha256Hasher hasher;
  QUORATE_TRY(snapshot.ForEachRef(repository, "", [&hasher](const txn::Ref& ref) {
    hasher.Update(fmt::format("{} {}\n", ValueWord(ref.value), Word(ref.name)));
    return true;
  }));
  return hasher.Finish().ToHex();
}

std::string Word(std::string_view text) {
  if (text.empty()) {
    return "-";
  }
  std::string word;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    // A lone "-" stands for nothing.
    if (byte <= ' ' || byte >= 0x7f || c == '%' || (c == '-' && text.size() == 1)) {
      word += fmt::format("%{:02x}", byte);
    } else {
      word += c;
    }
  }
  return word;
}

std::optional<std::string> TextOfWord(std::string_view word) {
  std::string text;
  if (word == "-") {
    return text;
  }
  for (std::size_t i = 0; i < word.size(); ++i) {
    if (word[i] != '%') {
      text += word[i];
      continue;
    }
    const auto byte = HexDecode(word.substr(i + 1, 2));
    if (!byte || byte->size() != 1) {
      return std::nullopt;
    }
    text += *byte;
    i += 2;
  }
  return text;
}

std::vector<std::string_view> WordsOf(std::string_view line) {
  std::vector<std::string_view> words;
  for (;;) {
    const std::size_t space = line.find(' ');
    words.push_back(line.substr(0, space));
    if (space == std::string_view::npos) {
      return words;
    }
    line.remove_prefix(space + 1);
  }
}

std::string Seal(std::string text) {
  const std::string digest = Sha256(text).ToHex();
  text += fmt::format("{}{}\n", kSeal, digest);
  return text;
}

Result<std::string_view> Unseal(std::string_view bytes) {
  constexpr std::size_t kSealBytes = kSeal.size() + 64 + 1;
  if (bytes.size() < kSealBytes) {
    return Damaged("a file of the archive");
  }
  const std::string_view text = bytes.substr(0, bytes.size() - kSealBytes);
  return bytes.substr(text.size()) == fmt::format("{}{}\n", kSeal, Sha256(text).ToHex())
             ? Result<std::string_view>(text)
             : Damaged("a file of the archive");
}

}  // namespace quorate::archive
