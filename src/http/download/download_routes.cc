#include "http/download/download_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/object/parsed_object.h"
#include "http/api/named_entry.h"
#include "http/download/download.h"
#include "http/download/download_headers.h"
#include "http/download/download_path.h"
#include "http/download/url_revision.h"
#include "query/browse/pages.h"
#include "query/files/decoding.h"
#include "service/download/commit_archive.h"
#include "service/push/protections.h"
#include "service/repository_settings.h"

namespace quorate::http {
namespace {

struct DownloadedFile {
  git::ObjectId commit;
  query::Entry entry;
  std::optional<git::LfsPointer> lfs{};
  std::uint64_t size = 0;
};

Result<DownloadedFile> OpenDownloadedFile(Browser& browser, const git::ObjectId& commit,
                                          const query::Entry& entry, bool with_lfs) {
  query::Repo& repo = browser.repo();
  const std::optional<git::LfsPointer> lfs =
      with_lfs ? QUORATE_TRY(LfsFileAt(browser, commit, entry)) : std::nullopt;
  QUORATE_TRY(lfs ? DownloadSourceOf(browser).CheckHasLfsFile(*lfs, entry.path) : Ok());
  const std::uint64_t size = lfs ? lfs->size : QUORATE_TRY(repo.ReadInfo(entry.id)).size;
  return DownloadedFile{.commit = commit, .entry = entry, .lfs = lfs, .size = size};
}

Status StreamDownloadedFile(Browser& browser, const DownloadedFile& file, ByteRange range,
                            const query::Sink& sink) {
  if (file.lfs) {
    return DownloadSourceOf(browser).StreamLfsFile(*file.lfs, range.begin, range.end, sink);
  }
  std::uint64_t unwanted = range.begin;  // A blob can only be inflated from its start.
  const query::Sink skip = [&](std::string_view bytes) {
    const std::uint64_t skipped = std::min<std::uint64_t>(unwanted, bytes.size());
    unwanted -= skipped;
    return sink(bytes.substr(skipped));
  };
  return service::DownloadBlob(browser.worker(), browser.repo(), file.entry.id, file.size,
                               range.end, skip);
}

// Both arguments outlive the result.
Result<Download> DownloadOfFile(Browser& browser, const DownloadedFile& file) {
  constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t limit = QUORATE_TRY(browser.request().QueryNumber("bytes", kAll, 0, kAll));
  const std::string id = file.lfs ? file.lfs->id.ToHex() : file.entry.id.ToHex();
  Download download{.file_name = std::string(file.entry.name()),
                    .version = limit < file.size ? fmt::format("{}-{}", id, limit) : id,
                    .size = std::min(file.size, limit)};
  download.headers = {{"Quorate-Commit", file.commit.ToHex()},
                      {"Quorate-Blob", file.entry.id.ToHex()},
                      {"Quorate-Size", std::to_string(file.size)}};
  if (file.lfs) {
    download.headers.emplace_back("Quorate-Lfs", id);
  }
  download.write = [&browser, &file](ByteRange range, const query::Sink& sink) {
    return StreamDownloadedFile(browser, file, range, sink);
  };
  return download;
}

// A type that browsers show, or none. HTML and scripts are plain text. A guess is no reason to name a charset.
Result<std::string> ShownTypeOf(Browser& browser, const DownloadedFile& file) {
  constexpr std::uint64_t kShownBytesMax = 8 << 20;
  const std::string_view picture = PictureTypeOf(file.entry.name());
  if (!picture.empty() || file.lfs || file.size > kShownBytesMax) {
    return std::string(picture);
  }
  const objects::SharedObject blob =
      QUORATE_TRY(browser.repo().Read(file.entry.id, git::ObjectType::kBlob));
  if (query::IsPlainUtf8(blob.content)) {
    return std::string("text/plain; charset=utf-8");
  }
  query::DeclaredEncodings declared = QUORATE_TRY(EncodingsAt(browser, file.commit));
  const std::optional<query::Encoding> encoding =
      query::FindEncoding(blob.content, QUORATE_TRY(declared.Find(file.entry.path)));
  if (!encoding) {
    return std::string();
  }
  return encoding->is_guessed ? "text/plain" : "text/plain; charset=" + encoding->name;
}

Result<query::Entry> FileOfUrl(query::Repo& repo, const UrlRevision& place) {
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(place.commit)).tree;
  std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntryCached(repo, tree, place.path));
  if (!entry || !entry->is_blob()) {
    return Error(Code::kNotFound, fmt::format("commit {} has no file '{}'", place.commit.ToHex(),
                                              Printable(place.path)));
  }
  return *std::move(entry);
}

std::string AsPartOfFileName(std::string_view text) {
  std::string part(text);
  std::ranges::replace_if(
      part, [](unsigned char c) { return c < ' ' || c == '/' || c == '\\'; }, '-');
  return part;
}

