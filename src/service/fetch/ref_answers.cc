#include "service/fetch/ref_answers.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/repository_format_change.h"
#include "git/protocol/advertisement.h"
#include "service/repository_settings.h"
#include "service/stale_read.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

// An earlier repository with the same partition and id has the same keys. Its answers are not
// reused, because its LSNs are lower.
std::string CacheKey(const cluster::Repository& repository, std::string_view kind) {
  const ConfigOverlay* const overlay = OverlayOf(repository);
  return std::to_string(repository.partition().value) + "/" +
         std::to_string(repository.id().value) + "/" + (overlay != nullptr ? overlay->key() : "") +
         "/" + std::string(kind);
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

// Which commits an answer reflects: all before the request, or those that this replica knows.
enum class ListedState : std::uint8_t { kCurrent, kKnown };

Awaitable<Result<txn::Snapshot>> TakeListedState(cluster::Repository& repository,
                                                 ListedState state) {
  if (state == ListedState::kCurrent || ReadsStale(repository)) {
    return TakeSnapshot(repository);
  }
  return net::AwaitCallback<Result<txn::Snapshot>>(
      [&repository](Callback<Result<txn::Snapshot>> done) {
        repository.transactions().ReadKnown(std::move(done));
      });
}

// Git shows the reason of a refusal only for its first request. So that one asks if the next would probably fail.
bool ExpectsConfirmedReads(const cluster::Membership& membership, cluster::Repository& repository) {
  const NodeId leader = cluster::NodeOf(repository.transactions().members().leader);
  return leader != NodeId{} &&
         (leader == membership.self() || membership.NextHop(leader) != NodeId{}) &&
         membership.CheckContact();
}

// Returns the cached answer for `key` if it is current, without a hop to the pool. Otherwise calls `render` there.
template <class Render>
Awaitable<Result<ListingReader>> ReadListing(const Services& services,
                                             cluster::Repository& repository, std::string key,
                                             bool may_compress, ListedState state, Render render) {
  std::optional<txn::Snapshot> snapshot;
  std::optional<Lsn> current = repository.transactions().CurrentLsn();
  if (!current) {
    Result<txn::Snapshot> taken = co_await TakeListedState(repository, state);
    if (!taken) {
      co_return std::move(taken).error();
    }
    snapshot = *std::move(taken);
    current = snapshot->lsn();
  }
  const auto compresses = [may_compress](const RefCache::Answer& answer) {
    return may_compress && answer->is_worth_compressing();
  };
  const RefCache::Answer known = services.refs.FindCurrent(key, *current);
  if (known != nullptr && (!compresses(known) || known->compressed_size())) {
    co_return ListingReader(known, compresses(known));
  }
  auto read = [&](const RepositoryView& view) -> Result<ListingReader> {
    const RefCache::Answer answer = QUORATE_TRY(render(view));
    if (compresses(answer)) {
      answer->Compress();
    }
    return ListingReader(answer, compresses(answer));
  };
  co_return co_await ReadOnPool(services.deps.git, repository, std::move(snapshot),
                                std::move(read));
}

Result<RefSections> RenderSections(const RepositoryView& view, const RefQuestion& question,
                                   const RefListing* former) {
  return former == nullptr ? RefSections::Render(view, question, RefSections())
                           : RefSections::Render(view, question, former->sections());
}

// `head` replaces the first of the `parts`. Ends the answer with a flush.
RefCache::Answer Assemble(const std::string& head, AnswerParts parts, RefSections sections,
                          const RepositoryView& view, const RefListing* former) {
  static const auto flush = std::make_shared<const AnswerPart>("0000");
  parts.resize(std::max<std::size_t>(parts.size(), 1));
  const bool is_known = former != nullptr && former->parts().front()->text() == head;
  parts.front() = is_known ? former->parts().front() : std::make_shared<const AnswerPart>(head);
  parts.push_back(flush);
  return std::make_shared<const RefListing>(std::move(parts), std::move(sections),
                                            view.info.ref_version, former);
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
  // The first push may choose the format. If it may not, the server can name the remedy, which Git cannot.
  options.any_format_if_empty = service == git::Service::kReceivePack;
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

Result<RefCache::Answer> RenderV2Capabilities(const Services& services,
                                              const RepositoryView& view) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view));
  QUORATE_TRY(CheckNotImporting(*settings));
  git::V2CapabilityOptions options;
  options.format = view.info.format;
  options.agent = std::string(kAgent);
  options.session_id = SessionId(services, *settings);
  options.unborn = settings->unborn == git::RepositorySettings::Unborn::kAdvertise;
  options.filter = settings->allow_filter;
  options.object_info = settings->advertise_object_info;
  std::string text;
  git::AppendV2Capabilities(text, options);
  return RefListing::Of(std::move(text));
}

