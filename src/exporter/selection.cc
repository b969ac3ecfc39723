#include "exporter/selection.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorate::exporter {
namespace {

bool NamesObject(const std::optional<txn::RefValue>& value) {
  return value && value->symref.empty();
}

std::string TextOfValue(const std::optional<txn::RefValue>& value) {
  return NamesObject(value) ? value->id.ToHex() : value.value_or(txn::RefValue()).symref;
}

// The repository may be an import of an earlier export.
std::string FindFreePrefix(const Image& image) {
  for (int number = 1;; ++number) {
    const std::string name = number == 1 ? "refs/export" : fmt::format("refs/export-{}", number);
    const auto next = image.refs.lower_bound(name + "/");
    if (!image.refs.contains(name) &&
        (next == image.refs.end() || !next->first.starts_with(name + "/"))) {
      return name + "/";
    }
  }
}

class Selector {
 public:
  Selector(Image& image, objects::ReachedObjects& objects, Report& report)
      : image_(image), objects_(objects), report_(report), prefix_(FindFreePrefix(image)) {}

  Status Run() {
    QUORATE_TRY(AddPresent());
    QUORATE_TRY(ReplaceLost());
    for (const txn::RefEvent& move : image_.tail) {
      QUORATE_TRY(AddTailMove(move));
    }
    QUORATE_TRY(image_.has_lost_refs && image_.knows_removals ? AddFound() : Ok());
    if (!lacking_.empty()) {
      report_.errors.push_back(fmt::format("{} objects are missing or damaged, the first: {}",
                                           lacking_.size(), first_lack_));
    }
    return Ok();
  }

 private:
  Status Add(const std::vector<git::ObjectId>& tips) {
    return objects_.Add(tips, excluded_, [this](const git::ObjectId& id, const Error& why) {
      if (why.code() == Code::kConflict) {
        report_.errors.push_back(fmt::format(
            "object {} is left out because it was purged later, but a reference needs it",
            id.ToHex()));
      } else if (lacking_.insert(id).second && first_lack_.empty()) {
        first_lack_ = why.message();
      }
    });
  }

  // A push after a purge may have brought the object back. The server then serves it, too.
  Status AddPresent() {
    const std::optional<txn::RefEvent> newest = image_.FindNewestMove();
    for (const auto& [id, time] : image_.purged) {
      if (!newest || newest->time_unix_micros <= time) {
        excluded_.insert(id);
      }
    }
    std::vector<git::ObjectId> tips;
    for (const auto& [name, value] : image_.refs) {
      if (value.symref.empty()) {
        tips.push_back(value.id);
      }
    }
    QUORATE_TRY(Add(tips));
    for (const auto& [id, time] : image_.purged) {
      if (objects_.Contains(id)) {
        report_.warnings.push_back(
            fmt::format("object {} was purged, but a later push has brought it back", id.ToHex()));
      } else {
        excluded_.insert(id);
      }
    }
    return Ok();
  }

  // For an object that no present reference names.
  bool MayAdd(const git::ObjectId& id) {
    return objects_.CanRead(id) && !objects_.WouldReach(id, excluded_);
  }

  // Git refuses most commands in a repository with a reference to a missing object.
  Status ReplaceLost() {
    std::set<std::string> lost;
    for (const auto& [name, value] : image_.refs) {
      if (value.symref.empty() && !objects_.Contains(value.id)) {
        lost.insert(name);
      }
    }
    std::vector<git::ObjectId> earlier;
    image_.ForEachMove([&](const txn::RefEvent& move) {
      if (image_.knows_removals && lost.contains(move.name) && NamesObject(move.before) &&
          MayAdd(move.before->id)) {
        txn::RefValue& value = image_.refs[move.name];
        report_.errors.push_back(
            fmt::format("{} has its value from before entry {}, because {} is missing", move.name,
                        move.lsn.value, value.id.ToHex()));
        value = *move.before;
        earlier.push_back(value.id);
        lost.erase(move.name);
      }
      return !lost.empty();
    });
    for (const std::string& name : lost) {
      report_.errors.push_back(
          fmt::format("{} is left out, because {} is missing", name, image_.refs[name].id.ToHex()));
      image_.refs.erase(name);
    }
    return Add(earlier);
  }

  Status AddTailMove(const txn::RefEvent& move) {
    report_.tail.push_back({.lsn = move.lsn.value,
                            .name = move.name,
                            .before = TextOfValue(move.before),
                            .after = TextOfValue(move.after)});
    if (!NamesObject(move.before)) {
      return Ok();
    }
    const git::ObjectId& before = move.before->id;
    // The new value may be left out, if a later entry of the tail purges it.
    if (NamesObject(move.after) && objects_.IsAncestor(before, move.after->id) &&
        (objects_.Contains(before) || excluded_.empty())) {
      return Ok();
    }
    if (!MayAdd(before)) {
      report_.warnings.push_back(
          fmt::format("the value of {} before entry {} is left out, because its objects were "
                      "purged or are missing",
                      move.name, move.lsn.value));
      return Ok();
    }
    report_.tail.back().kept_as = fmt::format("{}before-{}/{}", prefix_, move.lsn.value, move.name);
    image_.refs[report_.tail.back().kept_as] = *move.before;
    return Add({before});
  }

  Status AddFound() {
    objects::ReachedObjects::Ids tips = QUORATE_TRY(objects_.FindOtherTips());
    // A user has deleted or replaced these.
    image_.ForEachMove([&tips](const txn::RefEvent& move) {
      if (NamesObject(move.before)) {
        tips.erase(move.before->id);
      }
      return !tips.empty();
    });
    std::size_t count = 0;
    for (const git::ObjectId& id : tips) {
      if (MayAdd(id)) {
        image_.refs[prefix_ + "found/" + id.ToHex()] = {
            .id = id, .peeled = objects_.Peel(id), .symref = {}};
        QUORATE_TRY(Add({id}));
        ++count;
      }
    }
    if (count > 0) {
      report_.errors.push_back(fmt::format(
          "{}found/ has {} commits or tags whose references may be lost", prefix_, count));
    }
    return Ok();
  }

  Image& image_;
  objects::ReachedObjects& objects_;
  Report& report_;
  const std::string prefix_;
  objects::ReachedObjects::Ids excluded_;
  objects::ReachedObjects::Ids lacking_;
  std::string first_lack_;
};

}  // namespace

Status Select(Image& image, objects::ReachedObjects& objects, Report& report) {
  return Selector(image, objects, report).Run();
}

}  // namespace quorate::exporter
