// Feeds objects that the check of a push accepts to everything that reads them later: the rules, the
// events of webhooks, answers to fetches, and the segments of the archive.
//
// The input is a list of records, each after "\n==" and a letter:
//   b c t g   a blob, commit, tree or tag. "@3" in it stands for the id of object 3, counted from 0
//   p         a pattern for all rules
//   s         SHA-256; l: no fsck; both only before the first object
//   o         the objects so far were in the repository before the push
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/segment.h"
#include "base/check.h"
#include "git/object/object_check.h"
#include "git/object/parsed_object.h"
#include "git/rules/push_rules.h"
#include "git/testing/checked_object.h"
#include "git/testing/no_children.h"
#include "hooks/push_event.h"
#include "objects/fetch_answer.h"
#include "objects/testing/memory_source.h"

namespace quorate::service {
namespace {

using archive::Segment;
using git::Object;
using git::ObjectId;
using git::ObjectType;

constexpr std::string_view kRecordMark = "\n==";
constexpr std::size_t kObjectsMax = 10;

class FuzzedPush {
 public:
  explicit FuzzedPush(std::string_view input) {
    for (std::size_t at = input.find(kRecordMark); at != std::string_view::npos;) {
      input.remove_prefix(at + kRecordMark.size());
      at = input.find(kRecordMark);
      if (const std::string_view record = input.substr(0, at); !record.empty()) {
        Take(record.front(), record.substr(1));
      }
    }
  }

  void Run() const {
    if (ids_.size() == old_) {
      return;
    }
    ValidateByRules();
    RenderEvent();
    AnswerFetch();
    ArchiveAndRead();
  }

 private:
  void Take(char kind, std::string_view text) {
    if (const std::size_t type = std::string_view("ctbg").find(kind); type < 4) {
      Receive(static_cast<ObjectType>(type + 1), text);
    } else if (kind == 'p' && git::IsConfigValue(text) && patterns_.size() < 2) {
      patterns_.emplace_back(text);
    } else if (kind == 's' && ids_.empty()) {
      format_ = git::ObjectFormat::kSha256;
    } else if (kind == 'l' && ids_.empty()) {
      levels_ = git::FsckLevels(false);
    } else if (kind == 'o') {
      old_ = ids_.size();
    }
  }

  std::string WithIds(ObjectType type, std::string_view text) const {
    std::string content;
    for (std::size_t i = 0; i < text.size(); ++i) {
      const auto number = static_cast<std::size_t>(i + 1 < text.size() ? text[i + 1] - '0' : -1);
      if (text[i] != '@' || number >= ids_.size()) {
        content += text[i];
        continue;
      }
      content += type == ObjectType::kTree ? std::string(ids_[number].raw()) : ids_[number].ToHex();
      ++i;
    }
    return content;
  }

  // Keeps the object if it is well-formed and everything that it refers to exists.
  void Receive(ObjectType type, std::string_view text) {
    std::string content = WithIds(type, text);
    const Result<ObjectId> id = git::HashObject(format_, type, content);
    if (!id || ids_.size() == kObjectsMax) {
      return;
    }
    const Result<git::CheckedObject> checked = git::CollectFindings(*id, type, content, levels_);
    const auto exists = [this](const git::Reference& reference) {
      return objects_.contains(reference.id) && objects_.at(reference.id).type == reference.type;
    };
    if (checked && std::ranges::all_of(checked->references, exists)) {
      objects_.emplace(*id, Object{type, std::move(content)});
      ids_.push_back(*id);
    }
  }

  hooks::FindObject Finder() const {
    return [this](const ObjectId& id, std::uint64_t size_max) -> Result<std::optional<Object>> {
      const auto found = objects_.find(id);
      if (found != objects_.end() && found->second.content.size() > size_max) {
        return Error(Code::kResourceExhausted, "too large");
      }
      return found == objects_.end() ? std::nullopt : std::optional(found->second);
    };
  }
  const ObjectId& after() const { return ids_.back(); }
  std::optional<ObjectId> before() const {
    return old_ == 0 ? std::nullopt : std::optional(ids_[old_ - 1]);
  }
  // Any bytes that the user has chosen.
  std::string AnyText() const { return objects_.at(ids_.front()).content.substr(0, 100); }

