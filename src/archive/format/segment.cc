#include "archive/format/segment.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/digest.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kFormerFirstLine = "quorate changes 1";
constexpr std::string_view kFirstLine = "quorate changes 2";
constexpr std::array<std::string_view, 4> kEndings = {"changes", "base", "pack",
                                                      "claim"};  // By SegmentName::Kind.

Error Unreadable() {
  return Error(Code::kCorruption, "it is damaged, or was written by a newer release");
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
      if (!ReadLine(WordsOf(TakeLine(text)))) {
        return Unreadable();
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
    if (kind == "lfs") {
      return ReadLfs(words);
    }
    if (kind == "change" && words.size() == 5) {
      return ReadChange(words);
    }
    if (kind == "pack" && words.size() == 3) {
      return ReadPack(words);
    }
    if (words.size() == 3) {
      return ReadLink(words);
    }
    if (words.size() != 2) {
      return false;
    }
    if (kind == "lacks" || kind == "shares") {
      return ReadObject(kind == "lacks", words[1]);
    }
    const std::optional<std::string> text = TextOfWord(words[1]);
    if (kind == "repository" && text) {
      segment_.repository = *text;
    } else if (kind == "format" && (text == "sha1" || text == "sha256") && !has_ids_) {
      segment_.format = text == "sha1" ? git::ObjectFormat::kSha1 : git::ObjectFormat::kSha256;
    } else if (const auto range = SegmentRange::Parse(words[1]); kind == "range" && range) {
      segment_.range = *range;
    } else if (const auto id = ParseNumber<std::uint64_t>(words[1], 16);
               kind == "id" && id && segment_.timeline != 0) {
      segment_.id = *id;
    } else if (kind == "option" && text && segment_.timeline != 0 && !segment_.changes.empty()) {
      segment_.push_options[segment_.changes.back().lsn].push_back(*text);
    } else if (kind == "lacks-lfs" && text && segment_.timeline != 0) {
      segment_.lacking_lfs.insert(*text);
    } else if (kind == "refs" && text) {
      segment_.refs_digest = *text;
    } else {
      return false;
    }
    return true;
  }

  bool ReadLink(const std::vector<std::string_view>& words) {
    if (words[0] == "timeline") {
      const auto since = ParseNumber<std::int64_t>(words[2]);
      segment_.timeline = ParseNumber<std::uint32_t>(words[1]).value_or(0);
      segment_.since = since.value_or(0);
      return segment_.timeline != 0 && since;
    }
    const auto file = TextOfWord(words[1]);
    const auto digest = TextOfWord(words[2]);
    if (!file || !digest || segment_.timeline == 0) {
      return false;
    }
    if (words[0] == "needs") {
      segment_.needs.push_back({.path = *file, .digest = *digest});
    } else if (words[0] == "claim") {
      segment_.claim_file = *file;
      segment_.claim_digest = *digest;
    } else {
      segment_.follows = {.name = *file, .digest = *digest};
    }
    return words[0] == "needs" || words[0] == "claim" || words[0] == "follows";
  }

  bool ReadObject(bool lacks, std::string_view word) {
    const std::optional<git::ObjectId> id = git::ObjectId::FromHex(segment_.format, word);
    has_ids_ = true;
    if (id && lacks) {
      segment_.lacking.insert(*id);
    } else if (id) {
      segment_.shared.push_back(*id);
    }
    return id && segment_.timeline != 0;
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
    if (!lsn || !time || !id || !actor ||
        (!segment_.changes.empty() && Lsn{*lsn} <= segment_.changes.back().lsn)) {
      return false;
    }
    has_ids_ = true;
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

  bool ReadLfs(const std::vector<std::string_view>& words) {
    const auto key = words.size() == 2 || words.size() == 3 ? TextOfWord(words[1]) : std::nullopt;
    const auto value = words.size() == 3 ? TextOfWord(words[2]) : std::nullopt;
    if (!key || !key->starts_with(txn::kLfsKeyPrefix) || (words.size() == 3 && !value) ||
        segment_.changes.empty() || segment_.timeline == 0) {
      return false;
    }
    segment_.changes.back().lfs.push_back({.key = *key, .before = std::nullopt, .after = value});
    return true;
  }

  Segment segment_{.timeline = 0};
  bool has_ids_ = false;  // Their format may not change any more.
};

std::string EncodeLinks(const Segment& segment) {
  std::string text =
      fmt::format("timeline {} {}\nid {:016x}\nfollows {} {}\n", segment.timeline, segment.since,
                  segment.id, Word(segment.follows.name), Word(segment.follows.digest));
  for (const SharedPack& pack : segment.needs) {
    text += fmt::format("needs {} {}\n", Word(pack.path), Word(pack.digest));
  }
  for (const git::ObjectId& id : segment.shared) {
    text += fmt::format("shares {}\n", id.ToHex());
  }
  for (const git::ObjectId& id : segment.lacking) {
    text += fmt::format("lacks {}\n", id.ToHex());
  }
  if (!segment.claim_file.empty()) {
    text += fmt::format("claim {} {}\n", Word(segment.claim_file), Word(segment.claim_digest));
  }
  for (const std::string& key : segment.lacking_lfs) {
    text += fmt::format("lacks-lfs {}\n", Word(key));
  }
  return text;
}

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

std::string SegmentName::ToString() const {
  const std::string_view ending = kEndings.at(static_cast<std::size_t>(kind));
  if (written != 0) {
    return fmt::format("{}.{}.{}.{}.{}", range.ToString(), timeline, written, tag, ending);
  }
  return fmt::format("{}{}{}.{}", range.ToString(), tag.empty() ? "" : ".", tag, ending);
}

std::optional<SegmentName> SegmentName::Parse(std::string_view text) {
  const std::vector<std::string_view> parts = WordsOf(text, '.');
  const auto range = SegmentRange::Parse(parts.front());
  const auto ending = std::ranges::find(kEndings, parts.back());
  if (!range || range->last <= range->after || ending == kEndings.end()) {
    return std::nullopt;
  }
  SegmentName name{.range = *range, .kind = static_cast<Kind>(ending - kEndings.begin())};
  if (parts.size() == 5) {
    name.timeline = ParseNumber<std::uint32_t>(parts[1]).value_or(0);
    name.written = ParseNumber<std::int64_t>(parts[2]).value_or(0);
    name.tag = parts[3];
  } else if (parts.size() == 3 && name.kind == Kind::kPack) {
    name.tag = parts[1];
  }
  const bool fits = name.timeline != 0 && (!name.is_base() || name.is_start());
  return fits && name.ToString() == text ? std::optional(name) : std::nullopt;
}

std::string Segment::Encode() const {
  std::string text = fmt::format("{}\n", kFirstLine);
  text +=
      fmt::format("repository {}\nformat {}\nrange {}\npack {} {}\n", Word(repository),
                  git::FormatName(format), range.ToString(), Word(pack_file), Word(pack_digest));
  text += EncodeLinks(*this);
  for (const txn::CommittedChange& change : changes) {
    text += fmt::format("change {} {} {} {}\n", change.lsn.value, change.time_unix_micros,
                        HexEncode(change.transaction_id), Word(change.actor));
    if (const auto options = push_options.find(change.lsn); options != push_options.end()) {
      for (const std::string& option : options->second) {
        text += fmt::format("option {}\n", Word(option));
      }
    }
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
    for (const txn::CommittedChange::LfsMove& move : change.lfs) {
      text += fmt::format("lfs {}{}\n", Word(move.key), move.after ? " " + Word(*move.after) : "");
    }
  }
  text += fmt::format("refs {}\n", Word(refs_digest));
  return Seal(std::move(text));
}

Result<Segment> Segment::Decode(std::string_view bytes) {
  std::string_view text = QUORATE_TRY(Unseal(bytes));
  const std::string_view first = TakeLine(text);
  if (first != kFirstLine && first != kFormerFirstLine) {
    return Unreadable();
  }
  return Reader().Read(text);
}

Result<std::string> DigestOfRefs(const txn::Snapshot& snapshot, RepositoryId repository) {
  Sha256Hasher hasher;
  QUORATE_TRY(snapshot.ForEachRef(repository, "", [&hasher](const txn::Ref& ref) {
    hasher.Update(fmt::format("{} {}\n", ValueWord(ref.value), Word(ref.name)));
    return true;
  }));
  return hasher.Finish().ToHex();
}

}  // namespace quorate::archive
