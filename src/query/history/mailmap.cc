#include "query/history/mailmap.h"

#include <absl/strings/ascii.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "query/files/tree.h"

namespace quorate::query {
namespace {

struct Mention {
  std::string name;
  std::string email;
};

std::optional<Mention> TakeMention(std::string_view& line) {
  const std::size_t open = line.find('<');
  const std::size_t close = line.find('>', open);
  if (close == std::string_view::npos) {
    return std::nullopt;
  }
  Mention mention{std::string(line.substr(0, open)),
                  std::string(line.substr(open + 1, close - open - 1))};
  absl::StripAsciiWhitespace(&mention.name);
  line.remove_prefix(close + 1);
  return mention;
}

Result<std::optional<ObjectId>> FindMailmapBlob(Repo& repo, const ObjectId& head) {
  constexpr std::uint64_t kBytesMax = 1 << 20;
  const std::optional<ObjectId> tree = QUORATE_TRY(repo.Peel(head, ObjectType::kTree));
  const std::optional<Entry> entry =
      tree ? QUORATE_TRY(FindEntry(repo, *tree, ".mailmap")) : std::nullopt;
  return entry && entry->is_blob() && QUORATE_TRY(repo.ReadInfo(entry->id)).size <= kBytesMax
             ? std::optional(entry->id)
             : std::nullopt;
}

}  // namespace

Mailmap::Mailmap(std::string_view text, std::optional<ObjectId> blob) : blob_(blob) {
  while (!text.empty()) {
    AddLine(TakeLine(text));
  }
}

void Mailmap::AddLine(std::string_view line) {
  const std::optional<Mention> proper = line.starts_with('#') ? std::nullopt : TakeMention(line);
  if (!proper || proper->email.empty()) {
    return;
  }
  const std::optional<Mention> written = TakeMention(line);
  const Mention key = written.value_or(Mention{"", proper->email});
  Proper& entry = people_[{absl::AsciiStrToLower(key.email), absl::AsciiStrToLower(key.name)}];
  // Lines without a written name add up. Others replace each other.
  entry = key.name.empty() ? entry : Proper();
  entry.name = proper->name.empty() ? entry.name : proper->name;
  entry.email = written ? proper->email : entry.email;
}

void Mailmap::Apply(std::string& name, std::string& email) const {
  if (people_.empty()) {
    return;
  }
  std::pair key(absl::AsciiStrToLower(email), absl::AsciiStrToLower(name));
  auto found = people_.find(key);
  if (found == people_.end()) {
    key.second.clear();
    found = people_.find(key);
  }
  if (found != people_.end()) {
    name = found->second.name.value_or(name);
    email = found->second.email.value_or(email);
  }
}

Result<std::shared_ptr<const Mailmap>> Mailmap::Of(Repo& repo) {
  static const auto empty = std::make_shared<const Mailmap>("", std::nullopt);
  auto& cache = repo.caches().mailmaps;
  const std::optional<ObjectId> head = QUORATE_TRY(repo.host().RecentHead());
  if (const auto known = head ? cache.Find(*head) : empty) {
    return *known;
  }
  // A quarantine without its store lacks HEAD.
  if (!QUORATE_TRY(repo.objects().FindHead(*head))) {
    return empty;
  }
  std::shared_ptr<const Mailmap> mailmap = empty;
  std::size_t bytes = 0;
  if (const std::optional<ObjectId> blob = QUORATE_TRY(FindMailmapBlob(repo, *head))) {
    const objects::SharedObject text = QUORATE_TRY(repo.Read(*blob, ObjectType::kBlob));
    const auto known = cache.Find(*blob);
    mailmap = known ? *known : std::make_shared<const Mailmap>(text.content, blob);
    bytes = text.content.size();
    cache.Insert(*blob, mailmap, bytes);
  }
  cache.Insert(*head, mailmap, bytes);
  return mailmap;
}

Status UseMailmap(Repo& repo, GitCommand& command) {
  const std::shared_ptr<const Mailmap> mailmap = QUORATE_TRY(Mailmap::Of(repo));
  if (mailmap->blob()) {
    command.arguments.insert(command.arguments.begin(),
                             {"-c", "mailmap.blob=" + mailmap->blob()->ToHex()});
  }
  return Ok();
}

}  // namespace quorate::query
