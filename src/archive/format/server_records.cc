#include "archive/format/server_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "access/records.h"
#include "cluster/meta/event_feed.h"

namespace quorate::archive {
namespace {

// The numbers in a file's first line. A release must refuse a file of which it would restore only a part.
constexpr int kFormerServerFormat = 1;
constexpr int kManifestFormat =
    4;  // Formats 2 and 3 differ from it only in the keys that they can have.
constexpr int kFormatWithRunningTime = 5;  // It has what cluster version 7 adds.
constexpr std::string_view kSetBack = "set-back.";

using Names = std::vector<ManifestFileName>;

std::string ServerLine(int format) {
  return fmt::format("quorate server {}", format);
}

bool IsKnownServerLine(const std::optional<std::string>& line) {
  for (int format = kFormerServerFormat; format <= kFormatWithRunningTime; ++format) {
    if (line == ServerLine(format)) {
      return true;
    }
  }
  return false;
}

// Returns whether the record says where a webhook or script starts or stands.
bool HasHookPosition(std::string_view key, std::string_view value) {
  if (key.starts_with("webhook/")) {
    const Result<access::Webhook> webhook = access::DecodeWebhook(value);
    return webhook && webhook->epoch != 0;
  }
  if (key.starts_with("hook/")) {
    const Result<access::Script> script = access::DecodeScript(value);
    return script && script->epoch != 0;
  }
  return key.starts_with("archived/") && value.contains(" webhook/");
}

int FormatOfRecord(std::string_view key, std::string_view value) {
  return HasHookPosition(key, value) || key.starts_with(kPurgeListKeys) ||
                 key.starts_with(kCopyKeys) || key.starts_with(cluster::kFeedKeys)
             ? kFormatWithRunningTime
             : kManifestFormat;
}

void AppendSetLine(std::string& text, std::string_view key, std::string_view value) {
  text += "set ";
  AppendWord(text, key);
  text += ' ';
  AppendWord(text, value);
  text += '\n';
}

std::string LinesOfChanges(const RecordChanges& changes) {
  std::string text;
  for (const auto& change : changes) {
    if (const std::optional<std::string>& value = change.second) {
      AppendSetLine(text, change.first, *value);
    } else {
      text += fmt::format("remove {}\n", Word(change.first));
    }
  }
  return text;
}

std::string FirstLineOf(const ManifestFile& file) {
  if (file.progress) {
    return ServerLine(kFormatWithRunningTime);
  }
  int format = std::max(kManifestFormat, file.packed ? file.packed->format() : 0);
  for (const auto& [key, value] : file.changes) {
    format = std::max(format, FormatOfRecord(key, value ? *value : std::string_view()));
  }
  return ServerLine(format);
}

// Takes a file in pieces, and holds only the keys that its caller keeps.
class ManifestParser {
 public:
  // Both arguments must outlive this object.
  ManifestParser(const ManifestFileName& name, const RecordFilter& keeps)
      : name_(name), keeps_(keeps) {}

  void Add(std::string_view piece) {
    rest_ += piece;
    Parse(BeforeSeal().rfind('\n') + 1);  // 0 without a whole line.
  }

  Result<ManifestFile> Finish() {
    Parse(BeforeSeal().size());
    const Sealer::End end = sealer_.Finish();
    if (rest_ != end.line || (!name_.digest.empty() && name_.digest != end.digest_of_file)) {
      return Damaged(name_.path(), "its bytes have changed");
    }
    if (!IsKnownServerLine(first_)) {
      return Error(Code::kInvalidArgument, name_.path() + " was written by a newer release");
    }
    if (!is_readable_) {
      return Damaged(name_.path(), "a line cannot be read");
    }
    file_.is_manifest = first_ != ServerLine(kFormerServerFormat);
    return std::move(file_);
  }

 private:
  std::string_view BeforeSeal() const {
    return {rest_.data(), rest_.size() - std::min(rest_.size(), Sealer::kLineBytes)};
  }

  void Parse(std::size_t bytes) {
    std::string_view text(rest_.data(), bytes);
    sealer_.Add(text);
    if (!first_ && !text.empty()) {
      first_ = TakeLine(text);
    }
    while (is_readable_ && !text.empty()) {
      is_readable_ = ParseLine(WordsOf(TakeLine(text)));
    }
    rest_.erase(0, bytes);
  }