// Returns the format that a repository without references offers to a push first. SHA-256 would
// lock out the clients that know only SHA-1, although their push may still choose the format.
Result<git::ObjectFormat> FirstOfferedFormat(const RepositoryView& view) {
  const bool has_sha256 = view.info.format == git::ObjectFormat::kSha256 &&
                          QUORATE_TRY(cluster::HasFixedFormat(view.snapshot));
  return has_sha256 ? git::ObjectFormat::kSha256 : git::ObjectFormat::kSha1;
}

Result<RefCache::Answer> RenderReferences(const Services& services, const RepositoryView& view,
                                          git::Service service, git::ProtocolVersion version,
                                          const RefListing* former) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view));
  const bool fetches = service == git::Service::kUploadPack;
  QUORATE_TRY(fetches ? CheckNotImporting(*settings) : Ok());
  const RefQuestion question{
      .hidden = fetches ? settings->hidden_from_fetches : settings->hidden_from_pushes,
      .append = [service](const git::AdvertisedRef& ref, std::string& out) {
        git::AppendAdvertisedRef(service, ref, out);
      }};
  RefSections sections = QUORATE_TRY(RenderSections(view, question, former));
  AnswerParts parts = sections.Parts();

  git::AdvertisementOptions options = OptionsOf(view.info.format, service, version);
  if (!fetches && parts.empty()) {
    options.format = QUORATE_TRY(FirstOfferedFormat(view));
  }
  ApplySettings(*settings, options);
  options.session_id = SessionId(services, *settings);
  std::optional<git::AdvertisedRef> head;
  if (fetches) {
    head = QUORATE_TRY(txn::ShowRef(view.snapshot, view.info, "HEAD", view.info.head));
    options.head_symref_target = head->id.IsZero() ? "" : view.info.head.symref;
  }
  std::string text;
  git::AdvertisementWriter writer(options, text);
  if (head && !question.hidden.Hides("HEAD")) {
    writer.Add(*head);
  }
  if (!parts.empty()) {
    writer.AddLines(parts.front()->text());
  }
  writer.FinishHead();
  return Assemble(text, std::move(parts), std::move(sections), view, former);
}

Result<RefCache::Answer> RenderLsRefs(const RepositoryView& view, git::LsRefsRequest request,
                                      const RefListing* former) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view));
  QUORATE_TRY(CheckNotImporting(*settings));
  request.unborn = request.unborn && settings->unborn != git::RepositorySettings::Unborn::kIgnore;
  std::string line;
  git::LsRefsWriter writer(request, line);
  const RefQuestion question{.prefixes = git::MergedPrefixes(request),
                             .hidden = settings->hidden_from_fetches,
                             .append = [&](const git::AdvertisedRef& ref, std::string& out) {
                               writer.Add(ref);
                               out += line;
                               line.clear();
                             }};
  RefSections sections = QUORATE_TRY(RenderSections(view, question, former));
  AnswerParts parts = sections.Parts();
  std::string text;
  if (!question.hidden.Hides("HEAD")) {
    question.append(QUORATE_TRY(txn::ShowRef(view.snapshot, view.info, "HEAD", view.info.head)),
                    text);
  }
  if (!parts.empty()) {
    text += parts.front()->text();
  }
  return Assemble(text, std::move(parts), std::move(sections), view, former);
}

}  // namespace

