#include "txn/git_view.h"

#include <memory>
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

Status ShowRefs(const Snapshot& snapshot, const RepositoryInfo& repository, std::string_view prefix,
                const git::HiddenRefs& hidden,
                const std::function<Status(const git::AdvertisedRef&)>& add) {
  Status added = Ok();
  const Status walked = snapshot.ForEachRef(repository.id, prefix, [&](const Ref& ref) {
    if (hidden.Hides(ref.name)) {
      return true;
    }
    Result<git::AdvertisedRef> shown = ShowRef(snapshot, repository, ref.name, ref.value);
    added = shown ? add(*shown) : Status(std::move(shown).error());
    return added.has_value();
  });
  QUORATE_TRY(Status(walked));
  return added;
}

Status WriteGitView(env::FileSystem& files, const Snapshot& snapshot,
                    const RepositoryInfo& repository, const std::string& path,
                    std::vector<std::string> objects, const ViewChoice& choice) {
  const git::AdvertisedRef head =
      QUORATE_TRY(ShowRef(snapshot, repository, "HEAD", repository.head));
  git::ViewOptions options{.path = path,
                           .objects_directories = std::move(objects),
                           .format = repository.format,
                           .head_symref_target = repository.head.symref,
                           .head_id = head.id};
  if (choice.left_out.Hides("HEAD")) {
    options.head_symref_target = "refs/unborn";
  }
  QUORATE_TRY(snapshot.ForEachConfig(repository.id, "", [&options](const git::ConfigEntry& entry) {
    options.config.push_back(entry);
    return true;
  }));
  const auto writer = QUORATE_TRY(git::ViewWriter::Create(files, std::move(options)));
  QUORATE_TRY(ShowRefs(snapshot, repository, "", choice.left_out,
                       [&writer](const git::AdvertisedRef& ref) { return writer->Add(ref); }));
  return writer->Finish();
}

}  // namespace quorate::txn