  bool ParseLine(const std::vector<std::string_view>& words) {
    const auto first = words.size() >= 2 ? TextOfWord(words[1]) : std::nullopt;
    const auto second = words.size() == 3 ? TextOfWord(words[2]) : std::nullopt;
    if (!first || words.size() > 3 || (words.size() == 3 && !second)) {
      return false;
    }
    if (words[0] == (second ? "set" : "remove")) {
      Set(*first, second);
    } else if (words[0] == "follows" && second) {
      file_.follows = {.name = *first, .digest = *second};
    } else if (const auto micros = ParseNumber<std::int64_t>(*first);
               words[0] == "ran" && micros && *micros >= 0) {
      file_.progress = {.running_time = std::chrono::microseconds(ClampTime(*micros))};
    } else if (words[0] == "cluster" && !second) {
      file_.cluster = *first;
    } else if (const auto seconds = ParseNumber<std::int64_t>(*first);
               words[0] == "keep" && seconds) {
      file_.keep_seconds = *seconds;
    } else if (const auto term = ParseNumber<std::uint64_t>(*first); words[0] == "term" && term) {
      file_.begins_term = *term;
    } else {
      return false;
    }
    return true;
  }

  void Set(const std::string& key, const std::optional<std::string>& value) {
    if (!value || !keeps_ || keeps_(key, *value)) {
      file_.changes.insert_or_assign(file_.changes.end(), key, value);
    } else if (!name_.all) {
      file_.changes[key] = std::nullopt;  // The caller may have kept its former value.
    }
  }

  const ManifestFileName& name_;
  const RecordFilter& keeps_;
  std::string rest_;
  Sealer sealer_;
  std::optional<std::string> first_;  // Line.
  bool is_readable_ = true;
  ManifestFile file_;
};

// ManifestFile::ApplyTo() without a second copy of the keys.
void MoveChanges(RecordChanges& changes, ServerRecords& records) {
  while (!changes.empty()) {
    const auto change = changes.extract(changes.begin());
    if (std::optional<std::string>& value = change.mapped()) {
      records.insert_or_assign(records.end(), std::move(change.key()), *std::move(value));
    } else {
      records.erase(change.key());
    }
  }
}

// The first file of the timeline that was being written at a time.
std::size_t FindTimelineAt(const Names& names, const std::vector<TimeSpan>& times,
                           std::int64_t unix_micros) {
  std::size_t begin = 0;
  for (std::size_t i = 1; i < names.size(); ++i) {
    if (names[i].timeline != names[i - 1].timeline && times[i].latest <= unix_micros) {
      begin = i;
    }
  }
  return begin;
}

std::optional<TimeSpan> FindGap(const TimeSpan& before, const TimeSpan& after,
                                std::int64_t moment) {
  const TimeSpan gap{.earliest = before.latest, .latest = after.earliest};
  const bool is_long =
      std::chrono::microseconds(gap.latest - gap.earliest - kClockErrorUnseenMax) > kHeartbeat;
  const bool has_moment =
      gap.earliest + kClockErrorUnseenMax < moment && moment < gap.latest - kClockSlack;
  return is_long && has_moment ? std::optional(gap) : std::nullopt;
}

// A former leader may have written a file in between. Files of one entry are ordered by their times, which may be wrong.
std::optional<std::size_t> FindFollowed(const Names& names, std::size_t begin, std::size_t at,
                                        const std::string& followed) {
  std::size_t end = at + 1;
  while (end < names.size() && names[end].timeline == names[at].timeline &&
         names[end].lsn == names[at].lsn) {
    ++end;
  }
  const std::optional<ManifestFileName> wanted = ManifestFileName::Parse(followed);
  for (; wanted && end > begin; --end) {
    if (names[end - 1].unix_micros == wanted->unix_micros &&
        names[end - 1].ToString() == followed) {
      return end - 1;
    }
  }
  return std::nullopt;
}

// Walks back from `state.last` to a file with all keys, but not beyond `begin`. Goes round damage, because most keys do not
// depend on one file.
Result<std::vector<ManifestFile>> ReadBack(const ArchiveFiles& files, const Names& names,
                                           const std::vector<TimeSpan>& times, std::size_t begin,
                                           const RecordFilter& keeps, ServerState& state) {
  std::vector<ManifestFile> parts;
  std::set<std::size_t> read;
  std::size_t at = state.index;
  const auto note = [&](Error damage) {
    state.damage.push_back(std::move(damage));
    state.complete_until = at == begin ? 0 : times[at - 1].latest;
  };
  for (;;) {
    read.insert(at);
    state.first = names[*read.begin()];
    Result<ManifestFile> file = ReadManifestFile(files, names[at], keeps);
    if (!file && file.error().code() != Code::kCorruption) {
      return std::move(file).error();
    }
    if (!file) {
      note(std::move(file).error());
    } else if (const ManifestFile& part = parts.emplace_back(*std::move(file)); names[at].all) {
      return parts;
    } else if (part.is_manifest) {
      if (const auto followed = FindFollowed(names, begin, at, part.follows.name);
          followed && !read.contains(*followed)) {
        at = *followed;
        continue;
      }
      note(Damaged("server/" + part.follows.name, "it is missing"));
    } else if (at == begin) {
      note(Damaged(names[at].path(), "the files before it are missing"));
    }
    if (*read.begin() == begin) {
      return parts;
    }
    at = *read.begin() - 1;
  }
}

}  // namespace

void PackedRecords::Add(std::string_view key, std::string_view value) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  const std::size_t line_bytes_max = 3 * (key.size() + value.size()) + 8;
  if (pieces_.empty() || pieces_.back().size() + line_bytes_max > kPieceBytes) {
    pieces_.emplace_back().reserve(kPieceBytes - 1);
  }
  AppendSetLine(pieces_.back(), key, value);
  ++size_;
  format_ = std::max(format_, FormatOfRecord(key, value));
}