Awaitable<Result<ListingReader>> ReadAdvertisement(const Services& services,
                                                   cluster::Repository& repository,
                                                   git::Service service,
                                                   git::ProtocolVersion version,
                                                   bool may_compress) {
  const auto render = [&](const RepositoryView& view) {
    return RenderAdvertisement(services, repository, view, service, version);
  };
  const std::string key = AdvertisementKey(repository, service, version);
  // Capabilities name no reference, and the command that follows them has its own barrier. A refusal needs one here.
  if (version == git::ProtocolVersion::kV2 && !repository.transactions().CurrentLsn() &&
      ExpectsConfirmedReads(services.deps.node.membership(), repository)) {
    Result<ListingReader> known =
        co_await ReadListing(services, repository, key, may_compress, ListedState::kKnown, render);
    if (known) {
      co_return known;
    }
  }
  co_return co_await ReadListing(services, repository, key, may_compress, ListedState::kCurrent,
                                 render);
}

Result<RefCache::Answer> RenderAdvertisement(const Services& services,
                                             const cluster::Repository& repository,
                                             const RepositoryView& view, git::Service service,
                                             git::ProtocolVersion version) {
  const auto render = [&](const RefListing* former) {
    return version == git::ProtocolVersion::kV2
               ? RenderV2Capabilities(services, view)
               : RenderReferences(services, view, service, version, former);
  };
  return services.refs.GetOrRender(AdvertisementKey(repository, service, version), VersionOf(view),
                                   render);
}

std::string RenderEmptyAdvertisement(git::ProtocolVersion version) {
  std::string text;
  git::AdvertisementWriter writer(
      OptionsOf(git::ObjectFormat::kSha1, git::Service::kReceivePack, version), text);
  writer.Finish();
  return text;
}

Awaitable<Result<ListingReader>> ReadLsRefs(const Services& services,
                                            cluster::Repository& repository,
                                            const git::LsRefsRequest& request) {
  return ReadListing(
      services, repository, LsRefsKey(repository, request), /*may_compress=*/false,
      QUORATE_INJECTED(cluster::injected_bugs, list_known_refs) ? ListedState::kKnown
                                                                : ListedState::kCurrent,
      [&services, &repository, &request](const RepositoryView& view) {
        return services.refs.GetOrRender(
            LsRefsKey(repository, request), VersionOf(view),
            [&](const RefListing* former) { return RenderLsRefs(view, request, former); });
      });
}

// Each tag is its raw id and that of the peeled object.
Result<RefCache::Answer> RenderTags(const Services& services, const cluster::Repository& repository,
                                    const RepositoryView& view) {
  const auto render = [&view](const RefListing* former) -> Result<RefCache::Answer> {
    const RefQuestion question{.prefixes = {"refs/tags/"},
                               .append = [](const git::AdvertisedRef& ref, std::string& out) {
                                 if (ref.peeled) {
                                   out.append(ref.id.raw()).append(ref.peeled->raw());
                                 }
                               }};
    RefSections sections = QUORATE_TRY(RenderSections(view, question, former));
    AnswerParts parts = sections.Parts();
    return std::make_shared<const RefListing>(std::move(parts), std::move(sections),
                                              view.info.ref_version, former);
  };
  return services.refs.GetOrRender(CacheKey(repository, "tags"), VersionOf(view), render);
}

void VisitTags(git::ObjectFormat format, const RefListing& tags, const objects::VisitTag& visit) {
  const std::size_t size = git::RawSize(format);
  for (const auto& part : tags.parts()) {
    for (std::string_view rest = part->text(); !rest.empty(); rest.remove_prefix(2 * size)) {
      visit(*git::ObjectId::FromRaw(format, rest.substr(0, size)),
            *git::ObjectId::FromRaw(format, rest.substr(size, size)));
    }
  }
}

}  // namespace quorate::service
