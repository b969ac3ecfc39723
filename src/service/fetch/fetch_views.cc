#include "service/fetch/fetch_views.h"

#include <set>
#include <string>

#include "git/protocol/fetch_request.h"
#include "git/protocol/pkt_line.h"
#include "service/fetch/ref_answers.h"
#include "service/repository_settings.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

Result<RefCache::Answer> Advertised(const Services& services, const cluster::Repository& repository,
                                    const RepositoryView& view) {
  return RenderAdvertisement(services, repository, view, git::Service::kUploadPack,
                             git::ProtocolVersion::kV0);
}

// Git resolves these names among all references. A combined filter may have a sparse one in any encoding.
bool NamesARevision(std::string_view fetch) {
  for (auto packet = git::TakePacket(fetch); packet && packet->has_value();
       packet = git::TakePacket(fetch)) {
    const std::string_view line = (*packet)->payload;
    if (line.starts_with("deepen-not ") || line.starts_with("filter sparse:") ||
        line.starts_with("filter combine:")) {
      return true;
    }
  }
  return false;
}

bool AreAllAdvertised(std::set<git::ObjectId> ids, git::ObjectFormat format,
                      const RefListing& advertisement) {
  for (const auto& part : advertisement.parts()) {
    for (std::string_view rest = part->text(); !rest.empty() && !ids.empty();) {
      const std::string_view line = git::TakePacket(rest).value()->payload;
      if (const auto id = git::ObjectId::FromHex(format, line.substr(0, HexSize(format)))) {
        ids.erase(*id);
      }
    }
  }
  return ids.empty();
}

}  // namespace

Result<ViewScope> ChooseViewScope(const Services& services, cluster::Repository& repository,
                                  const RepositoryView& view,
                                  std::optional<std::string_view> fetch) {
  // Git must know hidden references to refuse their objects.
  if (!fetch || NamesARevision(*fetch) || QUORATE_TRY(ReadSettings(view))->checks_wants) {
    return ViewScope::kAll;
  }
  const std::set<git::ObjectId> wants = git::WantsIn(view.info.format, *fetch);
  for (const git::ObjectId& id : wants) {
    if (const Result<bool> exists = repository.objects().Contains(id); !exists || !*exists) {
      return ViewScope::
          kAll;  // The refusal must not be shared with a request that comes after the push of the object.
    }
  }
  // The word in another place, such as the client's agent, only makes the view larger.
  if (!fetch->contains("deepen-relative")) {
    return ViewScope::kTags;
  }
  // Git deepens only the histories that references reach.
  const RefCache::Answer advertised = QUORATE_TRY(Advertised(services, repository, view));
  return AreAllAdvertised(wants, view.info.format, *advertised) ? ViewScope::kAdvertised
                                                                : ViewScope::kAll;
}

Result<std::shared_ptr<const ViewCache::View>> RenderView(const Services& services,
                                                          cluster::Repository& repository,
                                                          const RepositoryView& view,
                                                          ViewScope scope) {
  ViewKey key{repository.partition(), repository.id(), view.info.ref_version, scope};
  txn::ViewChoice choice{.only_annotated_tags = scope == ViewScope::kTags,
                         .follows_symrefs = scope == ViewScope::kAdvertised};
  if (view.overlay != nullptr) {
    key.overlay = view.overlay->key();
    choice.more_config = view.overlay->entries();
  }
  if (scope == ViewScope::kTags) {
    key.ref_version = QUORATE_TRY(RenderTags(services, repository, view))->same_since();
  } else if (scope == ViewScope::kAdvertised) {
    key.ref_version = QUORATE_TRY(Advertised(services, repository, view))->same_since();
    choice.left_out = QUORATE_TRY(ReadSettings(view))->hidden_from_fetches;
  }
  return services.views.Get(key, [&](const std::string& path) {
    return txn::WriteGitView(services.deps.files, view.snapshot, view.info, path,
                             {repository.objects().objects_directory()}, choice);
  });
}

}  // namespace quorate::service