ServerRecords PackedRecords::Unpack() const {
  ServerRecords records;
  for (std::string_view text : pieces_) {
    while (!text.empty()) {
      const std::vector<std::string_view> words = WordsOf(TakeLine(text));
      records.emplace(TextOfWord(words[1]).value_or(""), TextOfWord(words[2]).value_or(""));
    }
  }
  return records;
}

bool IsManifestKey(std::string_view key) {
  return !key.starts_with("node/") && key != "next-partition" && !key.starts_with("archive/") &&
         !key.starts_with("cluster/") && !key.starts_with("members/") &&
         !key.starts_with("secret/");
}

RecordChanges Difference(const ServerRecords& before, const ServerRecords& after) {
  RecordChanges changes;
  for (const auto& [key, value] : after) {
    if (const auto old = before.find(key); old == before.end() || old->second != value) {
      changes[key] = value;
    }
  }
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) {
      changes[key] = std::nullopt;
    }
  }
  return changes;
}

std::string ManifestFileName::ToString() const {
  return fmt::format("{:020}-{:020}{}.{}", unix_micros, lsn.value,
                     digest.empty() ? "" : fmt::format(".{}.{}", timeline, digest),
                     all ? "all" : "changes");
}

std::optional<ManifestFileName> ManifestFileName::Parse(std::string_view text) {
  const std::vector<std::string_view> parts = WordsOf(text, '.');
  const std::vector<std::string_view> numbers = WordsOf(parts.front(), '-');
  ManifestFileName name{.unix_micros = ParseNumber<std::int64_t>(numbers.front()).value_or(0),
                        .lsn = Lsn{ParseNumber<std::uint64_t>(numbers.back()).value_or(0)},
                        .all = parts.back() == "all"};
  if (parts.size() == 4) {
    name.timeline = ParseNumber<std::uint32_t>(parts[1]).value_or(0);
    name.digest = parts[2];
  }
  return name.ToString() == text ? std::optional(name) : std::nullopt;
}

void ManifestFile::ApplyTo(ServerRecords& records) const {
  if (packed) {
    records.merge(std::exchange(records, packed->Unpack()));
  }
  for (const auto& [key, value] : changes) {
    if (value) {
      records[key] = *value;
    } else {
      records.erase(key);
    }
  }
}

bool IsOrderedBefore(const ManifestFileName& one, const ManifestFileName& other) {
  return std::tie(one.timeline, one.lsn, one.unix_micros) <
         std::tie(other.timeline, other.lsn, other.unix_micros);
}

Result<Names> ListManifestFiles(const ArchiveFiles& files, std::int64_t from_unix_micros) {
  Names names;
  const std::string after = from_unix_micros > 0 ? fmt::format("{:020}", from_unix_micros) : "";
  for (const ListedFile& file : QUORATE_TRY(files.ListAfter("server", after))) {
    const bool points = file.name.starts_with(kSetBack);
    const auto name = file.name < after
                          ? std::nullopt  // A folder lists them all.
                          : ManifestFileName::Parse(
                                std::string_view(file.name).substr(points ? kSetBack.size() : 0));
    if (name && (name->unix_micros < from_unix_micros) == points) {
      names.push_back(*name);
    }
  }
  std::ranges::sort(names, IsOrderedBefore);
  return names;
}