// Takes the repository's name from the URL, so that a rename changes no byte.
std::string TopFolderOf(const Request& request, std::string_view revision) {
  const std::string& name = request.former_name.empty() ? request.name : request.former_name;
  if (!git::TakePrefix(revision, "refs/tags/")) {
    git::TakePrefix(revision, "refs/heads/");
  }
  return fmt::format("{}-{}", name.substr(name.rfind('/') + 1), AsPartOfFileName(revision));
}

// Completes `download`, which has its type.
Status SendCommitArchive(Browser& browser, service::CommitArchiveOptions options,
                         const ArchiveEnding& ending, Download download) {
  options.format = ending.format;
  options.path = QUORATE_TRY(EntryAt(browser, options.commit)).path;
  const service::CommitArchive archive =
      QUORATE_TRY(service::CommitArchive::Prepare(DownloadSourceOf(browser), options));
  download.file_name = fmt::format("{}{}{}.{}", options.folder, options.path.empty() ? "" : "-",
                                   AsPartOfFileName(options.path), ending.name);
  download.version = archive.fingerprint().ToHex();
  download.headers.emplace_back("Quorate-Commit", options.commit.ToHex());
  download.write = [&archive](ByteRange /*range*/, const query::Sink& sink) {
    return archive.Write(sink);
  };
  return SendDownload(browser, download);
}

Result<ArchiveEnding> ArchiveEndingNamed(const std::string& format) {
  const ArchiveEnding* const ending = FindArchiveEnding("." + format);
  if (ending == nullptr || ending->name != format) {
    return Error(Code::kInvalidArgument, "format must be tar, tar.gz, tgz, tar.bz2 or zip");
  }
  return *ending;
}

Result<UrlRevision> FindPlaceOfUrl(Browser& browser, const std::string& first,
                                   std::string_view rest) {
  const Request& request = browser.request();
  const auto is_protected = [&](const std::string& ref) -> Result<bool> {
    const git::SharedSettings settings =
        QUORATE_TRY(service::ReadSettings(browser.snapshot(), request.repository->id()));
    return service::Protections(settings->protections,
                                request.node().access().RulesOf(request.name))
        .Covers(ref);
  };
  return ResolveUrlRevision(browser.repo(), browser.may_name(), first, rest, is_protected);
}

}  // namespace

Status SendFileContent(Browser& browser) {
  const bool with_lfs = QUORATE_TRY(browser.Flag("lfs"));
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  const query::Entry entry = QUORATE_TRY(FileAt(browser, commit));
  const DownloadedFile file = QUORATE_TRY(OpenDownloadedFile(browser, commit, entry, with_lfs));
  return SendDownload(browser, QUORATE_TRY(DownloadOfFile(browser, file)));
}

Status SendArchive(Browser& browser) {
  constexpr std::size_t kDigits = 10;
  const std::string format = QUORATE_TRY(browser.Parameter("format", "tar.gz"));
  const ArchiveEnding ending = QUORATE_TRY(ArchiveEndingNamed(format));
  const bool with_lfs = QUORATE_TRY(browser.Flag("lfs"));
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  const std::string folder = TopFolderOf(browser.request(), commit.ToHex().substr(0, kDigits));
  return SendCommitArchive(browser, {.commit = commit, .folder = folder, .with_lfs = with_lfs},
                           ending, {});
}

Status SendRawFile(Browser& browser) {
  const std::vector<std::string>& arguments = browser.request().arguments;
  const bool with_lfs = QUORATE_TRY(browser.Flag("lfs", /*fallback=*/true));
  const bool is_saved = QUORATE_TRY(browser.Flag("download"));
  const UrlRevision place =
      QUORATE_TRY(FindPlaceOfUrl(browser, arguments.front(), arguments.back()));
  const query::Entry entry = QUORATE_TRY(FileOfUrl(browser.repo(), place));
  const DownloadedFile file =
      QUORATE_TRY(OpenDownloadedFile(browser, place.commit, entry, with_lfs));
  Download download = QUORATE_TRY(DownloadOfFile(browser, file));
  download.may_be_stored = true;
  const std::string type = is_saved ? "" : QUORATE_TRY(ShownTypeOf(browser, file));
  if (!type.empty()) {
    download.content_type = type;
    // As a document of its own, an SVG could imitate the page. <img> also shows an attachment.
    download.is_inline = type != "image/svg+xml";
  }
  return SendDownload(browser, download);
}

Status SendNamedArchive(Browser& browser) {
  const std::string& revision = browser.request().arguments.front();
  const ArchiveEnding ending = QUORATE_TRY(ArchiveEndingNamed(browser.request().arguments.back()));
  const bool with_lfs = QUORATE_TRY(browser.Flag("lfs", /*fallback=*/true));
  const git::ObjectId commit = QUORATE_TRY(FindPlaceOfUrl(browser, revision, "")).commit;
  const std::string folder = TopFolderOf(browser.request(), revision);
  return SendCommitArchive(browser, {.commit = commit, .folder = folder, .with_lfs = with_lfs},
                           ending, {.content_type = ending.content_type, .may_be_stored = true});
}

}  // namespace quorate::http
