#include "service/read/tag_view.h"

#include <functional>
#include <memory>
#include <string>

#include "git/view.h"
#include "service/repository_settings.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

Status ForEachFetchedTag(const RepositoryView& read,
                         const std::function<Status(const git::AdvertisedRef&)>& visit) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(read));
  return txn::ShowRefs(read.snapshot, read.info, {.prefix = "refs/tags/"},
                       settings->hidden_from_fetches, [&visit](git::AdvertisedRef tag) {
                         tag.symref_target = {};  // The view may lack the target.
                         return tag.id.IsZero() ? Ok() : visit(tag);
                       });
}

}  // namespace

Result<std::shared_ptr<const ViewCache::View>> MakeTagView(const Services& services,
                                                           const RepositoryView& read) {
  return services.views.MakeOwn([&](const std::string& path) -> Status {
    const git::ViewOptions options{
        .path = path, .format = read.info.format, .head_symref_target = "refs/unborn"};
    const auto writer = QUORATE_TRY(git::ViewWriter::Create(services.deps.files, options));
    QUORATE_TRY(ForEachFetchedTag(
        read, [&writer](const git::AdvertisedRef& tag) { return writer->Add(tag); }));
    return writer->Finish();
  });
}

Result<Sha256Digest> DigestTagView(const RepositoryView& read) {
  Sha256Hasher hasher;
  QUORATE_TRY(ForEachFetchedTag(read, [&hasher](const git::AdvertisedRef& tag) {
    hasher.Update(tag.id.raw());
    hasher.Update(tag.name);
    hasher.Update("\n");
    return Ok();
  }));
  return hasher.Finish();
}

}  // namespace quorate::service
