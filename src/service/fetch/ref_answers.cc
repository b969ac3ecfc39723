#include "service/fetch/ref_answers.h"

#include <functional>
#include <optional>
#include <utility>

#include "git/advertisement.h"
#include "service/repository_settings.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

// An earlier repository with the same partition and id has the same keys. Its answers are not
// reused, because its LSNs are lower.
std::string CacheKey(const cluster::Repository& repository, std::string_view kind) {
  return std::to_string(repository.partition().value) + "/" +
         std::to_string(repository.id().value) + "/" + std::string(kind);
}

RefCache::Version VersionOf(const RepositoryView& view) {
  return {.changed = view.info.ref_version, .read_at = view.snapshot.lsn()};
}

std::string AdvertisementKey(const cluster::Repository& repository, git::Service service,
                             git::ProtocolVersion version) {
  const std::string kind =
      std::string(git::ServiceName(service)) + " " + std::string(git::ProtocolVersionKey(version));
  return CacheKey(repository, kind);
}

std::string LsRefsKey(const cluster::Repository& repository, const git::LsRefsRequest& request) {
  std::string kind = "ls-refs ";
  kind += request.peel ? 'p' : '-';
  kind += request.symrefs ? 's' : '-';
  kind += request.unborn ? 'u' : '-';
  for (const std::string& prefix : request.prefixes) {
    kind += std::to_string(prefix.size()) + ":";  // A prefix may hold any byte.
    kind += prefix;
  }
  return CacheKey(repository, kind);
}

RefCache::Answer FindKnown(const Services& services, cluster::Repository& repository,
                           const std::string& key) {
  const std::optional<Lsn> current = repository.transactions().CurrentLsn();
  return current ? services.refs.FindCurrent(key, *current) : nullptr;
}

// Returns one id for all clients while this process runs. Server and clients log it, so that their
// logs can be matched.
std::string SessionId(const Services& services, const git::RepositorySettings& settings) {
  static const std::string session = [&services] {
    std::string id = "quorate-" + std::to_string(services.deps.node.id().value) + "-" +
                     std::to_string(services.deps.clock.WallUnix().count());
    services.deps.logger.Info("session id for clients", {{"id", std::string_view(id)}});
    return id;
  }();
  return settings.advertise_session_id ? session : "";
}

git::AdvertisementOptions OptionsOf(git::ObjectFormat format, git::Service service,
                                    git::ProtocolVersion version) {
  git::AdvertisementOptions options;
  options.service = service;
  options.version = version;
  options.format = format;
  options.agent = std::string(kAgent);
  return options;
}

void ApplySettings(const git::RepositorySettings& settings, git::AdvertisementOptions& options) {
  options.atomic = settings.advertise_atomic;
  options.push_options = settings.advertise_push_options;
  options.filter = settings.allow_filter;
  options.tip_in_want = settings.allow_any_id_in_want || settings.allow_tip_id_in_want;
  options.reachable_in_want = settings.allow_any_id_in_want || settings.allow_reachable_id_in_want;
}

Result<std::string> RenderV2Capabilities(const Services& services, const RepositoryView& view) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view.snapshot, view.info.id));
  git::V2CapabilityOptions options;
  options.format = view.info.format;
  options.agent = std::string(kAgent);
  options.session_id = SessionId(services, *settings);
  options.unborn = settings->unborn == git::RepositorySettings::Unborn::kAdvertise;
  options.filter = settings->allow_filter;
  options.ref_in_want = settings->allow_ref_in_want;
  options.object_info = settings->advertise_object_info;
  std::string text;
  git::AppendV2Capabilities(text, options);
  return text;
}

