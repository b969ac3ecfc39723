#include "objects/internal/store/stray_objects.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "git/object/link_scanner.h"
#include "git/object/object.h"
#include "git/object/parsed_object.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

bool CanBeParsed(git::ObjectFormat format, const git::Object& object) {
  switch (object.type) {
    case git::ObjectType::kCommit:
      return git::ParseCommit(format, object.content).has_value();
    case git::ObjectType::kTag:
      return git::ParseTag(format, object.content).has_value();
    case git::ObjectType::kTree:
      for (std::string_view rest = object.content; !rest.empty();) {
        if (!git::TakeTreeEntry(format, rest)) {
          return false;
        }
      }
      return true;
    case git::ObjectType::kBlob:
      break;
  }
  return true;
}

class StraySearch {
 public:
  StraySearch(StoreContext& store, const ReachedObjects::Ids& excluded,
              const std::function<bool(const git::ObjectId&)>& is_reached)
      : store_(store), excluded_(excluded), is_reached_(is_reached) {}

  Result<ReachedObjects::Strays> Run(const std::vector<git::ObjectId>& starts) {
    for (const git::ObjectId& start : starts) {
      QUORATE_TRY(Walk(start));
    }
    ReachedObjects::Strays strays;
    for (const auto& [id, stray] : strays_) {
      if (stray.type && stray.is_withheld) {
        ++strays.withheld;
      } else if (stray.type && !stray.is_linked) {
        strays.tips[id] = *stray.type;
      }
    }
    return strays;
  }

 private:
  struct Stray {
    std::optional<git::ObjectType> type{};  // The type is nullopt if the object was not read.
    bool is_withheld = false;
    bool is_linked = false;  // By one that is not withheld.
  };
  struct Visit {
    git::ObjectId id{};
    std::vector<git::ObjectId> links{};
    std::size_t next = 0;
  };

  // Settles each object after all that it refers to.
  Status Walk(const git::ObjectId& start) {
    QUORATE_TRY(Enter(start));
    while (!path_.empty()) {
      if (Visit& visit = path_.back(); visit.next < visit.links.size()) {
        const git::ObjectId link = visit.links[visit.next++];
        QUORATE_TRY(Enter(link));
      } else {
        Settle(visit);
        path_.pop_back();
      }
    }
    return Ok();
  }

  Status Enter(const git::ObjectId& id) {
    if (is_reached_(id) || !strays_.try_emplace(id).second) {
      return Ok();
    }
    Stray& stray = strays_.at(id);
    if (IsForbidden(id)) {
      stray.is_withheld = true;
      return Ok();
    }
    const auto read = store_.reader.Find(id, std::numeric_limits<std::uint64_t>::max());
    if (!read) {
      return read.error().code() == Code::kCorruption ? Ok() : Status(read.error());
    }
    const std::optional<git::Object>& object = *read;
    if (!object || !CanBeParsed(store_.format, *object)) {
      return Ok();
    }
    stray = {.type = object->type, .is_withheld = IsForbiddenAsOtherType(*object)};
    Visit visit{.id = id};
    git::ForEachLink(store_.format, object->type, object->content, [&](const git::ObjectId& to) {
      if (!is_reached_(to)) {
        visit.links.push_back(to);
      }
    });
    path_.push_back(std::move(visit));
    return Ok();
  }

  void Settle(const Visit& visit) {
    Stray& stray = strays_.at(visit.id);
    for (const git::ObjectId& link : visit.links) {
      stray.is_withheld = stray.is_withheld || strays_.at(link).is_withheld;
    }
    for (const git::ObjectId& link : visit.links) {
      strays_.at(link).is_linked = strays_.at(link).is_linked || !stray.is_withheld;
    }
  }

  bool IsForbidden(const git::ObjectId& id) const {
    return excluded_.contains(id) || store_.reader.IsDropped(id);
  }

  // In a salvaged pack, one wrong bit of an entry's type gives the same content a new name.
  bool IsForbiddenAsOtherType(const git::Object& object) const {
    constexpr std::array kTypes = {git::ObjectType::kCommit, git::ObjectType::kTree,
                                   git::ObjectType::kBlob, git::ObjectType::kTag};
    const auto is_forbidden = [&](git::ObjectType type) {
      const Result<git::ObjectId> id = git::HashObject(store_.format, type, object.content);
      return id && IsForbidden(*id);
    };
    return (!excluded_.empty() || store_.dropped.any()) &&
           std::ranges::any_of(kTypes, is_forbidden);
  }

  StoreContext& store_;
  const ReachedObjects::Ids& excluded_;
  const std::function<bool(const git::ObjectId&)>& is_reached_;
  absl::flat_hash_map<git::ObjectId, Stray> strays_;
  std::vector<Visit> path_;
};

}  // namespace

Result<ReachedObjects::Strays> FindStrayObjects(
    StoreContext& store, const std::vector<git::ObjectId>& starts,
    const ReachedObjects::Ids& excluded,
    const std::function<bool(const git::ObjectId&)>& is_reached) {
  return StraySearch(store, excluded, is_reached).Run(starts);
}

}  // namespace quorate::objects::internal