  void ValidateByRules() const {
    const git::PushRules rules =
        git::ParsePushRules({{.name = "pushrule.branch", .values = patterns_},
                             {.name = "pushrule.email", .values = patterns_},
                             {.name = "pushrule.forbiddenfile", .values = patterns_},
                             {.name = "pushrule.maxfilesize", .values = {"20"}},
                             {.name = "pushrule.message", .values = patterns_}});
    const auto find = [this](const ObjectId& id) {
      return Finder()(id, git::kParsedObjectBytesMax);
    };
    const auto new_size = [this](const ObjectId& id) -> Result<std::optional<std::uint64_t>> {
      const auto number = static_cast<std::size_t>(std::ranges::find(ids_, id) - ids_.begin());
      const bool is_new = number >= old_ && number < ids_.size();
      return is_new ? std::optional<std::uint64_t>(objects_.at(id).content.size()) : std::nullopt;
    };
    git::NoChildren children;
    git::PushRuleValidator validator(
        rules, {.find = find, .new_size = new_size}, children,
        {.trees = 300, .tree_bytes = 100'000, .files = 300, .path_bytes = 100'000});
    validator.RefusalOfBranch(AnyText());
    // An accepted object never makes the rules fail, and a refusal always has a reason.
    const bool allowed = validator.Allows(after()).value();
    QUORATE_CHECK(allowed == validator.lines().empty());
  }

  void RenderEvent() const {
    const hooks::PushedRef push = {.server_url = "http://git.example.org",
                                   .repository = "a",
                                   .format = format_,
                                   .ref = "refs/heads/" + AnyText(),
                                   .before = before(),
                                   .after = after(),
                                   .default_branch = "refs/heads/main",
                                   .default_tip = before()};
    QUORATE_CHECK(nlohmann::json::accept(hooks::RenderPushEvent(push, Finder())));
  }

  void AnswerFetch() const {
    git::FetchArguments arguments = {.wants = {after()},
                                     .depth = static_cast<std::uint32_t>(ids_.size() % 3),
                                     .include_tag = true,
                                     .thin = true};
    if (const std::optional<ObjectId> have = before()) {
      arguments.haves.push_back(*have);
    }
    int reads = 0;
    const auto answer = objects::FetchAnswer::Plan(
        format_, arguments, std::make_unique<objects::MemorySource>(objects_, reads),
        [](const objects::VisitTag&) { return Ok(); }, {});
    // Both errors leave the answer to `git upload-pack`.
    QUORATE_CHECK(answer || answer.error().code() == Code::kInvalidArgument ||
                  answer.error().code() == Code::kResourceExhausted);
    while (answer && !(*answer)->done()) {
      QUORATE_CHECK((*answer)->Next(100).has_value());
    }
  }

  // `git pack-objects` archives the objects. A segment has the names and values that users chose.
  void ArchiveAndRead() const {
    txn::CommittedChange change;
    change.transaction_id = after().raw().substr(0, 16);
    change.actor = AnyText();
    change.moves = {{.name = "refs/heads/" + AnyText(),
                     .before = std::nullopt,
                     .after = txn::RefValue{.id = after(), .peeled = std::nullopt, .symref = ""}}};
    change.configs = {{.name = "pushrule.message", .before = {}, .after = patterns_}};
    const Segment segment = {.repository = AnyText(), .format = format_, .changes = {change}};
    const Segment read = Segment::Decode(segment.Encode()).value();
    QUORATE_CHECK(read.repository == segment.repository && read.changes == segment.changes);
  }

  git::ObjectFormat format_ = git::ObjectFormat::kSha1;
  git::FsckLevels levels_;
  std::map<ObjectId, Object> objects_;
  std::vector<ObjectId> ids_;  // In the order of the input.
  std::size_t old_ = 0;        // How many of them are not new.
  std::vector<std::string> patterns_;
};

}  // namespace
}  // namespace quorate::service

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::service::FuzzedPush({reinterpret_cast<const char*>(data), size}).Run();
  return 0;
}
