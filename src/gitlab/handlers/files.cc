// The RPCs that look into the files of one commit: blame, search, archives, attributes, languages and the licence.
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/complaints.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/lfs_filter.h"
#include "query/browse/languages.h"
#include "query/browse/license.h"
#include "query/files/attributes.h"
#include "query/files/tree.h"
#include "query/history/revision.h"
#include "query/processes/git_tools.h"

namespace quorate::gitlab {
namespace {

bool IsLineRange(std::string_view range) {
  const std::string_view first = TakeLine(range, ',');
  const auto is_number = [](std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
  };
  return is_number(first) && is_number(range);
}

Result<std::string> ReadIgnoredRevisions(query::Repo& repo, const std::string& revision) {
  gitaly::RawBlameError detail;
  detail.mutable_resolve_ignore_revs()->set_ignore_revisions_blob(revision);
  const std::optional<ObjectId> id = QUORATE_TRY(query::Resolve(repo, revision));
  if (!id) {
    return Refusal(StatusCode::kNotFound, "cannot resolve ignore-revs blob", detail);
  }
  if (QUORATE_TRY(repo.ReadInfo(*id)).type != ObjectType::kBlob) {
    return Refusal(StatusCode::kInvalidArgument, "ignore revision is not a blob", detail);
  }
  return std::string(QUORATE_TRY(repo.Read(*id, ObjectType::kBlob)).content);
}

Error BlameFailure(Error error, const std::string& path) {
  const std::string* const refusal = query::GitRefusalOf(error);
  const git::BlameComplaint complaint =
      refusal != nullptr ? git::ParseBlameComplaint(*refusal) : git::BlameComplaint();
  gitaly::RawBlameError detail;
  switch (complaint.kind) {
    case git::BlameComplaint::Kind::kNoSuchPath:
      detail.mutable_path_not_found()->set_path(path);
      return Refusal(StatusCode::kNotFound, "path not found in revision", detail);
    case git::BlameComplaint::Kind::kInvalidIgnoredRevision:
      detail.mutable_invalid_ignore_revs_format()->set_content(std::string(complaint.revision));
      return Refusal(StatusCode::kNotFound, "invalid object name", detail);
    case git::BlameComplaint::Kind::kBeyondFile:
      detail.mutable_out_of_range()->set_actual_lines(complaint.lines);
      return Refusal(StatusCode::kInvalidArgument, "range is outside of the file length", detail);
    case git::BlameComplaint::Kind::kOther:
      break;
  }
  return error;
}

Status RawBlame(Context& context, const gitaly::RawBlameRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  QUORATE_TRY(CheckSet(request.path(), "Path"));
  if (!query::CleanPath(request.path()) ||
      (!request.range().empty() && !IsLineRange(request.range()))) {
    return Invalid(query::CleanPath(request.path()) ? "invalid Range"
                                                    : "path escapes repository root");
  }
  query::BlameOptions options{.path = request.path(), .lines = request.range()};
  if (!request.ignore_revisions_blob().empty()) {
    options.ignored =
        QUORATE_TRY(ReadIgnoredRevisions(context.repo(), request.ignore_revisions_blob()));
  }
  const query::RevisionSet set =
      QUORATE_TRY(query::ParseRevisions(context.repo(), {request.revision()}));
  gitaly::RawBlameResponse response;
  Status blamed = query::Blame(context.repo(), set, options, DataSink(context, response));
  return blamed ? Ok() : BlameFailure(std::move(blamed).error(), request.path());
}

Status SearchFilesByContent(Context& context, const gitaly::SearchFilesByContentRequest& request) {
  QUORATE_TRY(CheckSearch(request.query(), request.ref()));
  const std::optional<ObjectId> tree =
      QUORATE_TRY(query::ResolveAs(context.repo(), request.ref(), ObjectType::kTree));
  const query::Sink send = [&context](std::string_view group) -> Status {
    using Response = gitaly::SearchFilesByContentResponse;
    Response response;
    QUORATE_TRY(DataSink(context, response, &Response::mutable_match_data)(group));
    response.set_end_of_match(true);
    return context.Send(response);
  };
  return tree ? IgnoringRefusal(
                    query::Grep(context.repo(), *tree, request.ref(), request.query(), send))
              : Ok();
}

// Gitaly takes an absolute path for one within the repository.
Result<std::string> ArchivePath(std::string_view path) {
  const std::optional<std::string> clean =
      query::CleanPath(path.substr(std::min(path.find_first_not_of('/'), path.size())));
  return clean ? Result<std::string>(*clean) : Invalid("relative path escapes root directory");
}

Result<ObjectId> ObjectAtPath(query::Repo& repo, const gitaly::GetArchiveRequest& request,
                              const std::string& path) {
  const std::string& revision = request.commit_id();
  const ObjectId id = path.empty()
                          ? QUORATE_TRY(query::Require(repo, revision, ObjectType::kTree))
                          : QUORATE_TRY(EntryAt(repo, revision, path))
                                .value_or(query::Entry{.path = "", .id = repo.empty_tree()})
                                .id;
  if (id != repo.empty_tree()) {
    return id;
  }
  gitaly::GetArchiveError detail;
  if (path.empty()) {
    detail.mutable_empty_root_tree();
  } else {
    detail.mutable_archive_path_not_found()->set_path(request.path());
  }
  return Refusal(StatusCode::kFailedPrecondition, "path doesn't exist", detail);
}

Error MissingExclusion(const gitaly::GetArchiveRequest& request, int index) {
  gitaly::GetArchiveError detail;
  detail.mutable_exclude_path_not_found()->set_index(static_cast<std::uint32_t>(index));
  detail.mutable_exclude_path_not_found()->set_path(request.exclude(index));
  return Refusal(StatusCode::kFailedPrecondition,
                 "exclude doesn't exist: " + request.exclude(index), detail);
}

Status GetArchive(Context& context, const gitaly::GetArchiveRequest& request) {
  using Format = query::ArchiveOptions::Format;
  static constexpr std::array kFormats = {Format::kZip, Format::kTar, Format::kTarGzip,
                                          Format::kTarBzip2};
  const std::string path = QUORATE_TRY(ArchivePath(request.path()));
  std::vector<std::string> excluded;
  for (const std::string& one : request.exclude()) {
    excluded.push_back(QUORATE_TRY(ArchivePath(one)));
  }
  QUORATE_TRY(CheckRevision(request.commit_id()));
  QUORATE_TRY(gitaly::GetArchiveRequest::Format_IsValid(request.format())
                  ? Ok()
                  : Invalid("invalid format"));
  query::Repo& repo = context.repo();
  const ObjectId below = QUORATE_TRY(ObjectAtPath(repo, request, path));
  query::ArchiveOptions options{.format = kFormats.at(static_cast<std::size_t>(request.format())),
                                .prefix = request.prefix() + "/",
                                .with_attributes_of_head = true};
  if (!request.elide_path()) {
    options.pathspecs.push_back(path.empty() ? "." : ":(literal)" + path);
  }
  for (int i = 0; i < request.exclude_size(); ++i) {
    const std::string& one = excluded[static_cast<std::size_t>(i)];
    QUORATE_TRY(
        QUORATE_TRY(EntryAt(repo, request.commit_id(), one)) ? Ok() : MissingExclusion(request, i));
    if (request.elide_path() && !one.starts_with(path + "/")) {
      return Invalid(fmt::format("invalid exclude: '{}' is not a subdirectory of '{}'", one, path));
    }
    options.pathspecs.push_back(":(exclude,literal)" +
                                one.substr(request.elide_path() ? path.size() + 1 : 0));
  }
  if (request.include_lfs_blobs()) {
    UseLfsFilter(context.request().backend.options.rails, request.repository().gl_repository(),
                 options);
  }
  const std::optional<ObjectId> commit =
      QUORATE_TRY(query::ResolveAs(repo, request.commit_id(), ObjectType::kCommit));
  const ObjectId top =
      commit ? *commit : QUORATE_TRY(query::Require(repo, request.commit_id(), ObjectType::kTree));
  gitaly::GetArchiveResponse response;
  return query::WriteArchive(repo, request.elide_path() && !path.empty() ? below : top, options,
                             DataSink(context, response));
}

Status GetFileAttributes(Context& context, const gitaly::GetFileAttributesRequest& request) {
  using State = query::Attribute::State;
  if (request.revision().empty() || request.paths().empty() || request.attributes().empty()) {
    return Invalid("revision, file paths and attributes are required");
  }
  query::Attributes attributes(
      context.repo(),
      QUORATE_TRY(query::Require(context.repo(), request.revision(), ObjectType::kTree)));
  gitaly::GetFileAttributesResponse response;
  for (const std::string& path : request.paths()) {
    const std::optional<std::string> clean = query::CleanPath(path);
    QUORATE_TRY(clean ? Ok()
                      : Error(Code::kInternal, "the path is outside the repository: " + path));
    query::Attributes::Values values =
        QUORATE_TRY(attributes.FindAll(*clean + (path.ends_with('/') ? "/" : "")));
    for (const std::string& name : request.attributes()) {
      if (const query::Attribute& found = values[name]; found.state != State::kUnspecified) {
        auto& item = *response.add_attribute_infos();
        item.set_path(path);
        item.set_attribute(name);
        item.set_value(found.state == State::kValue ? AsUtf8(found.value)
                       : found.state == State::kSet ? "set"
                                                    : "unset");
      }
    }
  }
  return context.Send(response);
}

// A branch goes before a tag of the same name.
Status CommitLanguages(Context& context, const gitaly::CommitLanguagesRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision(), {.empty = true}));
  query::Repo& repo = context.repo();
  const std::string revision =
      request.revision().empty() ? QUORATE_TRY(query::FindDefaultBranch(repo)) : request.revision();
  const std::optional<query::Ref> branch =
      QUORATE_TRY(repo.host().FindRef("refs/heads/" + revision));
  const bool is_id = ObjectId::FromHex(repo.format(), revision).has_value();
  const ObjectId tree = QUORATE_TRY(
      query::Require(repo, branch && !is_id ? branch->name : revision, ObjectType::kTree));
  const std::vector<query::LanguageUse> uses = QUORATE_TRY(query::CountLanguages(repo, tree));
  std::uint64_t total = 0;
  for (const query::LanguageUse& use : uses) {
    total += use.bytes;
  }
  gitaly::CommitLanguagesResponse response;
  for (const query::LanguageUse& use : uses) {
    auto& item = *response.add_languages();
    item.set_name(std::string(use.language->name));
    item.set_color(std::string(use.language->color));
    item.set_language_id(use.language->id);
    item.set_bytes(use.bytes);
    item.set_share(static_cast<float>(100 * use.bytes) / static_cast<float>(total));
  }
  return context.Send(response);
}

