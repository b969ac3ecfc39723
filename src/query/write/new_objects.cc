#include "query/write/new_objects.h"

#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/utf8.h"
#include "git/object/parsed_object.h"
#include "git/pack/pack_writer.h"
#include "git/ref_name.h"
#include "query/history/mailmap.h"
#include "query/history/object_text.h"

namespace quorate::query {
namespace {

// Git drops punctuation around a name, and what would end it.
std::string WithoutCrud(std::string_view text) {
  const auto is_crud = [](char c) {
    return static_cast<unsigned char>(c) <= ' ' ||
           std::string_view(",:;<>\"\\'").find(c) != std::string_view::npos;
  };
  while (!text.empty() && is_crud(text.front())) {
    text.remove_prefix(1);
  }
  while (!text.empty() && is_crud(text.back())) {
    text.remove_suffix(1);
  }
  std::string kept(text);
  std::erase_if(kept, [](char c) { return c == '\n' || c == '<' || c == '>'; });
  return kept;
}

Result<std::string> IdentityLine(std::string_view role, const Identity& who) {
  if (who.seconds < 0) {
    return Error(Code::kInvalidArgument, fmt::format("the date of the {} is before 1970", role));
  }
  return fmt::format("{} {} <{}> {}\n", role, who.name, who.email, who.Date());
}

Result<std::string> CleanIdentityLine(std::string_view role, Identity who) {
  who.name = WithoutCrud(who.name);
  who.email = WithoutCrud(who.email);
  return who.name.empty() ? Error(Code::kInvalidArgument, fmt::format("the {} has no name", role))
                          : IdentityLine(role, who);
}

// The size of the first character, or 0 if Git does not take it for UTF-8.
std::size_t CharacterBytes(std::string_view text) {
  std::string_view rest = text;
  const char32_t point = TakeCodePoint(rest).value_or(0);
  const bool is_no_character = (point >= 0xfdd0 && point <= 0xfdef) || (point & 0xfffeU) == 0xfffe;
  return is_no_character ? 0 : text.size() - rest.size();
}

std::string WithLatin1Converted(std::string_view text) {
  std::string converted;
  while (!text.empty()) {
    const std::size_t size = CharacterBytes(text);
    const auto byte = static_cast<unsigned char>(text.front());
    converted += size > 0 ? std::string(text.substr(0, size))
                          : std::string{static_cast<char>(0xc0 | byte >> 6),
                                        static_cast<char>(0x80 | (byte & 0x3f))};
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return converted;
}

std::string SignatureHeader(git::ObjectFormat format, std::string_view signature) {
  std::string header = signature.empty()                    ? ""
                       : format == git::ObjectFormat::kSha1 ? "gpgsig"
                                                            : "gpgsig-sha256";
  while (!signature.empty()) {
    header += fmt::format(" {}\n", TakeLine(signature));
  }
  return header;
}

Status AddLinks(Repo& repo, const ObjectId& id, ObjectType type, std::vector<ObjectId>& links) {
  if (type == ObjectType::kTag) {
    links.push_back(QUORATE_TRY(repo.TargetOf(id)));
  } else if (type == ObjectType::kCommit) {
    const git::CommitLinks commit = QUORATE_TRY(repo.ReadLinks(id));
    links.insert(links.end(), commit.parents.begin(), commit.parents.end());
    links.push_back(commit.tree);
  } else if (type == ObjectType::kTree) {
    const objects::SharedObject tree = QUORATE_TRY(repo.Read(id, type));
    // The old entries of nested wide folders would pile up.
    for (std::string_view rest = tree.content; !rest.empty();) {
      QUORATE_TRY(repo.Step());
      if (const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(repo.format(), rest));
          entry.type() &&
          (entry.id == repo.empty_tree() || QUORATE_TRY(repo.objects().IsQuarantined(entry.id)))) {
        links.push_back(entry.id);
      }
    }
  }
  return Ok();
}

}  // namespace

std::string Identity::Date() const {
  const int minutes = std::max(minutes_east, -minutes_east);
  return fmt::format("{} {}{:02}{:02}", seconds, minutes_east < 0 ? '-' : '+', minutes / 60,
                     minutes % 60);
}

Result<Identity> AuthorOf(Repo& repo, const ObjectId& commit) {
  const std::shared_ptr<const Mailmap> mailmap = QUORATE_TRY(Mailmap::Of(repo));
  return AuthorOf(QUORATE_TRY(ReadCommit(repo, commit, mailmap.get())));
}

Result<Identity> AuthorOf(const CommitText& commit) {
  const std::optional<Person>& person = commit.author;
  if (!person) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the commit {} has no author", commit.id.ToHex()));
  }
  constexpr std::size_t kZoneBytes = 5;
  const std::string& zone = person->timezone;
  int digits = 0;
  if (zone.size() == kZoneBytes) {
    std::from_chars(zone.data() + 1, zone.data() + zone.size(), digits);
  }
  return Identity{
      .name = person->name,
      .email = person->email,
      .seconds = person->date.value_or(0),
      .minutes_east = (zone.starts_with('-') ? -1 : 1) * (digits / 100 * 60 + digits % 100)};
}