Result<std::string> RenderReferences(const Services& services, const RepositoryView& view,
                                     git::Service service, git::ProtocolVersion version) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view.snapshot, view.info.id));
  const bool fetches = service == git::Service::kUploadPack;
  const git::HiddenRefs& hidden =
      fetches ? settings->hidden_from_fetches : settings->hidden_from_pushes;
  git::AdvertisementOptions options = OptionsOf(view.info.format, service, version);
  ApplySettings(*settings, options);
  options.session_id = SessionId(services, *settings);
  const git::AdvertisedRef head =
      QUORATE_TRY(txn::ShowRef(view.snapshot, view.info, "HEAD", view.info.head));
  if (!head.id.IsZero()) {
    options.head_symref_target = view.info.head.symref;
  }
  std::string text;
  git::AdvertisementWriter writer(options, text);
  if (fetches && !hidden.Hides("HEAD")) {
    writer.Add(head);
  }
  QUORATE_TRY(
      txn::ShowRefs(view.snapshot, view.info, {}, hidden, [&writer](const git::AdvertisedRef& ref) {
        writer.Add(ref);
        return Ok();
      }));
  writer.Finish();
  return text;
}

}  // namespace

Result<RefCache::Answer> RenderAdvertisement(const Services& services,
                                             const cluster::Repository& repository,
                                             const RepositoryView& view, git::Service service,
                                             git::ProtocolVersion version) {
  const auto render = [&] {
    return version == git::ProtocolVersion::kV2
               ? RenderV2Capabilities(services, view)
               : RenderReferences(services, view, service, version);
  };
  return services.refs.GetOrRender(AdvertisementKey(repository, service, version), VersionOf(view),
                                   render);
}

std::string RenderEmptyAdvertisement(git::ObjectFormat format, git::ProtocolVersion version) {
  std::string text;
  git::AdvertisementWriter writer(OptionsOf(format, git::Service::kReceivePack, version), text);
  writer.Finish();
  return text;
}

Result<RefCache::Answer> RenderLsRefs(const Services& services,
                                      const cluster::Repository& repository,
                                      const RepositoryView& view,
                                      const git::LsRefsRequest& request) {
  const auto render = [&]() -> Result<std::string> {
    const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view.snapshot, view.info.id));
    const git::HiddenRefs& hidden = settings->hidden_from_fetches;
    git::LsRefsRequest allowed = request;
    allowed.unborn = request.unborn && settings->unborn != git::RepositorySettings::Unborn::kIgnore;
    std::string text;
    git::LsRefsWriter writer(allowed, text);
    if (!hidden.Hides("HEAD")) {
      writer.Add(QUORATE_TRY(txn::ShowRef(view.snapshot, view.info, "HEAD", view.info.head)));
    }
    for (const std::string& prefix : git::MergedPrefixes(request)) {
      QUORATE_TRY(txn::ShowRefs(view.snapshot, view.info, {.prefix = prefix}, hidden,
                                [&writer](const git::AdvertisedRef& ref) {
                                  writer.Add(ref);
                                  return Ok();
                                }));
    }
    writer.Finish();
    return text;
  };
  return services.refs.GetOrRender(LsRefsKey(repository, request), VersionOf(view), render);
}

RefCache::Answer FindAdvertisement(const Services& services, cluster::Repository& repository,
                                   git::Service service, git::ProtocolVersion version) {
  return FindKnown(services, repository, AdvertisementKey(repository, service, version));
}

RefCache::Answer FindLsRefs(const Services& services, cluster::Repository& repository,
                            const git::LsRefsRequest& request) {
  return FindKnown(services, repository, LsRefsKey(repository, request));
}

Result<std::shared_ptr<const ViewCache::View>> RenderView(const Services& services,
                                                          cluster::Repository& repository,
                                                          const RepositoryView& view) {
  // The view has the hidden references, too. `git upload-pack` must know them to refuse them and
  // their objects.
  const auto render = [&](const std::string& path) {
    return txn::WriteGitView(services.deps.files, view.snapshot, view.info, path,
                             {repository.objects().objects_directory()});
  };
  return services.views.Get({repository.partition(), repository.id(), view.info.ref_version},
                            render);
}

}  // namespace quorate::service