Status FindLicense(Context& context, const gitaly::FindLicenseRequest& /*request*/) {
  static constexpr query::License kOther{"other", "Other", "", "LICENSE", ""};
  gitaly::FindLicenseResponse response;
  const std::optional<ObjectId> tree =
      QUORATE_TRY(query::ResolveAs(context.repo(), "HEAD", ObjectType::kTree));
  if (const std::optional<query::FoundLicense> found =
          tree ? QUORATE_TRY(query::FindLicense(context.repo(), *tree)) : std::nullopt) {
    const query::License& license = found->license != nullptr ? *found->license : kOther;
    response.set_license_short_name(absl::AsciiStrToLower(std::string(license.id)));
    response.set_license_name(std::string(license.name));
    response.set_license_url(std::string(license.url));
    response.set_license_nickname(std::string(license.nickname));
    response.set_license_path(AsUtf8(found->path));
  }
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> FileRpcs() {
  return {
      {"CommitService/CommitLanguages", Needs::kRead, Typed<CommitLanguages>},
      {"CommitService/RawBlame", Needs::kRead, Typed<RawBlame>},
      {"RepositoryService/FindLicense", Needs::kRead, Typed<FindLicense>},
      {"RepositoryService/GetArchive", Needs::kRead, Typed<GetArchive>},
      {"RepositoryService/GetFileAttributes", Needs::kRead, Typed<GetFileAttributes>},
      {"RepositoryService/SearchFilesByContent", Needs::kRead, Typed<SearchFilesByContent>},
  };
}

}  // namespace quorate::gitlab