Result<ObjectId> WriteCommit(Repo& repo, const NewCommit& commit) {
  std::string head = fmt::format("tree {}\n", commit.tree.ToHex());
  for (const ObjectId& parent : commit.parents) {
    if (const std::string line = fmt::format("parent {}\n", parent.ToHex());
        head.find(line) == std::string::npos) {
      head += line;
    }
  }
  head += WithLatin1Converted(QUORATE_TRY(CleanIdentityLine("author", commit.author)));
  head += WithLatin1Converted(QUORATE_TRY(CleanIdentityLine("committer", commit.committer)));
  const std::string body = "\n" + WithLatin1Converted(commit.message);
  if (head.contains('\0') || body.contains('\0')) {
    return Error(Code::kInvalidArgument, "a name or the message has a NUL byte");
  }
  if (commit.sign) {
    head += SignatureHeader(repo.format(), QUORATE_TRY(commit.sign(head + body)));
  }
  return repo.objects().Write(ObjectType::kCommit, head + body);
}

Result<ObjectId> WriteTag(Repo& repo, const ObjectId& target, std::string_view name,
                          const Identity& tagger, std::string_view message) {
  if (!git::IsValidRefName(fmt::format("refs/tags/{}", name)) ||
      (tagger.name + tagger.email).find_first_of(std::string_view("<>\n\0", 4)) !=
          std::string::npos) {
    return Error(Code::kInvalidArgument, "the name of the tag or its tagger is malformed");
  }
  const ObjectType type = QUORATE_TRY(repo.ReadInfo(target)).type;
  const std::string line = QUORATE_TRY(IdentityLine("tagger", tagger));
  return repo.objects().Write(ObjectType::kTag,
                              fmt::format("object {}\ntype {}\ntag {}\n{}\n{}", target.ToHex(),
                                          git::TypeName(type), name, line, message));
}

Status PackNewObjects(Repo& repo, const std::vector<ObjectId>& tips, const Sink& sink) {
  constexpr std::uint64_t kInProcessBytesMax = 4 << 20;
  std::vector<std::pair<ObjectId, ObjectType>> objects;
  absl::flat_hash_set<ObjectId> seen;
  std::uint64_t bytes = 0;
  for (std::vector<ObjectId> open = tips; !open.empty();) {
    const ObjectId id = open.back();
    open.pop_back();
    QUORATE_TRY(repo.Step());
    if (id == repo.empty_tree()) {  // Git uses it without writing it.
      QUORATE_TRY(repo.objects().Write(ObjectType::kTree, ""));
    }
    if (QUORATE_TRY(repo.objects().IsQuarantined(id)) && seen.insert(id).second) {
      const ObjectInfo info = QUORATE_TRY(repo.ReadInfo(id));
      objects.emplace_back(id, info.type);
      bytes += info.size;
      QUORATE_TRY(AddLinks(repo, id, info.type, open));
    }
  }
  std::string items;  // Entries of the pack, or lines for Git.
  for (const auto& [id, type] : objects) {
    items += bytes > kInProcessBytesMax
                 ? id.ToHex() + "\n"
                 : git::WholeEntry(type, QUORATE_TRY(repo.Read(id, type)).content);
  }
  return bytes > kInProcessBytesMax
             ? repo.RunGit({.arguments = {"pack-objects", "--quiet", "--stdout",
                                          "--delta-base-offset", "--threads=1"},
                            .input = std::move(items)},
                           sink)
             : sink(
                   git::SealPack(repo.format(), static_cast<std::uint32_t>(objects.size()), items));
}

}  // namespace quorate::query