Result<Names> ListRecentManifestFiles(const ArchiveFiles& files, std::int64_t unix_micros) {
  constexpr std::int64_t kWidening = 8;
  const std::int64_t time = ClampTime(unix_micros);
  std::int64_t from = time - std::chrono::microseconds(kRecentListing).count();
  while (from > 0) {
    Names names = QUORATE_TRY(ListManifestFiles(files, from));
    const auto full = std::ranges::find_if(names.rbegin(), names.rend(), [&](const auto& name) {
      return name.all && from <= name.unix_micros && name.unix_micros <= time;
    });
    if (full == names.rend()) {
      from = time - kWidening * (time - from);
      continue;
    }
    const std::int64_t earliest =
        std::ranges::min_element(names.rbegin(), full + 1, {}, &ManifestFileName::unix_micros)
            ->unix_micros;
    if (earliest >= from) {
      std::erase_if(names,
                    [from](const ManifestFileName& name) { return name.unix_micros < from; });
      return names;
    }
    from = earliest;
  }
  return ListManifestFiles(files);
}

std::string SetBackNameOf(const ManifestFileName& name) {
  return std::string(kSetBack) + name.ToString();
}

Status WriteSetBack(ArchiveFiles& files, const ManifestFileName& name) {
  return files.Write("server/" + SetBackNameOf(name), "");
}

Result<ManifestFile> ReadManifestFile(const ArchiveFiles& files, const ManifestFileName& name,
                                      const RecordFilter& keeps) {
  ManifestParser parser(name, keeps);
  QUORATE_TRY(files.Read(name.path(), [&parser](std::string_view piece) {
    parser.Add(piece);
    return Ok();
  }));
  return parser.Finish();
}

Result<ManifestFileName> WriteManifestFile(ArchiveFiles& files, ManifestFileName name,
                                           const ManifestFile& file) {
  std::string text = fmt::format("{}\n", FirstLineOf(file));
  text += fmt::format("cluster {}\nfollows {} {}\nkeep {}\n", Word(file.cluster),
                      Word(file.follows.name), Word(file.follows.digest), file.keep_seconds);
  text += file.begins_term == 0 ? "" : fmt::format("term {}\n", file.begins_term);
  if (file.progress) {
    text += fmt::format("ran {}\n", file.progress->running_time.count());
  }
  std::vector<std::string_view> pieces = {text};
  if (file.packed) {
    pieces.insert(pieces.end(), file.packed->pieces().begin(), file.packed->pieces().end());
  }
  const std::string changes = LinesOfChanges(file.changes);
  pieces.emplace_back(changes);
  Sealer sealer;
  for (const std::string_view piece : pieces) {
    sealer.Add(piece);
  }
  const Sealer::End end = sealer.Finish();
  name.digest = end.digest_of_file;
  QUORATE_TRY(files.Write(name.path(), [&](const ArchiveFiles::Append& append) -> Status {
    for (const std::string_view piece : pieces) {
      QUORATE_TRY(append(piece));
    }
    return append(end.line);
  }));
  return name;
}

Result<ServerState> LoadServerState(const ArchiveFiles& files, const Names& names,
                                    std::int64_t until_unix_micros, std::int64_t now_unix_micros,
                                    const RecordFilter& keeps) {
  if (names.empty()) {
    return Error(Code::kNotFound, fmt::format("{} has no archive yet", files.address()));
  }
  const ManifestTimes dated = DateManifests(names, now_unix_micros);
  const std::vector<TimeSpan>& times = dated.files;
  const std::size_t begin = FindTimelineAt(names, times, until_unix_micros);
  const auto has_next = [&names](std::size_t i) {
    return i + 1 < names.size() && names[i + 1].timeline == names[i].timeline;
  };
  std::size_t at = begin;
  while (has_next(at) && times[at + 1].latest <= until_unix_micros) {
    ++at;
  }
  ServerState state{.last = names[at],
                    .index = at,
                    .time = times[at],
                    .next = has_next(at) ? std::optional(names[at + 1]) : std::nullopt,
                    .doubt = dated.FindDoubt(until_unix_micros)};
  if (has_next(at)) {
    state.gap = FindGap(times[at], times[at + 1], until_unix_micros);
  }
  for (std::size_t i = at + 1; i < names.size(); ++i) {
    if (times[i].earliest <= until_unix_micros && until_unix_micros < times[i].latest) {
      state.unplaced.emplace_back(names[i], WidenToFaults(times[i], dated.faults));
    }
  }
  std::vector<ManifestFile> parts = QUORATE_TRY(ReadBack(files, names, times, begin, keeps, state));
  for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
    MoveChanges(part->changes, state.records);
    state.keep_seconds = part->keep_seconds;
  }
  return state;
}

}  // namespace quorate::archive
