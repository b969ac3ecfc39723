#include "txn/git_view.h"

#include <map>
#include <optional>
#include <utility>

#include "git/view.h"

namespace quorate::txn {

Result<git::AdvertisedRef> ShowRef(const Snapshot& snapshot, const RepositoryInfo& repository,
                                   std::string_view name, const RefValue& value) {
  constexpr int kSymrefDepthMax = 5;
  git::AdvertisedRef ref{.name = name,
                         .id = git::ObjectId::Zero(repository.format),
                         .peeled = std::nullopt,
                         .symref_target = value.symref};
  RefValue at = value;
  for (int depth = 0; !at.symref.empty(); ++depth) {
    if (depth == kSymrefDepthMax) {
      return ref;  // Shown like one that points at nothing.
    }
    auto next = QUORATE_TRY(snapshot.FindRef(repository.id, at.symref));
    if (!next.has_value()) {
      return ref;
    }
    at = std::move(*next);
  }
  ref.id = at.id;
  ref.peeled = at.peeled;
  return ref;
}

Status ShowRefs(const Snapshot& snapshot, const RepositoryInfo& repository, RefRange range,
                const git::HiddenRefs& hidden,
                const std::function<Status(const git::AdvertisedRef&)>& add) {
  Status added = Ok();
  for (std::optional<std::string> next(range.first); next;) {
    const std::string first = *std::exchange(next, std::nullopt);
    range.first = first;
    QUORATE_TRY(snapshot.ForEachRefIn(repository.id, range, [&](const Ref& ref) {
      if (hidden.Hides(ref.name)) {
        next = hidden.SkipFrom(ref.name);
        return false;
      }
      Result<git::AdvertisedRef> shown = ShowRef(snapshot, repository, ref.name, ref.value);
      added = shown ? add(*shown) : Status(std::move(shown).error());
      return added.has_value();
    }));
  }
  return added;
}

namespace {

// The former values of the references that have changed since an entry. Nothing: it did not exist.
using FormerRefs = std::map<std::string, std::optional<RefValue>>;

Result<FormerRefs> FindFormerRefs(const Snapshot& snapshot, RepositoryId repository, Lsn lsn) {
  FormerRefs former;
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const RefEvent& event) {
    if (event.lsn > lsn) {
      former.insert_or_assign(event.name, event.before);  // The oldest event comes last.
    }
    return event.lsn > lsn;
  }));
  return former;
}

// Merges the current references with the former values, in the order of names.
Status WriteRefs(const Snapshot& snapshot, const RepositoryInfo& repository,
                 const ViewChoice& choice, const FormerRefs& former, git::ViewWriter& writer) {
  const git::HiddenRefs& left_out = choice.left_out;
  auto next = former.begin();
  const auto add_former_before = [&](std::optional<std::string_view> name) -> Status {
    for (; next != former.end() && (!name || next->first < *name); ++next) {
      const std::optional<RefValue>& value = next->second;
      if (value && !left_out.Hides(next->first)) {
        QUORATE_TRY(writer.Add(QUORATE_TRY(ShowRef(snapshot, repository, next->first, *value))));
      }
    }
    return Ok();
  };
  QUORATE_TRY(ShowRefs(snapshot, repository, {}, left_out, [&](git::AdvertisedRef ref) -> Status {
    QUORATE_TRY(add_former_before(ref.name));
    if (choice.follows_symrefs && !ref.id.IsZero()) {
      ref.symref_target = {};
    }
    return next != former.end() && next->first == ref.name ? Ok() : writer.Add(ref);
  }));
  return add_former_before(std::nullopt);
}

// The target of a symbolic reference may be missing in the view, so each is written with its value.
Status WriteTags(const Snapshot& snapshot, const RepositoryInfo& repository,
                 git::ViewWriter& writer) {
  return ShowRefs(snapshot, repository, {.prefix = "refs/tags/"}, {},
                  [&writer](git::AdvertisedRef ref) {
                    ref.symref_target = {};
                    return ref.peeled ? writer.Add(ref) : Ok();
                  });
}

Status WriteStored(const Snapshot& snapshot, const RepositoryInfo& repository,
                   git::ViewWriter& writer) {
  Status added = Ok();
  QUORATE_TRY(snapshot.ForEachRef(repository.id, "", [&](const Ref& ref) {
    const Result<git::AdvertisedRef> shown = ShowRef(snapshot, repository, ref.name, ref.value);
    added = shown ? writer.Add(*shown) : Status(shown.error());
    return added.has_value();
  }));
  return added;
}

}  // namespace

Status WriteGitView(env::FileSystem& files, const Snapshot& snapshot,
                    const RepositoryInfo& repository, const std::string& path,
                    std::vector<std::string> objects, const ViewChoice& choice) {
  FormerRefs former;
  if (choice.as_of) {
    former = QUORATE_TRY(FindFormerRefs(snapshot, repository.id, *choice.as_of));
    for (auto& [name, value] : former) {
      if (value && value->symref.empty() && !QUORATE_TRY(choice.exists(value->id))) {
        value.reset();
      }
    }
  }
  const auto former_head = former.extract("HEAD");
  const RefValue head =
      former_head.empty() ? repository.head : former_head.mapped().value_or(repository.head);
  git::ViewOptions options{
      .path = path,
      .objects_directories = std::move(objects),
      .format = repository.format,
      .head_symref_target =
          choice.only_annotated_tags || choice.left_out.Hides("HEAD") ? "refs/unborn" : head.symref,
      .head_id = QUORATE_TRY(ShowRef(snapshot, repository, "HEAD", head)).id,
      .for_scripts = choice.for_scripts};
  if (choice.follows_symrefs && !options.head_id.IsZero() && !choice.left_out.Hides("HEAD")) {
    options.head_symref_target.clear();
  }
  QUORATE_TRY(snapshot.ForEachConfig(repository.id, "", [&options](const git::ConfigEntry& entry) {
    options.config.push_back(entry);
    return true;
  }));
  options.config.insert(options.config.end(), choice.more_config.begin(), choice.more_config.end());
  const auto writer = QUORATE_TRY(git::ViewWriter::Create(files, std::move(options)));
  QUORATE_TRY(choice.as_stored ? WriteStored(snapshot, repository, *writer)
              : choice.only_annotated_tags
                  ? WriteTags(snapshot, repository, *writer)
                  : WriteRefs(snapshot, repository, choice, former, *writer));
  return writer->Finish();
}

}  // namespace quorate::txn
